/** Two simulated nodes on a database with a standby, and all that a lost turn can have done to the account `ADA`. */
import { assert } from "@effect/vitest"
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Index, type Memory, Node, Process, Sends, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { TIMINGS } from "../../../../src/util/time/defaultTimings.ts"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../../support/world.ts"
import { steer } from "../../support.ts"
import { standbyOf } from "./standby.ts"

const [ADA, BOB, EVE, NEW, BELL] = ["ada@a", "bob@b", "eve@a", "new@a", "bell@a"]
/** The timers are due after the standby has taken over. */
const TIMER_MS = TIMINGS.leaseTtl + 5000

const payload = { text: Schema.String }
const Texts = Schema.Array(Schema.String)
const Account = Process.make("Account", {
  state: Texts,
  protocol: [
    Rpc.make("Note", { payload }),
    Rpc.make("NoteOnce", { payload, primaryKey: ({ text }) => text }),
    Rpc.make("Enter", { payload }),
    Rpc.make("Set"),
    Rpc.make("Cancel"),
    Rpc.make("Send"),
    Rpc.make("Stop"),
    Rpc.make("Get", { success: Texts })
  ]
})
const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
const entries = Collection.of(Account, "entries", Schema.String)
const byNotes = Index.of(Account, "byNotes", (notes) => [notes.length])
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account, Bell], durable: true, placement: steer }) {}

const Note = ({ text }: { readonly text: string }, { state }: { readonly state: Ref.Ref<typeof Texts.Type> }) =>
  Ref.update(state, (notes) => [...notes, text])

/** Only the first start sets the timer of `init`: a later one would hide its cancellation. */
let isFirstStart = true

const AccountLayer = Bank.toLayer(Sends.from(Account, [Account]), {
  init: (context) =>
    isFirstStart
      ? Effect.as(context.timers.after("Note", TIMER_MS, { text: "init" }, { id: "init" }), [])
      : Effect.succeed([]),
  handlers: {
    Note,
    NoteOnce: Note,
    Enter: ({ text }, self) => entries.set(self, text, text),
    Set: (_, { timers }) => timers.after("Note", TIMER_MS, { text: "timer" }, { id: "timer" }),
    Cancel: (_, { timers }) => timers.cancel("init"),
    Send: (_, self) => self.send(Account, BOB, "Note", { text: "send" }),
    Stop: (_, { stop }) => stop,
    Get: Effect.fnUntraced(function* (_, self) {
      const page = yield* entries.list(self, { limit: 10 })
      return [...yield* Ref.get(self.state), ...page.entries.map(({ value }) => value)].sort()
    })
  },
  returned: () => Effect.void
})
const BellLayer = Bank.toLayer(Bell, { init: () => Effect.void, handlers: { Ring: () => Effect.void } })

type Step = (bank: Bank["Service"]) => Effect.Effect<unknown, unknown>

const ada = (bank: Bank["Service"]) => bank.client(Account, ADA)
const register = (bank: Bank["Service"], name: string, text: string) =>
  Effect.andThen(bank.register(name, Account, {}, { restart: "transient" }), bank.client(Account, name).Enter({ text }))

export const lostTurns = {
  "a timer": (bank) => ada(bank).Set(),
  // The row has no timers, so those of the claim count. The alias makes the node write its claim.
  "a first timer": (bank) => Effect.andThen(bank.client(Account, EVE).Set(), bank.alias("lost", EVE)),
  "a deferred first timer": (bank) => bank.client(Account, EVE).Set(),
  "a cancelled timer": (bank) => ada(bank).Cancel(),
  "a keyed response": (bank) => ada(bank).NoteOnce({ text: "once" }),
  "an entry": (bank) => ada(bank).Enter({ text: "lost" }),
  "a note with an entry": (bank) => Effect.andThen(ada(bank).Note({ text: "lost" }), ada(bank).Enter({ text: "lost" })),
  "a send": (bank) => ada(bank).Send(),
  "a stop": (bank) => ada(bank).Stop(),
  "a deletion": (bank) => bank.unregister(ADA),
  "the deletion of a stateless process": (bank) => bank.unregister(BELL),
  "a registration": (bank) => register(bank, NEW, "lost"),
  "a second registration": (bank) => Effect.andThen(bank.unregister(ADA), register(bank, ADA, "lost")),
  "an alias": (bank) => bank.alias("lost", ADA),
  "a moved alias": (bank) => Effect.andThen(bank.unregister("kept"), bank.alias("kept", BOB))
} satisfies Record<string, Step>

