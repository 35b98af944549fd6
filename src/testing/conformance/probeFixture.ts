/**
 * Defines probes, which are processes that record what happens to them. Each case hosts its own sworm of probes on the
 * nodes that it chooses.
 */
import { Context, Deferred, Effect, Layer, Ref, Schema, type Scope } from "effect"
import { Rpc } from "effect/rpc"
import * as Node from "../../Node.ts"
import * as Placement from "../../Placement.ts"
import * as Process from "../../Process.ts"
import type { Registry } from "../../Registry.ts"
import type { Supervisor } from "../../Supervisor.ts"
import * as Sworm from "../../Sworm.ts"
import type { SwormClient } from "../../SwormClient.ts"
import { eventually, eventuallyThat, failure } from "./assertions.ts"
import { type Define, describeCase, namesIn, runCase, type TestCluster, type TestNode } from "./cluster.ts"
import type { BackendNode, BackendServices, Harness } from "./Harness.ts"

/**
 * A placement that reads the preferred nodes from a process's name, so that a case decides where its processes run and
 * move. A name such as `x@c,a` is placed on node c if c hosts the sworm, and otherwise on node a. Other names are
 * placed by rendezvous hashing.
 */
export const preferredNodesPlacement: Placement.Placement = Placement.make(
  "conformance/preferred",
  (key, candidates) => {
    const separatorIndex = key.lastIndexOf("@")
    for (const id of separatorIndex < 0 ? [] : key.slice(separatorIndex + 1).split(",")) {
      const found = candidates.find((candidate) => candidate.id === id)
      if (found !== undefined) return found
    }
    return Placement.rendezvous.pick(key, candidates)
  }
)

/**
 * The payload of a probe's timers. It contains a `Date`, which arrives intact only if the backend encodes the payload
 * with this schema.
 */
const TimerPayload = { what: Schema.String, when: Schema.Date }

export const Probe = Process.make("Probe", {
  args: { start: Schema.Int },
  state: Schema.Struct({ count: Schema.Int, heard: Schema.Array(Schema.String) }),
  protocol: [
    Rpc.make("Add", { payload: { by: Schema.Int }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Int }),
    Rpc.make("Where", { success: Schema.String }),
    Rpc.make("Epoch", { success: Schema.Number }),
    Rpc.make("Crash"),
    Rpc.make("StopNormally"),
    /** Blocks until the case completes the deferred `ProbeBehaviour.gate`, and then responds. */
    Rpc.make("Wait"),
    /** Records `what` in the state and in the case's event log. All timers of a probe send this message. */
    Rpc.make("Hear", { payload: TimerPayload }),
    Rpc.make("Heard", { success: Schema.Array(Schema.String) }),
    Rpc.make("After", { payload: { id: Schema.String, millis: Schema.Int, what: Schema.String } }),
    Rpc.make("Every", { payload: { id: Schema.String, millis: Schema.Int, what: Schema.String } }),
    Rpc.make("At", { payload: { id: Schema.String, atMs: Schema.Int, what: Schema.String } }),
    /** Sets a one-time timer like `After`, but without giving the timer an id. */
    Rpc.make("Soon", { payload: { millis: Schema.Int, what: Schema.String } }),
    Rpc.make("Cancel", { payload: { id: Schema.String } }),
    /** Sets `count` timers that are due in one day. Their ids are `0` to `count - 1`. */
    Rpc.make("Fill", { payload: { count: Schema.Int } })
  ]
})

type ProbeState = (typeof Probe)["state"]["Type"]
type ProbeRpcs = (typeof Probe)["protocol"][number]
type ProbeSelf = Process.Self<ProbeState, ProbeRpcs>

/** The service tag of every sworm that hosts the test process `Probe`. */
export interface Probes {
  readonly "~sworm/conformance/Probes": true
}

export type ProbeOptions = Omit<Sworm.SwormOptions<readonly [typeof Probe]>, "processes">
export type ProbeSworm = Sworm.ServiceClass<Probes, string, typeof Probe>
export type ProbesClient = SwormClient<typeof Probe>

/**
 * Declares a sworm of `Probe` processes. Unless `options` has a placement, a name such as `x@b` is placed on node b.
 */
export const makeProbeSworm = (id: string, options: ProbeOptions = {}): ProbeSworm =>
  Sworm.Service<Probes>()(`conformance/${id}` as string, {
    durable: false,
    placement: preferredNodesPlacement,
    ...options,
    processes: [Probe]
  })

// ---- recorded events

