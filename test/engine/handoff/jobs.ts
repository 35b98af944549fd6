/** A cluster of counters whose hooks a test provides, and the operations that the tests of moves need. */
import { Handoff, Process, type Supervisor, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema, type Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { steer } from "../support.ts"

export const Job = Process.make("Job", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Add", { payload: { by: Schema.Number }, success: Schema.Number }),
    /** Adds 100, and responds after a delay. */
    Rpc.make("Work", { payload: { millis: Schema.Int } }),
    /** Appends a digit to the state, which therefore shows the order of the messages. */
    Rpc.make("Append", { payload: { digit: Schema.Int, padding: Schema.String } }),
    /** Publishes `Append` to the group "all". */
    Rpc.make("Publish", { payload: { digit: Schema.Int } }),
    /** Adds 1 before each element. */
    Rpc.make("Count", { success: Schema.Int, stream: true }),
    Rpc.make("Crash", { payload: { afterMs: Schema.Int } })
  ]
})

/** An instance of a process. `handoff` is the state with which the instance has moved to its node. */
export interface Instance {
  readonly name: string
  readonly node: string
  readonly handoff?: number | undefined
}

type Running = Instance & { readonly state: Ref.Ref<number>; readonly stop: Effect.Effect<void> }

export interface JobsOptions extends Omit<Sworm.SwormOptions<ReadonlyArray<never>>, "processes"> {
  readonly acquire?: ((instance: Instance) => Effect.Effect<unknown, unknown, Scope.Scope>) | undefined
  readonly init?: ((instance: Instance) => Effect.Effect<unknown, unknown, Scope.Scope>) | undefined
  readonly run?: ((self: Running) => Effect.Effect<unknown>) | undefined
  readonly beginHandoff?: ((self: Running) => Effect.Effect<Handoff.HandoffAnswer<number>>) | undefined
  readonly stop?: ((self: Running) => Effect.Effect<void>) | undefined
}

/** Returns names whose home is the given node. */
export const namesAt = (node: string, count: number): Array<string> =>
  Array.from({ length: count }, (_, index) => `${index}@${node}`)

/** Forms a cluster of the nodes in `ids`, which has one letter for each node. */
export const startJobs = async (ids: string, options: JobsOptions = {}, clusterOptions: EngineClusterOptions = {}) => {
  const { acquire, beginHandoff, init, run, stop, ...sworm } = options
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { placement: steer, ...sworm, processes: [Job] }) {}
  /** Each call of `init`, as in "x@a on b". */
  const starts: Array<string> = []
  const codeOn = (node: string) => {
    const code = {
      // Only a process whose `init` returns a finished effect can move in a batch.
      init: ({ handoff, name }: Omit<Instance, "node">) => {
        starts.push(`${name} on ${node}`)
        return Effect.mapEager(init?.({ handoff, name, node }) ?? Effect.void, () => 0)
      },
      run,
      beginHandoff,
      stop: stop && ((_: unknown, self: Running) => stop(self)),
      handlers: {
        Add: ({ by }: { readonly by: number }, { state }: Running) => Ref.updateAndGet(state, (count) => count + by),
        Work: ({ millis }: { readonly millis: number }, { state }: Running) =>
          Effect.andThen(Ref.update(state, (count) => count + 100), Effect.sleep(millis)),
        Append: ({ digit }: { readonly digit: number }, { state }: Running) =>
          Effect.delay(Ref.update(state, (count) => 10 * count + digit), 1),
        Publish: ({ digit }: { readonly digit: number }) =>
          Effect.ignore(Jobs.use((jobs) => jobs.publish(Job, "all", "Append", { digit, padding: "" }))),
        Count: (_: unknown, { state }: Running) =>
          Stream.mapEffect(Stream.tick(10), () => Ref.updateAndGet(state, (count) => count + 1)),
        Crash: ({ afterMs }: { readonly afterMs: number }) => Effect.delay(Effect.die("asked to"), afterMs)
      }
    }
    return acquire === undefined
      ? Jobs.toLayer(Job, code)
      : Jobs.toLayer(Job, ({ name }) => acquire({ name, node }), code)
  }
  const cluster = new EngineCluster(
    (id) => ({ service: Jobs, layer: Layer.provide(Jobs.layer, codeOn(id)) }),
    clusterOptions
  )
  await cluster.form(...ids)
  const anyNode = (): string => cluster.world.ready[0]!.id
  const add = (name: string, by: number, asked = anyNode()) =>
    cluster.get(asked, (jobs) => jobs.client(Job, name).Add({ by }))
  const handoff = <A, E>(asked: string, use: (service: Handoff.Handoff) => Effect.Effect<A, E>) =>
    cluster.get(asked, () => Handoff.Handoff.use(use))
  /** Returns a list that receives the future elements of a stream. */
  const collect = async <A>(asked: string, open: Effect.Effect<Stream.Stream<A>, never, Handoff.Handoff | Jobs>) => {
    const all: Array<A> = []
    const read = Stream.runForEach(Stream.unwrap(open), (item) => Effect.sync(() => all.push(item)))
    await cluster.ended(cluster.world.run(asked, Effect.forkDetach(read, { startImmediately: true }))!)
    return all
  }
  return {
    cluster,
    starts,
    add,
    handoff,
    /** Registers processes, and gives each the state 1, which `init` would not restore. */
    register: async (names: ReadonlyArray<string>): Promise<void> => {
      for (const name of names) {
        await cluster.get(anyNode(), (jobs) => jobs.register(name, Job, {}))
        await add(name, 1)
      }
    },
    states: async (names: ReadonlyArray<string>, asked?: string): Promise<Array<number>> => {
      const states: Array<number> = []
      for (const name of names) states.push(await add(name, 0, asked))
      return states
    },
    /** Keeps a process busy with a message, which has begun when this function returns. */
    work: async (name: string, millis: number) => {
      const call = cluster.begin(anyNode(), (jobs) => jobs.client(Job, name, { timeout: 60_000 }).Work({ millis }))
      await cluster.pass(20)
      return call
    },
    /**
     * Moves a process, and returns "moved", or the reason and the detail of the failure. `meanwhile` is called 100 ms
     * after the move has begun.
     */
    move: async (name: string, to: string, meanwhile?: () => unknown): Promise<string> => {
      const moving = cluster.begin(
        anyNode(),
        () =>
          Effect.match(Handoff.Handoff.use(({ move }) => move("Jobs", name, to)), {
            onSuccess: () => "moved",
            onFailure: (error) => error._tag === "HandoffError" ? `${error.reason}: ${error.detail}` : error._tag
          })
      )
      if (meanwhile !== undefined) await cluster.pass(100).then(meanwhile)
      return Effect.runSync(await cluster.ended(moving))
    },
    /** Stops a node gracefully, and returns how long that has taken. */
    leave: async (id: string): Promise<number> => {
      const leaving = cluster.world.leave(id)!
      await cluster.ended(leaving)
      return leaving.endedMs! - leaving.sinceMs
    },
    warnings: (id: string): ReadonlyArray<string> => cluster.world.nodes.get(id)!.machine.warnings,
    moves: (id: string) => collect(id, Handoff.Handoff.useSync(({ moves }) => moves)),
    events: (id: string): Promise<Array<Supervisor.SupervisorEvent>> =>
      collect(id, Jobs.useSync(({ events }) => events))
  }
}