const everything = Effect.gen(function* () {
  const bank = yield* Bank
  const shown = (call: Effect.Effect<unknown, { readonly reason: string }>) =>
    Effect.match(call, { onFailure: ({ reason }) => reason, onSuccess: String })
  const get = (name: string) => shown(bank.client(Account, name).Get())
  yield* shown(ada(bank).NoteOnce({ text: "once" }))
  return yield* Effect.all({
    kept: Effect.forEach([ADA, "kept", BOB, EVE], get),
    lost: Effect.forEach([NEW, "lost"], get),
    bell: Effect.isSuccess(bank.client(Bell, BELL).Ring()),
    index: Stream.runCollect(Stream.map(Index.find(Bank, byNotes), ({ key, name }) => `${name} ${key}`))
  })
})

/** The course of a failover. In the last two, the nodes keep their leases. */
export type Failover =
  | "all stay"
  | "only the holder stays"
  | "the holder dies"
  | "the holder has restarted"
  | "unnoticed"
  | "found by a read"

export const assertForgotten = async (turn: keyof typeof lostTurns, failover: Failover): Promise<void> => {
  const { form, pass, run, world } = makeWorld<Bank | Memory.Services, unknown>({
    seed: 1,
    promises: false,
    node: (id, _, machine, stores) => {
      standby.connect(machine, stores)
      return Bank.layer.pipe(
        Layer.provide([AccountLayer, BellLayer]),
        Layer.provideMerge(Engine.layerOnStore(stores.strict, {})),
        Layer.provide([VirtualNetwork.layerTransportOn(id), stores.layer]),
        Layer.provideMerge(Node.layer({ id }))
      )
    }
  })
  const standby: ReturnType<typeof standbyOf> = standbyOf(world)
  const take = async (step: Step): Promise<void> => {
    await run("b", Effect.flatMap(Bank, step))
    await pass(500)
  }
  isFirstStart = true
  await form(["a", "b"])
  await take((bank) => Effect.all([register(bank, ADA, "ada"), register(bank, BOB, "bob")]))
  await take((bank) => Effect.all([bank.alias("kept", ADA), bank.register(BELL, Bell, {})]))
  isFirstStart = false
  await take((bank) => register(bank, EVE, "eve"))
  standby.lag()
  await take(lostTurns[turn])
  if (failover === "the holder dies") world.crash("a")
  // No other node can take the names before their holder returns.
  if (failover === "only the holder stays") world.crash("b")
  if (failover === "the holder has restarted") {
    const left = world.leave("a")!
    await pass(60_000, () => left.exit !== undefined)
    world.start("a", [])
    await pass(3000)
  }
  if (failover === "unnoticed") {
    standby.promoteAtOnce()
    // a process finds the loss by its next commit
    await take((bank) => Effect.ignore(ada(bank).Enter({ text: "ada" })))
    await take((bank) => Effect.ignore(bank.client(Account, EVE).Enter({ text: "eve" })))
  } else if (failover === "found by a read") {
    standby.promoteAtOnce()
    const shown = await run("b", Effect.flatMap(Bank, (bank) => Effect.orElseSucceed(ada(bank).Get(), () => [])))
    assert.notInclude(shown, "lost")
  } else await standby.promote()
  await pass(TIMER_MS + 6000)
  for (const { id } of world.running) {
    assert.deepStrictEqual(await run(id, everything), {
      kept: ["ada,init,once", "ada,init,once", "bob,init", "eve"],
      lost: ["NotRegistered", "NotRegistered"],
      bell: true,
      index: [`${EVE} 0`, `${BOB} 1`, `${ADA} 2`]
    })
  }
}
