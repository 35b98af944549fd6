/**
 * Manages the cluster of one conformance case: starts its nodes through the harness, hosts the test sworms `Workers`
 * and `Settled` on them, and stops all nodes when the case has finished.
 */
import { Context, Effect, Exit, Layer, Option, Scope } from "effect"
import { Handoff } from "../../Handoff.ts"
import { type Member, Membership } from "../../Membership.ts"
import { isUnanswered } from "../../protocol/rules/mayHaveRun.ts"
import { Registry } from "../../Registry.ts"
import { type Child, Supervisor } from "../../Supervisor.ts"
import { CallError, type ProcessRef } from "../../SwormError.ts"
import { equal, eventuallyThat, fails, failure, show } from "./assertions.ts"
import type { BackendNode, Capability, ConformanceCase, Harness } from "./Harness.ts"
import {
  Counter,
  Settled,
  type SettledClient,
  settledLayer,
  type Volatile,
  Workers,
  type WorkersClient,
  workersLayer
} from "./sworms.ts"

/** A running node of the tested backend, with the services and the clients that conformance cases use. */
export interface TestNode {
  readonly id: string
  readonly membership: Membership
  readonly registry: Registry
  readonly supervisor: Supervisor
  readonly handoff: Handoff
  /** The node's client of `Workers`, the sworm that most cases use. */
  readonly workers: WorkersClient
  /** The node's client of `Settled`, a second sworm whose processes are not rebalanced. */
  readonly settled: SettledClient
  /** Returns a client of one counter. On an unreliable network, the client retries calls that get no response. */
  readonly counter: (name: string, type?: CounterType) => CounterClient
  /** Closes the node's scope, so that the node leaves the cluster gracefully. */
  readonly stop: Effect.Effect<void>
  /** Kills the node. */
  readonly kill: Effect.Effect<void>
}

export type CounterType = typeof Counter | typeof Volatile
export type CounterClient = ReturnType<typeof counterClient>

const counterClient = (workers: WorkersClient, name: string, type: CounterType) =>
  workers.client(type as typeof Counter, name)

/** The options with which a case starts a further node. */
export interface NodeSettings {
  /** Whether the node hosts `Workers`. Otherwise the node is only a client of that sworm. Default `true`. */
  readonly hosts?: boolean
}

/** The cluster on which one conformance case runs. */
export interface TestCluster {
  /** Whether the network delivers every message between two live nodes. */
  readonly reliable: boolean
  /** Starts another node that joins the running ones, and waits until it is synced and all nodes see each other. */
  readonly start: (id: string, options?: NodeSettings) => Effect.Effect<TestNode, unknown>
  /** The running nodes. */
  readonly nodes: () => ReadonlyArray<TestNode>
  /** Retries an idempotent call that gets no response in time, if the network is unreliable. */
  readonly retry: <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
}

interface RunningTestNode {
  readonly node: TestNode
  readonly backend: BackendNode
}

/** Whether a call has failed without a response, which the network may have lost. */
const gotNoResponse = (error: unknown): boolean => error instanceof CallError && isUnanswered(error.code)

