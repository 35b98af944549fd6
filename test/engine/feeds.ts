/** Counters whose `run` depends on an outside service, so that a test can let all copies on a node fail or finish. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions } from "./engineCluster.ts"

export const NAMES: ReadonlyArray<string> = Array.from({ length: 9 }, (_, at) => `feed${at}`)

/** The same value for each of `NAMES`. */
export const allAt = (count: number): ReadonlyArray<number> => NAMES.map(() => count)

/** The nodes on which copies crash, and on which they stop themselves. */
export class Conditions {
  failingOn: ReadonlyArray<string> = []
  finishingOn: ReadonlyArray<string> = []
  /** The hook that takes four seconds on all nodes. */
  slowStep: "init" | "stop" | undefined
}

export type FeedOptions = Omit<Sworm.SwormOptions<ReadonlyArray<never>>, "processes">

const declaration = { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] } as const
export const Feed = Process.make("Feed", declaration)
export type FeedsClient = Sworm.SwormClient<typeof Feed>

export interface Feeds {
  readonly "~feeds": never
}

/** The program of one node. */
export const feedsOn = (id: string, conditions: Conditions, options: FeedOptions = {}) => {
  class Service extends Sworm.Service<Feeds>()("Feeds", { durable: false, ...options, processes: [Feed] }) {}
  const take = (step: Conditions["slowStep"]) => conditions.slowStep === step ? Effect.sleep(4000) : Effect.void
  const implementation = Service.toLayer(Feed, {
    init: () => Effect.as(take("init"), 0),
    stop: () => take("stop"),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) },
    run: (self) =>
      Effect.forever(Effect.suspend(() => {
        if (conditions.failingOn.includes(id)) return Effect.die("the service is unreachable")
        return conditions.finishingOn.includes(id) ? Effect.andThen(self.stop, Effect.never) : Effect.sleep(1000)
      }))
  })
  return { service: Service, layer: Layer.provide(Service.layer, implementation) }
}

/** Starts a cluster with all `NAMES`, each of which has counted to 1. */
export const startFeeds = async (
  options: FeedOptions = {},
  setup: EngineClusterOptions = {},
  ids = ["a", "b", "c"]
) => {
  const conditions = new Conditions()
  const apps = new Map([..."abc"].map((id) => [id, feedsOn(id, conditions, options)]))
  const cluster = new EngineCluster<Feeds, FeedsClient>((id) => apps.get(id)!, { silenceTimeoutMs: 4000, ...setup })
  const each = <A>(id: string, use: (feeds: FeedsClient, name: string) => Effect.Effect<A, unknown>) =>
    cluster.get(id, (feeds) => Effect.forEach(NAMES, (name) => use(feeds, name), { concurrency: "unbounded" }))
  const register = (id: string) => each(id, (feeds, name) => feeds.register(name, Feed, {}))
  const unregister = (id: string) => each(id, (feeds, name) => feeds.unregister(name))
  const add = (id: string) => each(id, (feeds, name) => feeds.client(Feed, name).Add())
  /** Returns a list that grows with the elements of a stream. */
  const record = <A>(id: string, stream: (feeds: FeedsClient) => Stream.Stream<A>): Array<A> => {
    const seen: Array<A> = []
    cluster.begin(id, (feeds) => Stream.runForEach(stream(feeds), (one) => Effect.sync(() => seen.push(one))))
    return seen
  }
  const heldBy = (id: string) => NAMES.filter((name) => cluster.whereis(id, name) === id)
  await cluster.form(...ids)
  await register("a")
  await add("a")
  await cluster.pass(1000)
  return { cluster, conditions, each, register, unregister, add, record, heldBy }
}
export type FeedCluster = Awaited<ReturnType<typeof startFeeds>>
