// Pending and returned sends in the metrics, on the page and in the command.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { Process, Sends, Sworm } from "@sworm/sworm"
import { Browser, withChromium } from "../support/browser.ts"
import { timeout_ms, waitUntil } from "../cluster/wait.ts"
import { needing } from "../support/needs.ts"
import { sworm } from "./command.ts"
import { start } from "./support.ts"

const Payer = Process.make("Payer", {
  state: Schema.Int,
  snapshot: "eachCall",
  protocol: [
    Rpc.make("Pay", { payload: { to: Schema.Array(Schema.String) } }),
    Rpc.make("Credit", { payload: { pin: Schema.String } })
  ]
})
class Payers extends Sworm.Service<Payers>()("Payers", { processes: [Payer], names: "durable" }) {}

const EVIL = `<img src=x onerror="document.title='broken'">`
const PIN = "the pin of the card"

const withPayers = Effect.suspend(() => {
  const payer = Payers.toLayer(Sends.from(Payer, [Payer]), {
    init: () => Effect.succeed(0),
    handlers: {
      Pay: ({ to }, self) =>
        Effect.forEach(to, (name) => self.send(Payer, name, "Credit", { pin: PIN }), { discard: true }),
      Credit: (_, { name }) => name === EVIL ? Effect.never : Effect.void
    },
    returned: () => Effect.void
  })
  return start({ also: Layer.provide(Payers.layer, payer), storesStates: true })
})

/** "ada" has two sends to a receiver that never answers, and one has come back to it. */
const withSends = Effect.gen(function* () {
  const node = yield* withPayers
  const payers = Context.getUnsafe(node.services, Payers)
  for (const name of ["ada", EVIL]) yield* payers.register(name, Payer, {})
  yield* payers.client(Payer, "ada").Pay({ to: ["nobody", EVIL, EVIL] })
  yield* waitUntil(
    "a send has come back",
    Effect.map(payers.explain("ada"), ({ history }) => history.some(({ what }) => what.includes("came back")))
  )
  return { ...node, payers }
})

it.live("the metrics and the command show pending, returned and dropped sends", () =>
  Effect.gen(function* () {
    const { address, ask, payers } = yield* withSends
    const metrics = Effect.flatMap(ask("/metrics"), (response) => Effect.promise(() => response.text()))
    const shows = (...lines: ReadonlyArray<RegExp>) =>
      waitUntil(`the metrics have ${lines}`, Effect.map(metrics, (text) => lines.every((line) => line.test(text))))
    yield* shows(
      /^sworm_pending_sends\{sworm="Payers"\} 2$/m,
      /^sworm_oldest_send_seconds\{sworm="Payers"\} (?!0$)[\d.]+$/m,
      /^sworm_sends_returned_total\{sworm="Payers",reason="NotRegistered"\} [1-9]/m,
      /^sworm_sends_returned_total\{sworm="Payers",reason="OutcomeUnknown"\} 0$/m
    )
    const { out } = yield* sworm(address, ["explain", "ada", "--sworm", "Payers"])
    assert.match(out, /^send +Credit to "<img .* of "Payers", for \d+ s: it follows an earlier send/m)
    assert.notInclude(out, PIN)

    yield* payers.reset("ada", { dropState: true })
    yield* shows(/^sworm_sends_dropped_total 1$/m, /^sworm_pending_sends\{sworm="Payers"\} 0$/m)
  }), timeout_ms)

needing(withChromium).live("the page of a process lists its sends, with names as text", () =>
  Effect.gen(function* () {
    const { address, payers } = yield* withSends
    const browser = yield* Effect.acquireRelease(
      Effect.promise(() => Browser.start()),
      (browser) => Effect.promise(() => browser.close())
    )
    const page = yield* Effect.promise(() => browser.open(`http://${address}/#/process/Payers/ada`))
    // a receiver soon forgets a sender that is done
    yield* Effect.forkScoped(Effect.forever(Effect.delay(payers.client(Payer, "ada").Pay({ to: ["ada"] }), 1000)))
    yield* Effect.promise(async () => {
      const shown = ["pending sends", `Credit to ${EVIL}`, "1 sender on record", `send Credit to "nobody" came back`]
      await page.until(`${JSON.stringify(shown)}.every((text) => document.body.textContent.includes(text))`)
      assert.strictEqual(await page.evaluate("document.querySelectorAll('main img').length"), 0)
      await page.screenshot(join(tmpdir(), "sworm-page", "sends.png"))
      await page.show({ width: 360 })
      assert.deepStrictEqual(await page.overflow(), [])
    })
  }), timeout_ms)