const makeCluster = (harness: Harness): Effect.Effect<TestCluster, never, Scope.Scope> =>
  Effect.gen(function* () {
    const runningNodes = new Map<string, RunningTestNode>()
    const reliable = harness.missing?.reliable === undefined
    const retry: TestCluster["retry"] = (effect) =>
      reliable ? effect : Effect.retry(effect, { while: gotNoResponse, times: 15 })

    yield* Effect.addFinalizer(() =>
      Effect.forEach([...runningNodes.values()], ({ node }) => node.stop, { concurrency: "unbounded", discard: true })
    )

    const startNode = (id: string, { hosts = true }: NodeSettings): Effect.Effect<RunningTestNode, unknown> =>
      Effect.gen(function* () {
        const backendScope = yield* Scope.make()
        const seeds = [...runningNodes.values()].map(({ backend }) => backend)
        const backend = yield* Scope.provide(harness.start({ id, seeds }), backendScope)
        const swormsScope = yield* Scope.make("parallel")
        const buildLayer = <A, R>(layer: Layer.Layer<A, never, R>) =>
          Layer.buildWithScope(Layer.provide(layer, Layer.succeedContext(backend.services)), swormsScope)
        const workers = Context.get(
          yield* buildLayer(Layer.fresh(hosts ? workersLayer : Workers.layerClient) as typeof workersLayer),
          Workers
        )
        const settled = Context.get(
          yield* buildLayer(Layer.fresh(hosts ? settledLayer : Settled.layerClient) as typeof settledLayer),
          Settled
        )
        let isShutDown = false
        const close = Effect.andThen(Scope.close(swormsScope, Exit.void), Scope.close(backendScope, Exit.void))
        const shutDownOnce = (effect: Effect.Effect<void>): Effect.Effect<void> =>
          Effect.suspend(() => {
            if (isShutDown) return Effect.void
            isShutDown = true
            runningNodes.delete(id)
            return effect
          })
        const counter = (name: string, type: CounterType = Counter): CounterClient => {
          if (reliable) return counterClient(workers, name, type)
          const client = workers.client(type as typeof Counter, name, { timeout: "1 second" })
          const retryingMethods = Object.entries(client).map(([tag, method]) =>
            [tag, (payload: never) =>
              retry((method as (payload: never) => Effect.Effect<unknown, unknown>)(payload))] as const
          )
          return Object.fromEntries(retryingMethods) as unknown as CounterClient
        }
        const node: TestNode = {
          id: backend.id,
          membership: Context.get(backend.services, Membership),
          registry: Context.get(backend.services, Registry),
          supervisor: Context.get(backend.services, Supervisor),
          handoff: Context.get(backend.services, Handoff),
          workers,
          settled,
          counter,
          stop: shutDownOnce(close),
          // `kill` closes the node's scopes in the background. There is no need to wait for them, because a killed node
          // can't reach other nodes.
          kill: shutDownOnce(
            Effect.andThen(
              backend.kill ?? Effect.die(new Error("this backend can't kill nodes")),
              Effect.asVoid(Effect.forkDetach(close))
            )
          )
        }
        return { node, backend }
      })

    const nodes = (): Array<TestNode> =>
      [...runningNodes.values()].map(({ node }) => node)

    const start: TestCluster["start"] = (id, options = {}) =>
      Effect.gen(function* () {
        const started = yield* startNode(id, options)
        runningNodes.set(id, started)
        yield* started.node.membership.awaitSynced
        yield* awaitJoined(nodes(), started.node)
        return started.node
      })

    return { reliable, start, nodes, retry }
  })

/** Returns the ids of the members that a node sees as alive and synced. */
export const aliveIds = (node: TestNode): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(node.membership.members, (members) => members.filter(isUp).map(({ id }) => id).sort())

const isUp = ({ status, synced }: Member): boolean => status === "alive" && synced

/** Waits until all nodes see each other, and have received everything that `newNode` has written to the registry. */
const awaitJoined = (nodes: ReadonlyArray<TestNode>, newNode: TestNode): Effect.Effect<void, unknown> =>
  Effect.gen(function* () {
    const ids = nodes.map(({ id }) => id).sort()
    for (const node of nodes) {
      yield* eventuallyThat(
        aliveIds(node),
        (alive) => ids.every((id) => alive.includes(id)),
        `"${node.id}" sees ${ids.join(", ")} alive and synced`
      )
    }
    if (nodes.length === 1) return
    // The added node registers a marker name, and all nodes wait for it. A node's registry writes are replicated in
    // order, so a node that sees the marker also knows which sworms the added node hosts.
    yield* Effect.scoped(Effect.gen(function* () {
      const name = `settled-${newNode.id}`
      yield* newNode.registry.adopt("conformance/settle", name)
      for (const node of nodes) {
        yield* eventuallyThat(
          node.registry.running!("conformance/settle").whereis(name),
          Option.isSome,
          `"${node.id}" sees what "${newNode.id}" registered`
        )
      }
    }))
  })

// ---- cases

export interface CaseOptions {
  readonly slow?: boolean
  readonly needs?: ReadonlyArray<Capability>
}

/** The body of a conformance case: a generator function that yields effects, like the argument of `Effect.gen`. */
export type CaseBody<Fixture = TestCluster> = (
  nodes: Nodes,
  fixture: Fixture
) => Effect.fn.Return<void, unknown, Scope.Scope>

/** Defines a case that runs on the given number of nodes, which are named a, b, c and so on. */
export type Define<Fixture = TestCluster> = (
  nodes: number,
  name: string,
  body: CaseBody<Fixture>,
  options?: CaseOptions
) => ConformanceCase

