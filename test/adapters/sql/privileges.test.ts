import { expect, it } from "@effect/vitest"
import { describeMissingRights } from "../../../adapters/sql/privileges.ts"

it("missing rights become one GRANT for each table or function", () => {
  const missing = [["t", "SELECT"], ["f", "EXECUTE"], ["t", "DELETE"]].map(([object, privilege]) => ({
    grantee: "app",
    object,
    privilege
  }))
  expect(describeMissingRights(missing)?.split(": ")[1]).toEqual(
    "GRANT SELECT, DELETE ON t TO app; GRANT EXECUTE ON FUNCTION f TO app;"
  )
  expect(describeMissingRights([])).toEqual(undefined)
})