/**
 * The events in the lifecycle of a probe: "acquired" and "released" for its resource, "serves" when its `run` effect
 * begins, "heard" for a timer's message, and "stopping" and "stopped" before and after its `stop` hook.
 */
export type ProbeEvent = "acquired" | "serves" | "heard" | "stopping" | "stopped" | "released"

export interface LoggedProbeEvent {
  readonly name: string
  readonly node: string
  readonly what: ProbeEvent
  readonly detail: string
}

/** A log of the lifecycle events of a case's processes on all nodes, in the order in which the events happened. */
export class ProbeEventLog {
  readonly lines: Array<LoggedProbeEvent> = []

  record(node: string, name: string, what: ProbeEvent, detail = ""): Effect.Effect<void> {
    return Effect.sync(() => void this.lines.push({ node, name, what, detail }))
  }

  /**
   * Returns the logged events of the process `name`, each as a string such as "acquired@b", where b is the node's id.
   */
  of(name: string): ReadonlyArray<string> {
    return this.lines.filter((line) => line.name === name).map(({ node, what }) => `${what}@${node}`)
  }

  count(what: ProbeEvent, name?: string): number {
    return this.lines.filter((line) => line.what === what && (name === undefined || line.name === name)).length
  }

  details(what: ProbeEvent, name: string): ReadonlyArray<string> {
    return this.lines.filter((line) => line.what === what && line.name === name).map(({ detail }) => detail)
  }

  /** Returns the highest number of instances of a process that have held a resource at the same time. */
  maxOpenInstances(name: string): number {
    let [openCount, maxOpen] = [0, 0]
    for (const line of this.lines) {
      if (line.name !== name) continue
      if (line.what === "acquired") maxOpen = Math.max(maxOpen, ++openCount)
      if (line.what === "released") openCount--
    }
    return maxOpen
  }

  /** Waits until an event has happened to a process at least `times` times. */
  awaitCount(what: ProbeEvent, name: string, times: number): Effect.Effect<void, unknown> {
    return Effect.catch(
      eventually(Effect.sync(() => this.count(what, name) >= times), `"${name}": ${what}, ${times} times`),
      ({ message }) => failure(`${message}; so far: ${this.of(name).join(" ")}`)
    )
  }
}

/** The hooks and options with which a conformance case customizes its `Probe` processes. */
export interface ProbeBehaviour {
  readonly init?: (name: string, node: string) => Effect.Effect<unknown, unknown, Probes>
  readonly run?: (self: ProbeSelf) => Effect.Effect<unknown, unknown>
  readonly stop?: (name: string, node: string) => Effect.Effect<void>
  /** Runs when an instance releases its test resource, which every probe acquires when it starts. */
  readonly release?: (name: string, node: string) => Effect.Effect<void>
  /**
   * If this option is set, a probe acquires its test resource in the `acquire` argument of `toLayer` instead of in
   * `init`. The acquisition fails on the nodes for which `refuses` returns true.
   */
  readonly holds?: { readonly refuses: (node: string) => boolean }
  /** The `Wait` message blocks until this deferred is completed. */
  readonly gate?: Deferred.Deferred<void>
}

const SAMPLE_DATE = new Date(1_000_000)

const handlersOf = (node: string, eventLog: ProbeEventLog, behaviour: ProbeBehaviour) => ({
  Add: ({ by }: { readonly by: number }, { state }: ProbeSelf) =>
    Ref.modify(state, (s) => [s.count + by, { ...s, count: s.count + by }]),
  Get: (_: void, { state }: ProbeSelf) => Effect.map(Ref.get(state), ({ count }) => count),
  Where: (_: void, self: ProbeSelf) => Effect.succeed(self.node),
  Epoch: (_: void, self: ProbeSelf) => Effect.succeed(self.epoch),
  Crash: () => Effect.die(new Error("crash on purpose")),
  StopNormally: (_: void, self: ProbeSelf) => self.stop,
  Wait: () => behaviour.gate === undefined ? Effect.void : Deferred.await(behaviour.gate),
  Hear: ({ what, when }: { readonly what: string; readonly when: Date }, self: ProbeSelf) =>
    Effect.andThen(
      Ref.update(self.state, (s) => ({ ...s, heard: [...s.heard, what] })),
      eventLog.record(
        node,
        self.name,
        "heard",
        when.getTime() === SAMPLE_DATE.getTime() ? what : `${what}, at another date`
      )
    ),
  Heard: (_: void, { state }: ProbeSelf) => Effect.map(Ref.get(state), ({ heard }) => heard),
  After: (
    { id, millis, what }: { readonly id: string; readonly millis: number; readonly what: string },
    self: ProbeSelf
  ) => self.timers.after("Hear", millis, { what, when: SAMPLE_DATE }, { id }),
  Every: (
    { id, millis, what }: { readonly id: string; readonly millis: number; readonly what: string },
    self: ProbeSelf
  ) => self.timers.every("Hear", millis, { what, when: SAMPLE_DATE }, { id }),
  At: ({ atMs, id, what }: { readonly id: string; readonly atMs: number; readonly what: string }, self: ProbeSelf) =>
    self.timers.at("Hear", new Date(atMs), { what, when: SAMPLE_DATE }, { id }),
  Soon: ({ millis, what }: { readonly millis: number; readonly what: string }, self: ProbeSelf) =>
    self.timers.after("Hear", millis, { what, when: SAMPLE_DATE }),
  Cancel: ({ id }: { readonly id: string }, self: ProbeSelf) => self.timers.cancel(id),
  Fill: ({ count }: { readonly count: number }, self: ProbeSelf) =>
    Effect.forEach(
      Array.from({ length: count }, (_, i) => String(i)),
      (id) => self.timers.after("Hear", "1 day", { what: id, when: SAMPLE_DATE }, { id }),
      { discard: true }
    )
})

