/** Counters of a durable sworm, whose requests to the stores are counted. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"

export const backends = ["gossip", "strict"] as const

const Add = Rpc.make("Add", { success: Schema.Int })
const protocol = [
  Add,
  Rpc.make("Pay", { payload: { order: Schema.String }, primaryKey: ({ order }) => order }),
  Rpc.make("Remind"),
  Rpc.make("Post", { payload: { to: Schema.Array(Schema.String) } }),
  Rpc.make("Take", { payload: { text: Schema.String } }),
  Rpc.make("Get", { success: Schema.Int }),
  Rpc.make("Read", { success: Schema.Int }).annotate(Process.Reads, true)
] as const

export const Sleeper = Process.make("Sleeper", {
  state: Schema.Int,
  snapshot: "eachCall",
  idleTimeout: "1 second",
  protocol: [Add]
})

export const namesOf = (prefix: string, length: number): Array<string> =>
  Array.from({ length }, (_, n) => `${prefix}-${n}`)

export const isWrite = (method: string): boolean => /acquire|commit|put|fence|write|remove|txn/.test(method)

const add = (_: unknown, { state }: { readonly state: Ref.Ref<number> }) => Ref.updateAndGet(state, (n) => n + 1)

const bytesIn = (value: unknown): number =>
  value instanceof Uint8Array
    ? value.byteLength
    : typeof value === "object" && value !== null
    ? Object.values(value).reduce((sum: number, part) => sum + bytesIn(part), 0)
    : 0

export interface MeterOptions {
  readonly backend: typeof backends[number]
  /** The time of a round trip to a store. Frames between nodes take next to none. */
  readonly tripMs: number
  readonly groupCommit?: boolean
  readonly ids?: ReadonlyArray<string>
  readonly more?: Layer.Layer<never, never, Sworm.Backend>
}

export const openMeters = async (
  { backend, groupCommit = false, ids = ["a", "b", "c"], more = Layer.empty, tripMs }: MeterOptions
) => {
  const Meter = Process.make("Meter", { state: Schema.Int, snapshot: { every: "call", groupCommit }, protocol })
  class Meters extends Sworm.Service<{ readonly "~meters": never }>()("Meters", {
    processes: [Meter, Sleeper],
    durable: true,
    idleTimeout: Infinity
  }) {}
  /** `writes` are requests, which a SQL store would batch; `records` are the records of names that were read. */
  const counts = { taken: 0, writes: 0, bytes: 0, records: 0 }
  const layer = Layer.provide(Meters.layer, [
    Meters.toLayer(Sleeper, { init: () => Effect.succeed(0), handlers: { Add: add } }),
    Meters.toLayer(Sends.from(Meter, [Meter]), {
      init: () => Effect.succeed(0),
      handlers: {
        Add: add,
        Pay: (_, self) => Effect.asVoid(add(_, self)),
        Remind: (_, self) => Effect.andThen(add(_, self), self.timers.after("Add", "1 hour")),
        Post: ({ to }, { send }) =>
          Effect.forEach(to, (name) => send(Meter, name, "Take", { text: "x".repeat(100) }, { start: {} }), {
            discard: true
          }),
        Take: (_, self) => Effect.map(add(_, self), () => void counts.taken++),
        Get: (_, { state }) => Ref.get(state),
        Read: (_, { state }) => Ref.get(state)
      },
      returned: ({ detail }) => Effect.die(detail)
    })
  ])
  const cluster = new EngineCluster({ service: Meters, layer: Layer.merge(layer, more) }, {
    database: true,
    weather: { delay: { minMs: 0.01, maxMs: 0.01 } },
    strict: () => backend === "strict" ? {} : undefined
  })
  await cluster.form(...ids)
  cluster.world.stores.change({ delay: { minMs: tripMs / 2, maxMs: tripMs / 2 } })
  cluster.world.stores.observe(({ args, method, result, store }) => {
    if (isWrite(method)) {
      counts.writes++
      counts.bytes += bytesIn(args)
    } else if (store === "names" && Array.isArray(result)) counts.records += result.length
  })
  const sworm = await cluster.get("a", Effect.succeed)
  const meter = (name: string) => sworm.ensure(Meter, name, {})
  const run = <A, E>(effect: Effect.Effect<A, E>): Promise<A> => cluster.get("a", () => effect)
  const reset = (): void => void Object.assign(counts, { taken: 0, writes: 0, bytes: 0, records: 0 })
  return { cluster, sworm, meter, run, counts, reset }
}
