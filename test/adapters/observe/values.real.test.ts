// Nightly only.
// The page with `states: true`: values of workflows, their buttons, and the state and collections of a process.
import { assert, it } from "@effect/vitest"
import { type Context, Effect, Layer, Redacted, Schema } from "effect"
import { Activity, Workflow } from "effect/workflow"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Workflows from "@sworm/sworm/workflow"
import { timeout_ms } from "../../cluster/wait.ts"
import { programOf, upTo } from "../../engine/durable/data/shelves.ts"
import { Browser, withChromium } from "../../support/browser.ts"
import { needing } from "../../support/needs.ts"
import { Notes, until } from "../workflow/support.ts"
import { TOKEN } from "../../support/secrets.ts"
import { start } from "./support.ts"

const EVIL = `<img src=x onerror="document.title='broken'">`
const Card = Schema.Struct({ owner: Schema.String, pin: Schema.Redacted(Schema.String) })
const card = { owner: `${EVIL} Lovelace`, pin: Redacted.make("hunter2") }
const Order = Workflow.make("<b>Order</b>", { payload: Card, idempotencyKey: () => EVIL })
  .annotate(Workflow.SuspendOnFailure, true).annotate(Workflows.ShowsKey, true)
const order = { workflow: Order._tag, id: EVIL }
const TIMELINE = `/timeline?${new URLSearchParams(order)}`
const CONTENTS = "/contents?sworm=Shelves&name=shelf"
const shelves = programOf({ schema: Schema.Array(Card) }, upTo(60).map(() => card), { schema: Card })

const open = Effect.fnUntraced(function* (states: boolean) {
  const notes = new Notes()
  const orders = Order.toLayer(Effect.fnUntraced(function* () {
    yield* Activity.make({ name: "Charge", success: Card, execute: Effect.succeed(card) })
    yield* Effect.orDie(notes.step(EVIL, Effect.die(new TypeError(EVIL))))
  }))
  const also = Layer.merge(Layer.provideMerge(orders, Workflows.layer()), shelves.layer)
  const node = yield* start({ also, hasStore: true, token: TOKEN, states })
  yield* Effect.provideContext(
    Effect.andThen(Order.execute(card, { discard: true }), shelves.fill(upTo(30, -2), card, "shelf")),
    node.services as unknown as Context.Context<Workflows.WorkflowServices | "Shelves">
  )
  yield* until(Effect.map(node.read(TIMELINE), ({ status }) => status === "Stuck"))
  return { ...node, notes }
})

it.live(
  "reading values needs states: true and the token, and actions need a same-origin request",
  () =>
    Effect.gen(function* () {
      const [off, on] = [yield* open(false), yield* open(true)]
      for (const path of [TIMELINE, CONTENTS]) {
        assert.notInclude(JSON.stringify(yield* off.read(path)), "Lovelace")
        const text = JSON.stringify(yield* on.read(path))
        assert.deepStrictEqual([text.includes("Lovelace"), text.includes("hunter2")], [true, false])
        assert.strictEqual((yield* on.ask(path)).status, 401)
      }
      const headers = { authorization: `Bearer ${TOKEN}` }
      assert.strictEqual((yield* on.ask(`${CONTENTS}&after=x`, { headers })).status, 400)
      const { id: name } = yield* off.read(TIMELINE)
      const call = {
        sworm: `workflow/${Order._tag}`,
        name,
        message: "Timeline",
        payload: { from: 0, showsValues: true }
      }
      assert.strictEqual((yield* off.act("/call", call, headers))[0], 403)
      for (const path of ["/resume", "/interrupt"]) {
        for (const foreign of [{ "sec-fetch-site": "cross-site" }, { "content-type": "text/plain" }]) {
          assert.strictEqual((yield* on.act(path, order, { ...headers, ...foreign }))[0], 403)
        }
      }
      assert.strictEqual(on.notes.count(EVIL), 1)
    }),
  timeout_ms
)

needing(withChromium).live(
  "the dashboard shows values as text, page by page, and acts after a confirmation",
  () =>
    Effect.gen(function* () {
      const { address, notes } = yield* open(true)
      const browser = yield* Effect.acquireRelease(
        Effect.promise(() => Browser.start()),
        (browser) => Effect.promise(() => browser.close())
      )
      yield* Effect.promise(async () => {
        const page = await browser.open(`http://${address}/#/workflows`)
        await page.until(`document.querySelector("#token")`)
        await page.evaluate(
          `Object.assign(document.querySelector("#token"), { value: "${TOKEN}" }).form.requestSubmit()`
        )
        const all = (selector: string): string => `[...document.querySelectorAll("main ${selector}")]`
        const has = (selector: string, text: string): string =>
          `${all(selector)}.find((one) => !one.disabled && one.textContent.includes(${JSON.stringify(text)}))`
        const click = (selector: string, text: string) =>
          page.until(`[${has(selector, text)}].some((one) => one && !one.click())`)
        const look = async (name: string): Promise<void> => {
          assert.strictEqual(await page.evaluate(`${all(":is(img, h2 b, .choices b)")}.length`), 0)
          for (const width of [360, 1280]) {
            await page.show({ width, height: 1400 })
            assert.deepStrictEqual(await page.overflow(), [], name)
            await page.screenshot(join(tmpdir(), "sworm-page", `${name}-${width}.png`))
          }
        }
        await click(".counts a", "1 Stuck")
        await look("stuck-list")
        await click("td a", EVIL)
        await page.until(has("details[open] .failure", `TypeError: ${EVIL}`))
        await click("summary", "Charge")
        await page.until(`${has("details[open]", "<redacted>")} && ${has(".columns", "Lovelace")}`)
        await look("stuck")
        for (
          const [action, answer] of [["Interrupt", "Cancel"], ["Resume", "Resume"], ["Interrupt", "Interrupt"]] as const
        ) {
          await click(".actions > button", action)
          await click("dialog[open] button", answer)
          if (answer === "Resume") await Effect.runPromise(until(Effect.sync(() => notes.count(EVIL) === 2)))
        }
        await page.until(`${has(".status", "Interrupted")} && ${all(".actions")}.length === 0`)

        await page.evaluate(`location.hash = "#/process/Shelves/shelf"`)
        const hasKeys = (keys: ReadonlyArray<number>) =>
          page.until(`${all(".entries dt")}.map((one) => one.textContent).join() === "${keys}"`)
        await hasKeys(upTo(25, -2))
        await click("a", "Next page")
        await hasKeys(upTo(5, 23))
        await click("button", "Next")
        await page.until(`${has(".pages", "Lines 201–242 of 242")} && ${has(".entries", "<redacted>")}`)
        await look("contents")
        assert.deepStrictEqual(page.errors.filter((error) => !error.includes("401")), [])
      })
    }),
  timeout_ms
)
