import { expect, it } from "@effect/vitest"
import { Cause, Effect } from "effect"
import { HttpServerResponse } from "effect/http"
import { logBugOf } from "../../../adapters/web/logDefects.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"

const linesOf = (...causes: Array<Cause.Cause<unknown>>) => {
  const request = { source: {}, method: "GET", url: "/a?token=secret" }
  const { effect, lines } = logged(Effect.forEach(causes, (cause) => logBugOf(stub(request), cause)))
  Effect.runSync(effect)
  return lines
}

it("Only the first bug of a request is logged, without the query", () => {
  expect(linesOf(Cause.fail("no"), Cause.die("bug"), Cause.die("bug"))).toEqual([
    expect.stringContaining("GET /a because")
  ])
})

it("Failures, interruptions and thrown responses are not bugs", () => {
  expect(linesOf(Cause.fail("no"), Cause.interrupt(), Cause.die(HttpServerResponse.empty()))).toEqual([])
})
