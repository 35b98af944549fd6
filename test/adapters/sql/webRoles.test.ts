/** Tests the decisions about the privileges of web roles. `../postgres/privileges.real.test.ts` runs their SQL. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { revokeWebGrants } from "../../../adapters/sql/webRoles.ts"

const OWNED = { statement: "REVOKE ALL ON sworm_states FROM anon;", revocable: true }
const NEEDED = { statement: "REVOKE ALL ON sworm_names FROM PUBLIC;", revocable: false }

/** Checks a database with these grants, in which a statement removes its grant. Returns the refusal and the statements. */
const check = Effect.fnUntraced(
  function* (initialGrants: ReadonlyArray<typeof OWNED>, outcome: Effect.Effect<void, string>) {
    let grants = initialGrants
    const statements: Array<string> = []
    const refusal = yield* revokeWebGrants(Effect.sync(() => grants), (statement) => {
      statements.push(statement)
      grants = grants.filter((grant) => grant.statement !== statement)
      return outcome
    })
    return { refusal, statements }
  }
)

it.effect.each([
  { what: "nothing runs if no web role has a privilege", grants: [], statements: [] },
  { what: "a web role's privilege is revoked", grants: [OWNED], statements: [OWNED.statement] }
])(
  "$what",
  ({ grants, statements }) =>
    Effect.map(check(grants, Effect.void), (result) => expect(result).toEqual({ refusal: undefined, statements }))
)

it.effect("a statement that fails because another node has run it is no obstacle", () =>
  Effect.map(
    check([OWNED], Effect.fail("tuple concurrently updated")),
    ({ refusal }) => expect(refusal).toBeUndefined()
  ))

it.effect("a statement that collides with another node's statement for the same table is repeated", () =>
  Effect.gen(function* () {
    let attempts = 0
    const run = () => Effect.suspend(() => ++attempts < 2 ? Effect.fail("tuple concurrently updated") : Effect.void)
    expect(yield* revokeWebGrants(Effect.sync(() => attempts < 2 ? [OWNED] : []), run)).toBeUndefined()
  }))

it.effect("a privilege on which the node's own access depends stays, and the refusal has its statement", () =>
  Effect.map(check([OWNED, NEEDED], Effect.void), ({ refusal, statements }) => {
    expect(statements).toEqual([OWNED.statement])
    expect(refusal?.split("administrator: ")[1]).toBe(NEEDED.statement)
  }))