/**
 * The nodes of a conformance case. The type promises three nodes so that cases can destructure the list, but the list
 * has only as many nodes as the case has requested.
 */
export type Nodes = readonly [TestNode, TestNode, TestNode, ...ReadonlyArray<TestNode>]

export const describeCase = (
  group: string,
  name: string,
  { needs = [], slow = false }: CaseOptions = {}
): Omit<ConformanceCase, "effect"> => ({ name, group, slow, needs })

/** Starts the given number of nodes, and runs the body of a conformance case on them. */
export const runCase = (harness: Harness, nodes: number, body: CaseBody): Effect.Effect<void, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const cluster = yield* makeCluster(harness)
    const started = yield* Effect.forEach([..."abcdefgh"].slice(0, nodes), (id) => cluster.start(id))
    yield* body(started as unknown as Nodes, cluster)
  })

/** Returns a function that defines conformance cases, all of which belong to the group `topic`. */
export const group = (topic: string): Define => (nodes, name, body, options) => ({
  ...describeCase(topic, name, options),
  effect: (harness) => runCase(harness, nodes, body)
})

// ---- helpers that several files of cases use

export const whereis = (node: TestNode, name: string): Effect.Effect<ProcessRef | undefined> =>
  Effect.map(node.workers.running().whereis(name), Option.getOrUndefined)

/** Waits until every node resolves `name` to the node and epoch of `ref`, or to nothing if `ref` is `undefined`. */
export const awaitResolvedOnAllNodes = (
  nodes: ReadonlyArray<TestNode>,
  name: string,
  ref: ProcessRef | undefined
): Effect.Effect<void, unknown> =>
  Effect.forEach(nodes, (node) =>
    eventuallyThat(
      whereis(node, name),
      (found) => found?.node === ref?.node && found?.epoch === ref?.epoch,
      `"${node.id}" finds ${ref === undefined ? "nobody" : `"${ref.node}" at epoch ${ref.epoch}`} under "${name}"`
    ), { discard: true })

type Named = Pick<ProcessRef, "name">

/** Runs an effect that lists processes, and returns the names of the processes in the same order. */
export const namesIn = (listing: Effect.Effect<ReadonlyArray<Named>>): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(listing, (all) => all.map(({ name }) => name))

/** Returns the sorted names of the `Workers` processes that a node knows. */
export const names = (node: TestNode): Effect.Effect<ReadonlyArray<string>> =>
  namesIn(node.workers.running().registered)

export const memberNames = (node: TestNode, group: string): Effect.Effect<ReadonlyArray<string>> =>
  namesIn(node.workers.running().members(group))

export const metadataOf = (node: TestNode, name: string): Effect.Effect<unknown> =>
  Effect.map(node.workers.running().entry(name), (entry) => Option.getOrUndefined(entry)?.metadata)

/** Returns the `Workers` processes that run on a node. */
export const childrenOf = ({ id, supervisor }: TestNode): Effect.Effect<ReadonlyArray<Child>> =>
  supervisor.which(Workers.key, id)

export const numbered = (count: number, nameOf = (i: number): string => `p${i}`): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, i) => nameOf(i))

/** Asserts that a process runs on the given node, as a precondition of a case. */
export const assertRunsOnNode = (ref: ProcessRef, node: TestNode): Effect.Effect<void, unknown> =>
  ref.node === node.id
    ? Effect.void
    : failure(`"${ref.name}" runs on "${ref.node}": placement wants it on "${node.id}"`)

/**
 * Asserts that exactly one attempt to register a name has succeeded, and that all other attempts have failed with
 * `NameTaken` and the winner's ref. Returns that ref.
 */
export const assertOneWinner = (
  name: string,
  exits: ReadonlyArray<Exit.Exit<ProcessRef, unknown>>
): Effect.Effect<ProcessRef, unknown> =>
  Effect.gen(function* () {
    const winners = exits.filter(Exit.isSuccess).map(({ value }) => value)
    yield* equal(winners.length, 1, `successful registrations of "${name}" among ${show(exits.slice(0, 4).map(show))}`)
    for (const exit of exits.filter(Exit.isFailure)) {
      yield* fails(exit, { _tag: "NameTaken", ref: winners[0] }, `the others that registered "${name}"`)
    }
    return winners[0]!
  })
