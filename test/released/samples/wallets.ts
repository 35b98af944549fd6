/** Sends in every stage, logs, sleeping processes and cron timers. */
import { Cron, Effect, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Log, Process, Sends, Sworm } from "@sworm/sworm"
import { becomes, waitUntil } from "../../cluster/wait.ts"
import { WITH_DURABLE_NAMES } from "../kinds.ts"
import { defineSample, type Scene } from "../sample.ts"

const text = Schema.String

const Wallet = Process.make("Wallet", {
  state: Schema.Struct({ lines: Log.schema }),
  snapshot: "eachCall",
  idleTimeout: "200 millis",
  protocol: [
    Rpc.make("Pay", { payload: { order: text, to: text }, success: text, primaryKey: ({ order }) => order }),
    Rpc.make("Credit", { payload: { order: text, from: text } }),
    Rpc.make("Note", { payload: { line: text } }),
    Rpc.make("Schedule"),
    Rpc.make("Read", { success: Schema.Struct({ lines: Schema.Array(text), parts: Schema.Int }) })
  ]
})
const Lines = Log.of(Wallet, "lines")
class Wallets extends Sworm.Service<Wallets>()("Wallets", { processes: [Wallet], ...WITH_DURABLE_NAMES }) {}

const layer = (scene: Scene) => {
  const book = (self: Parameters<typeof Lines.append>[0], line: string) =>
    Effect.tap(scene.step(`${self.name}: ${line}`), () => Lines.append(self, [line]))
  return Layer.provide(
    Wallets.layer,
    Wallets.toLayer(Sends.from(Wallet, [Wallet]), {
      init: () => Effect.succeed({ lines: Log.empty }),
      handlers: {
        Pay: ({ order, to }, self) =>
          Effect.tap(book(self, `${order} to ${to}`), self.send(Wallet, to, "Credit", { order, from: self.name })),
        Credit: ({ from, order }, self) => Effect.asVoid(book(self, `${order} from ${from}`)),
        Note: ({ line }, self) => Effect.asVoid(book(self, line)),
        // This daily timer is not due on "old", and is overdue on "new".
        Schedule: (_, { timers }) => timers.cron("Note", Cron.parseUnsafe("4 0 * * *", "UTC"), { line: "daily" }),
        Read: (_, self) =>
          Effect.map(
            Effect.orDie(Lines.read(self)),
            (lines) => ({ lines, parts: Ref.getUnsafe(self.state).lines.parts })
          )
      },
      returned: ({ name, reason }, self) => Effect.asVoid(book(self, `${name} is ${reason}`))
    })
  )
}

const read = (name: string) => Wallets.use((wallets) => wallets.client(Wallet, name).Read())
const linesOf = (name: string) => Effect.map(read(name), ({ lines }) => lines)
const note = (name: string, line: string) => Wallets.use((wallets) => wallets.client(Wallet, name).Note({ line }))
const pay = (name: string, order: string, to: string) =>
  Wallets.use((wallets) => wallets.client(Wallet, name).Pay({ order, to }))

const ENTRIES = Array.from({ length: 16 }, (_, at) => `${at} "ünï"\n🔑 `.repeat(250))

export const sample = defineSample({
  layer,
  *write(scene) {
    const wallets = yield* Wallets
    for (const name of ["ada", "bo", "cy", "di", "ed", "diary", "scheduled"]) yield* wallets.register(name, Wallet, {})
    for (const line of ENTRIES.slice(0, 8)) yield* note("diary", line)
    assert.equal((yield* read("diary")).parts, 2)
    if (scene.isSince("22978dd")) yield* wallets.client(Wallet, "scheduled").Schedule()
    for (const name of ["diary", "scheduled"]) {
      yield* waitUntil(`only the store has "${name}"`, Effect.map(wallets.running().whereis(name), Option.isNone))
    }

    const held = ["bo: second from ada", "cy: nobody is NotRegistered", "ed: first from di", "di: blocked"]
    scene.hold(...held)
    // One send of "ada" is delivered, and two are pending.
    yield* pay("ada", "first", "bo")
    yield* becomes("the send has arrived", linesOf("bo"), ["first from ada"])
    for (const order of ["second", "third"]) yield* pay("ada", order, "bo")
    // The send of "cy" is about to return.
    yield* pay("cy", "first", "nobody")
    // The send of "di" is handled, while a turn keeps "di" from storing the receipt.
    yield* pay("di", "first", "ed")
    yield* Effect.forkScoped(Effect.ignore(note("di", "blocked")))
    yield* scene.haveBegun(...held)
    scene.release("ed: first from di")
    yield* becomes("the send has arrived", linesOf("ed"), ["first from di"])
  },
  *read(scene) {
    const rung = scene.isSince("22978dd") ? ["daily"] : []
    yield* scene.haveBegun(
      "bo: third from ada",
      "cy: nobody is NotRegistered",
      ...rung.map((line) => `scheduled: ${line}`)
    )
    assert.equal(yield* pay("ada", "third", "bo"), "old")
    // Sends arrive in order, so a duplicate would come before these.
    yield* Effect.all([pay("ada", "last", "bo"), pay("di", "last", "ed")])
    yield* scene.haveBegun("bo: last from ada", "ed: last from di")
    for (const line of ENTRIES.slice(8)) yield* note("diary", line)
    const expected = {
      ada: ["first to bo", "second to bo", "third to bo", "last to bo"],
      bo: ["first from ada", "second from ada", "third from ada", "last from ada"],
      cy: ["first to nobody", "nobody is NotRegistered"],
      di: ["first to ed", "last to ed"],
      ed: ["first from di", "last from di"],
      diary: ENTRIES,
      scheduled: rung
    }
    for (const [name, lines] of Object.entries(expected)) assert.deepEqual(yield* linesOf(name), lines)
  }
})