const makeProbeLayer = (sworm: ProbeSworm, node: string, eventLog: ProbeEventLog, behaviour: ProbeBehaviour) => {
  const acquire = ({ handoff, name }: Process.AcquireContext<unknown, ProbeState>) =>
    Effect.acquireRelease(
      eventLog.record(node, name, "acquired", handoff === undefined ? "" : `handoff ${handoff.count}`),
      () => Effect.andThen(behaviour.release?.(name, node) ?? Effect.void, eventLog.record(node, name, "released"))
    )
  const acquireUnlessRejected = (context: Process.AcquireContext<unknown, ProbeState>) =>
    behaviour.holds?.refuses(node) === true ? Effect.fail(`${node} refuses`) : acquire(context)
  const callbacks = {
    init: (context: Process.InitContext<{ readonly start: number }, ProbeState>) =>
      Effect.gen(function* () {
        if (behaviour.holds === undefined) yield* acquire(context)
        yield* behaviour.init?.(context.name, node) ?? Effect.void
        return { count: context.args.start, heard: [] }
      }),
    handlers: handlersOf(node, eventLog, behaviour),
    run: (self: ProbeSelf) =>
      Effect.andThen(eventLog.record(node, self.name, "serves"), behaviour.run?.(self) ?? Effect.void),
    stop: (reason: Process.StopReason, { name }: ProbeSelf) =>
      Effect.gen(function* () {
        yield* eventLog.record(node, name, "stopping", reason)
        yield* behaviour.stop?.(name, node) ?? Effect.void
        yield* eventLog.record(node, name, "stopped")
      })
  }
  return behaviour.holds === undefined
    ? sworm.toLayer(Probe, callbacks)
    : sworm.toLayer(Probe, acquireUnlessRejected, callbacks)
}

// ---- cases with probes

/**
 * The fixture of a conformance case with `Probe` processes. It hosts sworms on the case's nodes, and logs their events.
 */
export interface ProbeFixture {
  readonly cluster: TestCluster
  readonly eventLog: ProbeEventLog
  /** Hosts a sworm on a node, until the node stops. */
  readonly host: (node: TestNode, sworm: ProbeSworm, behaviour?: ProbeBehaviour) => Effect.Effect<ProbesClient>
  /**
   * Hosts a sworm on all `nodes`, waits until each node knows that the others host it, and returns a client for each
   * node.
   */
  readonly hostAll: <const N extends ReadonlyArray<TestNode>>(
    nodes: N,
    sworm: ProbeSworm,
    behaviour?: ProbeBehaviour
  ) => Effect.Effect<{ readonly [I in keyof N]: ProbesClient }, unknown>
  /** Creates a client of a sworm on a node that doesn't host the sworm. */
  readonly use: (node: TestNode, sworm: ProbeSworm) => Effect.Effect<ProbesClient>
  /** Runs a layer on a node, until the node stops. */
  readonly run: (
    node: TestNode,
    layer: Layer.Layer<never, never, Registry | Supervisor | Node.Node>
  ) => Effect.Effect<void>
}

/** Waits until the node of every client knows of exactly `count` nodes that host the client's sworm. */
export const awaitHostCount = (clients: ReadonlyArray<ProbesClient>, count: number): Effect.Effect<void, unknown> =>
  Effect.forEach(clients, (client) =>
    eventuallyThat(
      client.explain("whatever"),
      ({ candidates }) => candidates.length === count,
      `each knows of ${count} hosts`
    ), { discard: true })

