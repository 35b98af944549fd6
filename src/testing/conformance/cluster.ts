/** The nodes of one case: started by the harness with the sworms of the cases, and stopped together at the end. */
import { Context, Effect, Exit, Layer, Option, Scope } from "effect"
import { Handoff } from "../../Handoff.ts"
import { type Member, Membership } from "../../Membership.ts"
import { Registry } from "../../Registry.ts"
import { type Child, Supervisor } from "../../Supervisor.ts"
import type { ProcessRef } from "../../SwormError.ts"
import { equal, eventuallyThat, fails, failure, show } from "./check.ts"
import type { BackendNode, Capability, ConformanceCase, Harness } from "./Harness.ts"
import {
  Counter,
  Settled,
  type SettledClient,
  settledLayer,
  Workers,
  type WorkersClient,
  workersLayer
} from "./sworms.ts"

/** A node, as cases use it. */
export interface TestNode {
  readonly id: string
  readonly membership: Membership
  readonly registry: Registry
  readonly supervisor: Supervisor
  readonly handoff: Handoff
  readonly workers: WorkersClient
  readonly settled: SettledClient
  /** A client of one counter. On an unreliable network, idempotent calls are repeated. */
  readonly counter: (name: string) => CounterClient
  /** Closes the node's scope: a graceful leave. */
  readonly stop: Effect.Effect<void>
  /** Kills the node. */
  readonly kill: Effect.Effect<void>
}

export type CounterClient = ReturnType<typeof counterClient>

const counterClient = (workers: WorkersClient, name: string) => workers.client(Counter, name)

export interface StartNode {
  /** Whether the node hosts Workers; otherwise it only uses them. Default `true`. */
  readonly hosts?: boolean
}

export interface TestCluster {
  readonly reliable: boolean
  /** Starts another node that joins the running ones, and waits until it is synced and all nodes see each other. */
  readonly start: (id: string, options?: StartNode) => Effect.Effect<TestNode, unknown>
  /** The running nodes. */
  readonly nodes: () => ReadonlyArray<TestNode>
  /** Repeats an idempotent call without a response in time, if the network is unreliable. */
  readonly repeat: <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
}

interface RunningTestNode {
  readonly node: TestNode
  readonly backend: BackendNode
}

/** Whether the response, or the end of the process, was lost on the network. */
const isUnanswered = (error: unknown): boolean =>
  typeof error === "object" && error !== null && "reason" in error &&
  (error.reason === "Timeout" || error.reason === "OutcomeUnknown")

const makeCluster = (harness: Harness): Effect.Effect<TestCluster, never, Scope.Scope> =>
  Effect.gen(function* () {
    const running = new Map<string, RunningTestNode>()
    const reliable = harness.missing?.reliable === undefined
    const repeat: TestCluster["repeat"] = (effect) =>
      reliable ? effect : Effect.retry(effect, { while: isUnanswered, times: 15 })

    yield* Effect.addFinalizer(() =>
      Effect.forEach([...running.values()], ({ node }) => node.stop, { concurrency: "unbounded", discard: true })
    )

    const startNode = (id: string, { hosts = true }: StartNode): Effect.Effect<RunningTestNode, unknown> =>
      Effect.gen(function* () {
        const backendScope = yield* Scope.make()
        const seeds = [...running.values()].map(({ backend }) => backend)
        const backend = yield* Scope.provide(harness.start({ id, seeds }), backendScope)
        const sworms = yield* Scope.make("parallel")
        const build = <A, R>(layer: Layer.Layer<A, never, R>) =>
          Layer.buildWithScope(Layer.provide(layer, Layer.succeedContext(backend.services)), sworms)
        const workers = Context.get(
          yield* build(Layer.fresh(hosts ? workersLayer : Workers.layerClient) as typeof workersLayer),
          Workers
        )
        const settled = Context.get(
          yield* build(Layer.fresh(hosts ? settledLayer : Settled.layerClient) as typeof settledLayer),
          Settled
        )
        let ended = false
        const close = Effect.andThen(Scope.close(sworms, Exit.void), Scope.close(backendScope, Exit.void))
        const once = (effect: Effect.Effect<void>): Effect.Effect<void> =>
          Effect.suspend(() => {
            if (ended) return Effect.void
            ended = true
            running.delete(id)
            return effect
          })
        const counter = (name: string): CounterClient => {
          if (reliable) return counterClient(workers, name)
          const client = workers.client(Counter, name, { timeout: "1 second" })
          const repeated = Object.entries(client).map(([tag, method]) =>
            [tag, (payload: never) =>
              repeat((method as (payload: never) => Effect.Effect<unknown, unknown>)(payload))] as const
          )
          return Object.fromEntries(repeated) as unknown as CounterClient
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
          stop: once(close),
          // a killed node's fibers end later: they can't reach anybody
          kill: once(
            Effect.andThen(
              backend.kill ?? Effect.die(new Error("this backend can't kill nodes")),
              Effect.asVoid(Effect.forkDetach(close))
            )
          )
        }
        return { node, backend }
      })

    const nodes = (): Array<TestNode> =>
      [...running.values()].map(({ node }) => node)

    const start: TestCluster["start"] = (id, options = {}) =>
      Effect.gen(function* () {
        const started = yield* startNode(id, options)
        running.set(id, started)
        yield* started.node.membership.awaitSynced
        yield* settle(nodes(), started.node)
        return started.node
      })

    return { reliable, start, nodes, repeat }
  })

