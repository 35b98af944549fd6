// Executions of workflows in the command and on the page.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { timeout_ms } from "../../cluster/wait.ts"
import { until } from "../workflow/support.ts"
import { TOKEN } from "../../support/secrets.ts"
import { sworm } from "./inProcessCommand.ts"
import { EVIL, PIN, withOrders } from "./orders.ts"

it.live(
  "the command lists workflows, executions by status, and steps, without their values",
  () =>
    Effect.gen(function* () {
      const { address, ids } = yield* withOrders()
      const run = (...args: ReadonlyArray<string>) => sworm(address, ["workflows", ...args])
      assert.strictEqual((yield* run()).out, "WORKFLOW\nOrder\n")
      const stuck = (yield* run("Order", "--status", "Stuck")).out.trimEnd().split("\n")
      assert.strictEqual(stuck.length, 2)
      assert.match(stuck[1]!, new RegExp(`^${ids.stuck} +Stuck .* takes 600\\d+ bytes`))
      const { executions, next } = JSON.parse((yield* run("Order", "--limit", "2", "--json")).out)
      assert.deepStrictEqual([executions.length, next], [2, Object.values(ids).sort()[1]])
      const { out } = yield* run("Order", ids.waiting)
      assert.match(out, /^Suspended\n.*\nactivity +<img .* 1 +succeeded .*\ndeferred +Approval +pending\n$/)
      assert.notInclude(out, PIN)
      for (
        const [args, text] of [[["Other"], "no node runs"], [["Order", "x"], "no execution"], [[
          "Order",
          "--status",
          "x"
        ], "Stuck"]] as const
      ) {
        const { code, err } = yield* run(...args)
        assert.deepStrictEqual([code === 0, err.includes(text)], [false, true], err)
      }
    }),
  timeout_ms
)

it.live("the command and the routes find executions by key, resume and interrupt them", () =>
  Effect.gen(function* () {
    const { act, address, ids, notes, read } = yield* withOrders({ token: TOKEN })
    const run = (line: string) => sworm(address, line.split(" "))
    const becomes = (key: string, wanted: string) =>
      until(Effect.map(read(`/execution?workflow=Order&id=${key}`), ({ status }) => status === wanted))
    const { out } = yield* run("workflows Order")
    assert.match(out, new RegExp(`${ids.done} +done +Succeeded`))
    assert.notInclude(out, "waiting")
    assert.include((yield* run("resume Order stuck")).out, "1 execution is resumed")
    yield* becomes("stuck", "Stuck")
    assert.strictEqual(notes.count(EVIL), 4)
    assert.include((yield* run("interrupt Order")).err, "either an id or a key, or --stuck")
    assert.include((yield* run("interrupt Order --stuck")).out, "1 execution is interrupted")
    yield* becomes("stuck", "Interrupted")
    for (const path of ["/resume", "/interrupt"]) {
      assert.strictEqual((yield* act(path, { workflow: "Order", id: "waiting" }))[0], 401)
      for (const [id, status] of [["done", 409], ["none", 404], [1, 400], ["waiting", 200]] as const) {
        assert.strictEqual(
          (yield* act(path, { workflow: "Order", id }, { authorization: `Bearer ${TOKEN}` }))[0],
          status
        )
      }
    }
    yield* becomes(ids.waiting, "Interrupted")
  }), timeout_ms)

it.live("the doctor names an execution that is stuck", () =>
  Effect.gen(function* () {
    const { address, ids } = yield* withOrders()
    const { code, out } = yield* sworm(address, ["doctor"])
    assert.include(out, `Executions of "Order" are stuck, 1 in all. "${ids.stuck}": the result of the activity`)
    assert.strictEqual(code, 1)
  }), timeout_ms)