interface StartedNode {
  readonly backend: BackendNode
  readonly scope: Scope.Scope
}

const makeProbeFixture = (startedNodes: ReadonlyMap<string, StartedNode>, cluster: TestCluster): ProbeFixture => {
  const eventLog = new ProbeEventLog()
  const build = <A>(
    node: TestNode,
    layer: Layer.Layer<A, never, BackendServices>
  ): Effect.Effect<Context.Context<A>> => {
    const { backend, scope } = startedNodes.get(node.id)!
    return Layer.buildWithScope(Layer.fresh(Layer.provide(layer, Layer.succeedContext(backend.services))), scope)
  }
  const host: ProbeFixture["host"] = (node, sworm, behaviour = {}) => {
    const layer = Layer.provide(sworm.layer, makeProbeLayer(sworm, node.id, eventLog, behaviour))
    return Effect.map(build(node, layer), Context.get(sworm))
  }
  return {
    cluster,
    eventLog,
    host,
    hostAll: (nodes, sworm, behaviour) =>
      Effect.gen(function* () {
        const clients = yield* Effect.forEach(nodes, (node) => host(node, sworm, behaviour))
        yield* awaitHostCount(clients, nodes.length)
        return clients as never
      }),
    use: (node, sworm) => Effect.map(build(node, sworm.layerClient), Context.get(sworm)),
    run: (node, layer) => Effect.asVoid(build(node, Layer.provide(layer, Layer.orDie(Node.layer({ id: node.id })))))
  }
}

/** Defines a group of conformance cases, each of which receives a `ProbeFixture`. */
export const group = (topic: string): Define<ProbeFixture> => (nodes, name, body, options) => ({
  ...describeCase(topic, name, options),
  // The map of started nodes is created each time the case runs, because one case may run on several harnesses
  // concurrently.
  effect: (harness) =>
    Effect.suspend(() => {
      const startedNodes = new Map<string, StartedNode>()
      const start: Harness["start"] = Effect.fnUntraced(function* (options) {
        const backend = yield* harness.start(options)
        startedNodes.set(options.id, { backend, scope: yield* Effect.scope })
        return backend
      })
      return runCase({ ...harness, start }, nodes, (all, cluster) => body(all, makeProbeFixture(startedNodes, cluster)))
    })
})

// ---- helpers

/** Crashes the process, and asserts that the caller gets `Crashed`. */
export const crash = (client: ProbesClient, name: string): Effect.Effect<void, unknown> =>
  Effect.flatMap(
    Effect.flip(client.client(Probe, name, { timeout: "20 seconds" }).Crash()),
    (error) => error.code === "Crashed" ? Effect.void : failure(`the call that crashes "${name}": ${error.message}`)
  )

/** Returns the sorted names of the registered processes, according to the registry of the client's node. */
export const namesOf = (client: ProbesClient): Effect.Effect<ReadonlyArray<string>> =>
  namesIn(client.running().registered)

/** Returns the id of the node that runs the process `name`, according to the registry of the client's node. */
export const holderOf = (client: ProbesClient, name: string): Effect.Effect<string | undefined> =>
  Effect.map(client.running().whereis(name), (ref) => ref._tag === "Some" ? ref.value.node : undefined)

/** Waits until every client finds the name on `node`, or doesn't find the name if `node` is `undefined`. */
export const awaitFoundOnNode = (
  clients: ReadonlyArray<ProbesClient>,
  name: string,
  node: string | undefined
): Effect.Effect<void, unknown> =>
  Effect.forEach(clients, (client) =>
    eventuallyThat(
      holderOf(client, name),
      (holder) => holder === node,
      `each finds "${name}" on ${node ?? "no node"}`
    ), { discard: true })

/** Retries an idempotent call whose response was lost. */
export const withRetries = <A, E, R>(fixture: ProbeFixture, effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  fixture.cluster.retry(effect)

/** Returns a client of one probe. On an unreliable network, its calls time out early enough to be retried. */
export const probe = (fixture: ProbeFixture, client: ProbesClient, name: string) =>
  client.client(Probe, name, { timeout: fixture.cluster.reliable ? "20 seconds" : "1 second" })

/** Calls the probe process `name`, and returns the field `count` of its state. */
export const countOf = (fixture: ProbeFixture, client: ProbesClient, name: string): Effect.Effect<number, unknown> =>
  withRetries(fixture, probe(fixture, client, name).Get())