/** Ids of the members that a node considers usable. */
export const aliveIds = (node: TestNode): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(node.membership.members, (members) => members.filter(isUp).map(({ id }) => id).sort())

const isUp = ({ status, synced }: Member): boolean => status === "alive" && synced

/** Waits until all nodes see each other, and know the new node's earlier writes. */
const settle = (nodes: ReadonlyArray<TestNode>, fresh: TestNode): Effect.Effect<void, unknown> =>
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
    // a node's writes arrive in order: a node with this name also knows which sworms the new node hosts
    yield* Effect.scoped(Effect.gen(function* () {
      const name = `settled-${fresh.id}`
      yield* fresh.registry.adopt("conformance/settle", name)
      for (const node of nodes) {
        yield* eventuallyThat(
          node.registry.whereis("conformance/settle", name),
          Option.isSome,
          `"${node.id}" sees what "${fresh.id}" registered`
        )
      }
    }))
  })

// ---- cases

export interface CaseOptions {
  readonly slow?: boolean
  readonly needs?: ReadonlyArray<Capability>
}

/** The steps of a case, as for `Effect.gen`. */
export type CaseBody<Stage = TestCluster> = (nodes: Nodes, stage: Stage) => Effect.fn.Return<void, unknown, Scope.Scope>

/** Defines a case on nodes named a, b, c … */
export type Define<Stage = TestCluster> = (
  nodes: number,
  name: string,
  body: CaseBody<Stage>,
  options?: CaseOptions
) => ConformanceCase

/** The nodes of a case; the requested number exists. */
export type Nodes = readonly [TestNode, TestNode, TestNode, ...ReadonlyArray<TestNode>]

export const describeCase = (
  group: string,
  name: string,
  { needs = [], slow = false }: CaseOptions = {}
): Omit<ConformanceCase, "effect"> => ({ name, group, slow, needs })

/** Starts the nodes of a case, and runs its steps. */
export const runCase = (harness: Harness, nodes: number, body: CaseBody): Effect.Effect<void, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const cluster = yield* makeCluster(harness)
    const started = yield* Effect.forEach([..."abcdefgh"].slice(0, nodes), (id) => cluster.start(id))
    yield* body(started as unknown as Nodes, cluster)
  })

export const group = (theme: string): Define => (nodes, name, body, options) => ({
  ...describeCase(theme, name, options),
  effect: (harness) => runCase(harness, nodes, body)
})

// ---- helpers of several files

export const whereis = (node: TestNode, name: string): Effect.Effect<ProcessRef | undefined> =>
  Effect.map(node.workers.whereis(name), Option.getOrUndefined)

/** Waits until every node sees this holder. */
export const seenBy = (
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

/** The names of listed processes, in their order. */
export const namesIn = (listing: Effect.Effect<ReadonlyArray<Named>>): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(listing, (all) => all.map(({ name }) => name))

/** The names of Workers that a node knows, sorted. */
export const names = (node: TestNode): Effect.Effect<ReadonlyArray<string>> => namesIn(node.workers.registered)

export const memberNames = (node: TestNode, group: string): Effect.Effect<ReadonlyArray<string>> =>
  namesIn(node.workers.members(group))

export const metadataOf = (node: TestNode, name: string): Effect.Effect<unknown> =>
  Effect.map(node.workers.entry(name), (entry) => Option.getOrUndefined(entry)?.metadata)

/** The processes of Workers on a node. */
export const childrenOf = ({ id, supervisor }: TestNode): Effect.Effect<ReadonlyArray<Child>> =>
  supervisor.which(Workers.key, id)

export const numbered = (count: number, nameOf = (i: number): string => `p${i}`): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, i) => nameOf(i))

/** Fails if the ref is not on this node, which the case needs. */
export const isOn = (ref: ProcessRef, node: TestNode): Effect.Effect<void, unknown> =>
  ref.node === node.id
    ? Effect.void
    : failure(`"${ref.name}" runs on "${ref.node}": placement wants it on "${node.id}"`)

/** Asserts that one of the attempts to get a name has succeeded and all others got its ref, which it returns. */
export const oneWinner = (
  name: string,
  exits: ReadonlyArray<Exit.Exit<ProcessRef, unknown>>
): Effect.Effect<ProcessRef, unknown> =>
  Effect.gen(function* () {
    const won = exits.filter(Exit.isSuccess).map(({ value }) => value)
    yield* equal(won.length, 1, `successful registrations of "${name}" among ${show(exits.slice(0, 4).map(show))}`)
    for (const exit of exits.filter(Exit.isFailure)) {
      yield* fails(exit, { _tag: "NameTaken", ref: won[0] }, `the others that registered "${name}"`)
    }
    return won[0]!
  })
