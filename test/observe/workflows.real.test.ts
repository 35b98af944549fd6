// Executions of workflows in the command and on the page.
import { assert, it } from "@effect/vitest"
import { type Context, Effect, Layer } from "effect"
import { DurableDeferred } from "effect/workflow"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Workflows from "@sworm/sworm/workflow"
import { Browser, withChromium } from "../support/browser.ts"
import { timeout_ms } from "../cluster/wait.ts"
import { needing } from "../support/needs.ts"
import { Notes, until, untilResult, workflowOf } from "../workflow/support.ts"
import { sworm } from "./command.ts"
import { start, type StartOptions } from "./support.ts"

const Order = workflowOf("Order")
const Shown = Order.annotate(Workflows.ShowsKey, true)
const EVIL = `<img src=x onerror="document.title='broken'">`
const PIN = "the pin of the card"

const withOrders = Effect.fnUntraced(function* (options: StartOptions = {}) {
  const notes = new Notes()
  const orders = Order.toLayer(Effect.fnUntraced(function* ({ key }) {
    yield* notes.step(EVIL, Effect.succeed(key === "stuck" ? "x".repeat(600_000) : PIN))
    if (key === "waiting") yield* DurableDeferred.await(DurableDeferred.make("Approval"))
    return PIN
  }))
  const node = yield* start({ also: Layer.provideMerge(orders, Workflows.layer()), storesStates: true, ...options })
  const place = (key: string, tag: "Complete" | "Suspended") =>
    Effect.tap(
      (key === "done" ? Shown : Order).execute({ key }, { discard: true }),
      (id) => untilResult(Order, id, tag)
    )
  const all = Effect.all({
    done: place("done", "Complete"),
    waiting: place("waiting", "Suspended"),
    stuck: place("stuck", "Suspended")
  })
  return {
    ...node,
    notes,
    ids: yield* Effect.provideContext(all, node.services as unknown as Context.Context<Workflows.WorkflowServices>)
  }
})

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
    const { act, address, ids, notes, read } = yield* withOrders({ token: "t" })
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
        assert.strictEqual((yield* act(path, { workflow: "Order", id }, { authorization: "Bearer t" }))[0], status)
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

needing(withChromium).live(
  "the dashboard lists executions, and shows the steps of one with their names as text",
  () =>
    Effect.gen(function* () {
      const { address, ids } = yield* withOrders()
      const browser = yield* Effect.acquireRelease(
        Effect.promise(() => Browser.start()),
        (browser) => Effect.promise(() => browser.close())
      )
      yield* Effect.promise(async () => {
        const page = await browser.open(`http://${address}/#/workflows`)
        const shows = async (name: string, ...texts: ReadonlyArray<string>): Promise<void> => {
          await page.until(
            `${
              JSON.stringify(texts)
            }.every((text) => document.querySelector("main :is(table, .steps)")?.textContent.includes(text))`
          )
          assert.strictEqual(await page.evaluate("document.querySelectorAll('main img').length"), 0)
          await page.screenshot(join(tmpdir(), "sworm-page", `${name}.png`))
          await page.show({ width: 360 })
          assert.deepStrictEqual(await page.overflow(), [], name)
          await page.screenshot(join(tmpdir(), "sworm-page", `${name}-phone.png`))
          await page.show({})
        }
        const click = (text: string) =>
          page.evaluate(`[...document.links].find((link) => link.textContent === "${text}").click()`)
        await shows("executions", "done", ids.stuck, ids.waiting, EVIL)
        await click("1 Suspended")
        await page.until(`document.querySelectorAll("main tbody tr").length === 1`)
        await click(ids.waiting)
        await shows("execution", EVIL, "succeeded", "Approval", "waiting")
        await page.evaluate("history.back()")
        await page.until(`document.querySelector("input[name=key]") !== null`)
        await page.evaluate(
          `Object.assign(document.querySelector("input[name=key]"), { value: "waiting" }).form.requestSubmit()`
        )
        await shows("execution", "Approval", "waiting")
        assert.deepStrictEqual(page.errors, [])
      })
    }),
  timeout_ms
)
