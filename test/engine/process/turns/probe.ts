/** A counter whose handlers each test supplies, for turns that meet other features. */
import { Effect, type Exit, Layer, Ref, Schema } from "effect"
import { ClusterSchema } from "effect/cluster"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { clusterOptions, Stores } from "../../durable/names/rooms.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

/** Interrupts a handler after 500 ms, and answers with an error. */
class Limit extends RpcMiddleware.Service<Limit>()("Limit", { error: Schema.String }) {}
const limit = Layer.succeed(Limit)((handler) =>
  Effect.timeoutOrElse(handler, { duration: 500, orElse: () => Effect.fail("slow") })
)

const keyed = { payload: { id: Schema.String }, primaryKey: ({ id }: { readonly id: string }) => id }
const protocol = [
  Rpc.make("First"),
  Rpc.make("Second"),
  Rpc.make("Third"),
  Rpc.make("Ring"),
  Rpc.make("Add"),
  Rpc.make("Get", { success: Schema.Int }),
  Rpc.make("Keyed", keyed),
  Rpc.make("Limited", keyed).middleware(Limit).annotate(Process.KeyPerCaller, false),
  Rpc.make("Insist").annotate(ClusterSchema.Uninterruptible, true),
  Rpc.make("Look").annotate(Process.Reads, true)
] as const

const Typical = Process.make("Counter", { state: Schema.Int, protocol })
type Tag = typeof protocol[number]["_tag"]
export type Self = Process.Self<number, typeof protocol[number]>
type Service = Sworm.SwormClient<typeof Typical>
export type Client = Process.Client<typeof protocol[number], unknown>

interface Counters {
  readonly "~counters": never
}

export const NAME = "counter@a"

export interface Probe {
  readonly type?: Pick<Parameters<typeof Process.make>[1], "snapshot" | "idleTimeout" | "reentrant">
  readonly sworm?: { readonly durable?: true; readonly restart?: "transient" }
  readonly init?: (start: Pick<Self, "timers"> & { readonly handoff?: unknown }) => Effect.Effect<number>
  readonly run?: (self: Self) => Effect.Effect<void>
  /** `to` gives the client of a name. */
  readonly handlers?: Partial<
    Record<Tag, (self: Self, to: (name: string) => Effect.Effect<Client>) => Effect.Effect<unknown, unknown>>
  >
}

export const add = (self: Self, amount: number): Effect.Effect<void> => Ref.update(self.state, (n) => n + amount)

/** The effects, one after the other. */
export const steps = <E>(...all: ReadonlyArray<Effect.Effect<unknown, E>>): Effect.Effect<void, E> =>
  Effect.all(all, { discard: true })

const appOf = ({ type, sworm, init = () => Effect.succeed(0), run, handlers }: Probe) => {
  const Counter = Process.make("Counter", { state: Schema.Int, protocol, ...type } as never) as typeof Typical
  const options = { processes: [Counter], placement: steer, redistribution: "passive", ...sworm } as const
  class Service extends Sworm.Service<Counters>()("Counters", options) {}
  const to = (name: string) => Effect.map(Service, (service) => service.client(Counter, name)) as Effect.Effect<Client>
  const all: Probe["handlers"] = { Add: (self) => add(self, 1), Get: (self) => Ref.get(self.state), ...handlers }
  const handle = (tag: Tag) => (_: unknown, self: Self) => all[tag]?.(self, to) ?? Effect.void
  const implementation = { init, run, handlers: Object.fromEntries(protocol.map(({ _tag }) => [_tag, handle(_tag)])) }
  const layer = Service.layer.pipe(
    Layer.provide(Service.toLayer(Counter, implementation as never)),
    Layer.provide(limit)
  )
  return { service: Service, layer, Counter }
}

/** Forms a cluster, and registers the names. `probe` may differ by node. */
export const open = async (
  probe: Probe | ((id: string) => Probe),
  ids: ReadonlyArray<string> = ["a"],
  names: ReadonlyArray<string> = [NAME]
) => {
  const apps = new Map(ids.map((id) => [id, appOf(typeof probe === "function" ? probe(id) : probe)]))
  const isDurable = typeof probe !== "function" && probe.sworm?.durable === true
  const options = isDurable ? clusterOptions(new Stores(1), 1) : {}
  const cluster = new EngineCluster<Counters, Service>(((id: string) => apps.get(id)) as never, options)
  await cluster.form(...ids)
  for (const name of names) await cluster.get("a", (sworm) => sworm.register(name, apps.get("a")!.Counter, {}))
  const ask = <A, E>(call: (client: Client) => Effect.Effect<A, E>, id = "a"): Promise<Exit.Exit<A, E>> =>
    cluster.ask(id, (sworm) => call(sworm.client(apps.get(id)!.Counter, NAME)))
  const count = (id = "a"): Promise<number> =>
    cluster.get(id, (sworm) => sworm.client(apps.get(id)!.Counter, NAME).Get())
  return { cluster, ask, count }
}
