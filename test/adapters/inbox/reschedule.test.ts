// `reschedule` moves a waiting message under its id, and `status` reports the state of a message.
import { assert, describe, it } from "@effect/vitest"
import { Clock, DateTime, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { Process, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import * as Setup from "@sworm/sworm/setup"
import { TestCluster } from "@sworm/sworm/testing"
import { declareInbox } from "../../../adapters/inbox/declaration.ts"
import { variants } from "../../support/variants.ts"
import {
  deadLetters,
  good,
  handledBy,
  inbox,
  inboxNames,
  openCluster,
  programOf,
  reschedule,
  send,
  sendAll,
  stateOf
} from "./cluster.ts"

const HOUR_MS = 3_600_000

const onOneNode = <A, E>(layer: Layer.Layer<A, E, Layer.Services<typeof good.layer>>) =>
  Effect.provide(Layer.provideMerge(layer, Setup.layer({ database: ":memory:" })))

describe("reschedule", () => {
  it.effect("moves a message to a later or an earlier time, at which it is delivered once", () =>
    Effect.gen(function* () {
      yield* Effect.all([send("acme", "later", HOUR_MS), send("acme", "earlier", 3 * HOUR_MS)])
      yield* send("acme", "unmoved", 2 * HOUR_MS)
      assert.strictEqual(yield* reschedule("acme", "later", 2 * HOUR_MS), "Rescheduled")
      assert.strictEqual(yield* reschedule("acme", "earlier", 1000, " with a new payload"), "Rescheduled")
      yield* send("acme", "later") // a duplicate
      assert.deepStrictEqual(yield* inbox.status("acme", "later"), {
        state: "Waiting",
        at: DateTime.makeUnsafe(2 * HOUR_MS)
      })
      yield* TestClock.adjust(2 * HOUR_MS - 1000)
      assert.deepStrictEqual(yield* handledBy("acme"), ["earlier with a new payload"])
      yield* TestClock.adjust(2 * HOUR_MS)
      assert.deepStrictEqual(yield* handledBy("acme"), ["earlier with a new payload", "unmoved", "later"])
    }).pipe(onOneNode(good.layer)))

  it.effect("rejects a time in seconds, as `send` does", () =>
    Effect.gen(function* () {
      const nowMs = Date.UTC(2030, 0, 1)
      yield* TestClock.setTime(nowMs)
      yield* onOneNode(good.layer)(Effect.gen(function* () {
        yield* send("acme", "1", HOUR_MS)
        const delayMs = nowMs / 1000 - nowMs
        for (const request of [send("acme", "2", delayMs), reschedule("acme", "1", delayMs)]) {
          assert.include(String(yield* Effect.flip(request)), "ms since 1970, not seconds")
        }
        assert.strictEqual(yield* reschedule("acme", "1", -nowMs), "Rescheduled")
      }))
    }))

  it.effect("gives a failing message a new period of retries", () =>
    Effect.gen(function* () {
      yield* send("acme", "poison")
      yield* TestClock.adjust(HOUR_MS / 2)
      assert.strictEqual(yield* reschedule("acme", "poison", 2 * HOUR_MS), "Rescheduled")
      yield* TestClock.adjust(2.5 * HOUR_MS)
      assert.deepStrictEqual(yield* deadLetters, [])
      yield* TestClock.adjust(HOUR_MS)
      assert.deepStrictEqual(yield* deadLetters, ["poison Crashed"])
    }).pipe(onOneNode(programOf("good", { retryFor: HOUR_MS }).layer)))

  it.effect("can replace the tag, keeps the args, and counts them towards the size limit", () => {
    const text = { text: Schema.String }
    const Note = Process.make("Note", {
      args: text,
      state: Schema.Int,
      protocol: [Rpc.make("Remind"), Rpc.make("Write", { payload: text })]
    })
    class Notes extends Sworm.Service<Notes>()("Notes", { processes: [Note], durable: true }) {}
    const notes = Inbox.of(Notes.receiver(Note), { capacity: 1 })
    const written: Array<string> = []
    const code = Notes.toLayer(Note, {
      init: () => Effect.succeed(0),
      handlers: {
        Remind: () => Effect.sync(() => void written.push("a reminder")),
        Write: ({ text }, { args }) => Effect.sync(() => void written.push(`${text} ${args.text.length}`))
      }
    })
    const write = (text: string) => notes.reschedule("a", "1", { at: 0, message: { tag: "Write", payload: { text } } })
    return Effect.gen(function* () {
      yield* notes.send("a", "Remind", undefined, { id: "1", at: HOUR_MS, start: { text: "x".repeat(20_000) } })
      const error = yield* Effect.flip(write("x".repeat(5000)))
      assert.strictEqual(error._tag, "InvalidInput")
      assert.include(error.message, "24576 are allowed")
      assert.deepStrictEqual(yield* notes.status("a", "1"), { state: "Waiting", at: DateTime.makeUnsafe(HOUR_MS) })
      assert.strictEqual(yield* write("short"), "Rescheduled")
      yield* TestClock.adjust(2 * HOUR_MS)
      assert.deepStrictEqual(written, ["short 20000"])
    }).pipe(onOneNode(Layer.merge(notes.layer, Layer.provide(Notes.layer, code))))
  })

  it.each(variants(TestCluster.backends, "postgres"))(
    "outlasts the kill of the inbox's node, on %s",
    (backend) =>
      TestCluster.run(good.layer, { backend }, function* (cluster) {
        yield* cluster.on("a", Effect.all([send("acme", "postponed", 5000), send("acme", "advanced", HOUR_MS)]))
        const at = DateTime.makeUnsafe(Math.ceil(yield* cluster.on("a", Clock.currentTimeMillis)) + HOUR_MS)
        yield* cluster.on("a", inbox.reschedule("acme", "postponed", { at }))
        yield* cluster.on("a", reschedule("acme", "advanced", 6000, "!"))
        const killed = yield* cluster.nodeOf(declareInbox("Billing/Account").sworm, "acme")
        yield* cluster.kill(killed)
        const other = killed === "a" ? "b" : "a"
        yield* cluster.eventually(cluster.on(other, stateOf("acme", "advanced")), (state) => state === "Done")
        assert.deepStrictEqual(yield* cluster.on(other, handledBy("acme")), ["advanced!"])
        assert.deepStrictEqual(yield* cluster.on(other, inbox.status("acme", "postponed")), { state: "Waiting", at })
      })
  )
})

it("status and reschedule return the state of a message that isn't waiting, and leave the message unchanged", async () => {
  const { deploy, get, until } = await openCluster(good, { hosts: ["a"] })
  await get(Effect.all([sendAll("acme", ["Done", "refuse"]), inbox.cancel("acme", "Cancelled")]))
  await until(stateOf("acme", "refuse"), "Dead")
  await deploy({ layer: inbox.layer })
  await get(send("acme", "Sending"))
  const states = { Done: "Done", Cancelled: "Cancelled", refuse: "Dead", Sending: "Sending", Unknown: "Unknown" }
  for (const [id, state] of Object.entries(states)) {
    const results = Effect.all([inbox.status("acme", id), reschedule("acme", id, 0, "!"), stateOf("acme", id)])
    assert.deepStrictEqual<unknown>(await get(results), [{ state }, state, state])
  }
  const withoutInbox = Effect.all([stateOf("nobody", "1"), reschedule("nobody", "1", 0), inboxNames])
  assert.deepStrictEqual(await get(withoutInbox), ["Unknown", "Unknown", ["acme"]])
  await deploy(good)
  await get(send("acme", "Unknown"))
  await until(Effect.all([handledBy("acme"), deadLetters]), [["Done", "Sending", "Unknown"], ["refuse Failed"]])
})
