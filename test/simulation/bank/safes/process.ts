/** Safes: processes beside a bank's accounts that can end and begin again, and use all that a name can have. */
import { Effect, Layer, Option, Queue, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Fenced, Handoff, Log, Membership, Process, Registry, Supervisor, Sworm } from "@sworm/sworm"
import type { Simulation } from "@sworm/sworm/testing"
import { entryOf } from "../entries.ts"
import type { SafeSetup } from "./plan.ts"
import type { Records } from "./records.ts"

const { Int, String: Text } = Schema
const Ints = Schema.Array(Int)
const State = Schema.Struct({ life: Text, puts: Ints, touches: Int, lines: Log.schema })
const Task = Schema.Struct({ task: Schema.Literals(["stop", "clear", "commit"]), afterMs: Int })

export const Safe = Process.make("Safe", {
  state: State,
  rememberKeys: "1 hour",
  protocol: [
    Rpc.make("Put", {
      payload: { id: Int, key: Text },
      success: Schema.Struct({ life: Text, count: Int, copy: Text }),
      primaryKey: ({ key }) => key
    }),
    Rpc.make("Copy", { success: Text }).annotate(Process.Reads, true),
    Rpc.make("Audit", {
      success: Schema.Struct({
        life: Text,
        puts: Ints,
        logged: Schema.NullOr(Ints),
        metadata: Int,
        group: Int,
        alias: Int
      }),
      error: Text
    }),
    Rpc.make("Run", { payload: Task }),
    Rpc.make("Touch"),
    Rpc.make("Arm"),
    Rpc.make("Busy", { payload: { isBusy: Schema.Boolean } }),
    Rpc.make("Fence"),
    Rpc.make("Close")
  ]
})

const log = Log.of(Safe, "lines")
/** Three lines fill a part. */
const LINE_LENGTH = 3000
/** Later puts have short lines, which are cheaper. */
const LONG_LINES = 15

export const GROUP = "insured"
export const aliasOf = (safe: string): string => `${safe}'s alias`

class Vault extends Sworm.Service<Vault>()("Vault", { processes: [Safe], durable: true }) {}
/** A durable sworm can't adopt, so guests are adopted here. */
class Lobby extends Sworm.Service<Lobby>()("Lobby", { processes: [], durable: false }) {}

const daemons = Layer.merge(
  Sworm.singleton("porter", Effect.never),
  Sworm.daemons("guards", { size: 2 }, () => Effect.never)
)

const services = Effect.all({
  vault: Vault,
  lobby: Lobby,
  registry: Registry.Registry,
  supervisor: Supervisor.Supervisor,
  handoff: Handoff.Handoff,
  membership: Membership.Membership
})
export type Services = Effect.Success<typeof services>

type Self = Pick<Process.Self<typeof State.Type>, "epoch" | "name" | "node" | "state" | "stop">

const touch = ({ state }: Self) => Ref.update(state, (one) => ({ ...one, touches: one.touches + 1 }))

/** Returns the safes' layer for one run of a node. */
export const safesOn = (
  setup: SafeSetup,
  records: Records,
  machine: Simulation.Machine,
  onBuilt: (services: Services) => void
) => {
  const bootMs = machine.nowMs
  const copyOf = ({ epoch, node }: Self): string => `${node}/${bootMs}@${epoch}`

  const newLife = ({ name }: Self, id: number): string => {
    const life = entryOf(`life${id}`, records.byLife.size, machine.nowMs)
    records.byLife.set(life, records.of(name))
    return life
  }

  const perform = Effect.fnUntraced(function* (self: Self, { afterMs, task }: typeof Task.Type) {
    yield* Effect.sleep(afterMs)
    if (task === "commit") return yield* Process.commit(self, touch(self))
    const { life, puts: { length: count } } = yield* Ref.get(self.state)
    const record = records.of(self.name)
    if (task === "stop") {
      record.stops.push({ life, count, atMs: machine.nowMs })
      return yield* self.stop
    }
    if (!setup.logs) return
    // the last put may belong to a turn that is undone
    const clear = { life, count: count - 1, doneMs: Infinity }
    record.clears.push(clear)
    yield* log.clear(self)
    clear.doneMs = machine.nowMs
  })

  const SafeLayer = Vault.toLayer(Safe, () => Queue.unbounded<typeof Task.Type>(), {
    init: () => Effect.succeed({ life: "", puts: [], touches: 0, lines: Log.empty }),
    run: (self) => Effect.forever(Effect.flatMap(Queue.take(self.held), (task) => Effect.ignore(perform(self, task)))),
    handlers: {
      // the state, each answer and each line have the life, so that it shows whose data a row has
      Put: Effect.fnUntraced(function* ({ id }, self) {
        const before = yield* Ref.get(self.state)
        const [life, puts] = [before.life || newLife(self, id), [...before.puts, id]]
        yield* Ref.set(self.state, { ...before, life, puts })
        if (setup.logs) {
          yield* log.append(self, [`${id} ${life}`.padEnd(puts.length > LONG_LINES ? 0 : LINE_LENGTH)])
        }
        return { life, count: puts.length, copy: copyOf(self) }
      }),
      Copy: (_, self) => Effect.succeed(copyOf(self)),
      // it changes the state, since an outdated copy may answer a call that doesn't
      Audit: Effect.fnUntraced(function* (_, self) {
        yield* touch(self)
        const { life, puts } = yield* Ref.get(self.state)
        const lines = setup.logs ? yield* Effect.mapError(log.read(self), ({ message }) => message) : undefined
        const entry = yield* (yield* Registry.Registry).running!(self.sworm).entry(self.name)
        if (Option.isNone(entry)) return yield* Effect.fail("its own node has no entry of it")
        const { groups, metadata, names } = entry.value
        return {
          life,
          puts,
          logged: lines?.map((line) => parseInt(line)) ?? null,
          metadata: Number(metadata ?? -1),
          group: Number(groups.includes(GROUP)),
          alias: Number(names.includes(aliasOf(self.name)))
        }
      }),
      Run: (task, { held }) => Effect.asVoid(Queue.offer(held, task)),
      Touch: (_, self) => touch(self),
      Arm: (_, self) => Effect.clockWith((clock) => self.timers.at("Touch", clock.currentTimeMillisUnsafe() + 2000)),
      Busy: ({ isBusy }, self) => Process.markBusy(self, isBusy),
      Fence: (_, self) =>
        Effect.ignore(Effect.gen(function* () {
          const fenced = yield* Fenced.make(self, Int)
          yield* fenced.write(yield* fenced.update((count = 0) => count + 1))
        })),
      Close: (_, self) => self.stop
    }
  })

  return Layer.effectDiscard(Effect.map(services, onBuilt)).pipe(
    Layer.provide([Layer.provide(Vault.layer, SafeLayer), Lobby.layer, setup.daemons ? daemons : Layer.empty]),
    Layer.provide(Fenced.layerMemory)
  )
}
