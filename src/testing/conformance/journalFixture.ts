/**
 * Sets up conformance cases whose nodes host `Journal` processes (see `journals.ts`). If a case needs a store, all its
 * nodes share one in memory.
 */
import { Context, Deferred, Effect, Layer, Option, type Scope } from "effect"
import { eventually, eventuallyEqual, eventuallySucceeds } from "./assertions.ts"
import { type Define, describeCase, runCase, type TestCluster, type TestNode } from "./cluster.ts"
import { type ConformanceCase, type Harness, skipReason } from "./Harness.ts"
import { Journal, type JournalHooks, type JournalsClient, journalsLayer, type JournalSworm } from "./journals.ts"
import { ProbeEventLog } from "./probeFixture.ts"
import { SharedStores } from "./sharedStores.ts"

export type JournalClient = ReturnType<typeof journalClient>

const journalClient = (client: JournalsClient, name: string, timeout: number) =>
  client.client(Journal, name, { timeout })

/** A call timeout that is longer than the leases of all harnesses, so that a single call outlasts a failover. */
export const FAILOVER_TIMEOUT_MS = 40_000
/** The timeout of each attempt of a call on an unreliable network. */
const ATTEMPT_TIMEOUT_MS = 1000

/**
 * A hook that runs inside a handler of a `Journal` process, after the handler has appended a line to the state. The
 * argument is the id of the process's node.
 */
type Interception = (node: string) => Effect.Effect<void>

/** The state that all nodes share during one run of a case. */
class SharedCaseState {
  readonly eventLog: ProbeEventLog = new ProbeEventLog()
  readonly clients: Map<string, JournalsClient> = new Map()
  /** The hooks that run after a journal has appended a line, keyed by the text of the line. */
  readonly interceptions: Map<string, Interception> = new Map()
  readonly stores: SharedStores = new SharedStores()

  /** Wraps a harness, so that every node that the harness starts also hosts `sworm`. */
  hosting(harness: Harness, sworm: JournalSworm, needsStores: boolean): Harness {
    const start: Harness["start"] = (options) =>
      Effect.gen({ self: this }, function* () {
        let isKilled = false
        const stores = this.stores.layer(() => isKilled)
        const backend = yield* harness.start(needsStores ? { ...options, stores } : options)
        const layer = journalsLayer(sworm, this.#makeHooks(backend.id, () => isKilled))
        const context = yield* Layer.build(Layer.provide(Layer.fresh(layer), Layer.succeedContext(backend.services)))
        this.clients.set(backend.id, Context.get(context, sworm))
        const kill = backend.kill && Effect.andThen(Effect.sync(() => isKilled = true), backend.kill)
        return { id: backend.id, services: backend.services, kill }
      })
    return { ...harness, start }
  }

  #makeHooks(node: string, isKilled: () => boolean): JournalHooks {
    const whileAlive = (effect: () => Effect.Effect<void>): Effect.Effect<void> =>
      Effect.suspend(() => isKilled() ? Effect.void : effect())
    return {
      onOpen: (name) => whileAlive(() => this.eventLog.record(node, name, "acquired")),
      onClose: (name) => whileAlive(() => this.eventLog.record(node, name, "released")),
      onAppend: (line) => whileAlive(() => this.interceptions.get(line)?.(node) ?? Effect.void)
    }
  }
}

/**
 * Controls a barrier that blocks a journal's handler after the handler has appended a line, and before its turn
 * commits.
 */
export interface Hold {
  /** Waits until a handler has arrived at the barrier. */
  readonly reached: Effect.Effect<void, unknown>
  readonly release: Effect.Effect<void>
}

/**
 * The fixture of a conformance case with `Journal` processes. It registers, calls and moves the processes, intercepts
 * their handlers, and restarts the cluster.
 */
export class JournalFixture {
  readonly cluster: TestCluster
  /** The log of when the instances of `Journal` processes have started and stopped. */
  readonly eventLog: ProbeEventLog
  readonly #sworm: JournalSworm
  readonly #caseState: SharedCaseState

  constructor(sworm: JournalSworm, caseState: SharedCaseState, cluster: TestCluster) {
    this.cluster = cluster
    this.eventLog = caseState.eventLog
    this.#sworm = sworm
    this.#caseState = caseState
  }

  /** Returns a node's client of the sworm of `Journal` processes. */
  on(node: TestNode): JournalsClient {
    return this.#caseState.clients.get(node.id)!
  }

  /** Registers a `Journal` process, and passes its name as the arg `title`. */
  register(node: TestNode, name: string): Effect.Effect<void, unknown> {
    return Effect.asVoid(this.on(node).register(name, Journal, { title: name }))
  }

  /** Makes an idempotent call to a journal, with retries if the network is unreliable. */
  call<A, E>(node: TestNode, name: string, call: (journal: JournalClient) => Effect.Effect<A, E>): Effect.Effect<A, E> {
    const { reliable, retry } = this.cluster
    return retry(
      Effect.suspend(() =>
        call(journalClient(this.on(node), name, reliable ? FAILOVER_TIMEOUT_MS : ATTEMPT_TIMEOUT_MS))
      )
    )
  }

  write(node: TestNode, name: string, line: string): Effect.Effect<number, unknown> {
    return this.call(node, name, (journal) => journal.Write({ line }))
  }

  read(node: TestNode, name: string): Effect.Effect<ReadonlyArray<string>, unknown> {
    return this.call(node, name, (journal) => journal.Read())
  }

  /** Waits until the state of the `Journal` process `name` consists of exactly `lines`. */
  awaitLines(node: TestNode, name: string, lines: ReadonlyArray<string>): Effect.Effect<void, unknown> {
    return eventuallyEqual(this.read(node, name), lines, `the lines of "${name}"`)
  }

  move(name: string, to: TestNode): Effect.Effect<void, unknown> {
    const move = to.handoff.move(this.#sworm.key, name, to.id)
    return this.cluster.reliable ? Effect.asVoid(move) : eventuallySucceeds(move, `"${name}" moves`)
  }

  /** Sets a hook that runs inside every handler that appends `line` to a journal, right after the append. */
  intercept(line: string, interception: Interception): void {
    this.#caseState.interceptions.set(line, interception)
  }

  /**
   * Blocks every handler that appends `line` to a journal on one of `nodes`, so that its turn can't commit. The
   * handlers continue when the returned `Hold` is released, or when the case has finished.
   */
  hold(line: string, nodes: ReadonlyArray<TestNode>): Effect.Effect<Hold, never, Scope.Scope> {
    return Effect.suspend(() => {
      const gate = Deferred.makeUnsafe<void>()
      let isReached = false
      this.intercept(line, (node) => {
        if (!nodes.some(({ id }) => id === node)) return Effect.void
        isReached = true
        return Deferred.await(gate)
      })
      const release = Effect.asVoid(Deferred.succeed(gate, undefined))
      const reached = eventually(Effect.sync(() => isReached), `a handler appends "${line}"`)
      return Effect.as(Effect.addFinalizer(() => release), { reached, release })
    })
  }

  /** Waits until the process `name` is passive, and then until no node has it in memory. */
  awaitIdle(name: string): Effect.Effect<void, unknown> {
    const { cluster, eventLog } = this
    const isClosed = Effect.sync(() => eventLog.count("acquired", name) === eventLog.count("released", name))
    const isAsleep = Effect.suspend(() =>
      Effect.map(
        Effect.forEach(cluster.nodes(), (node) => this.on(node).running().whereis(name)),
        (refs) => refs.every(Option.isNone)
      )
    )
    return Effect.andThen(
      eventually(isClosed, `"${name}" becomes passive`),
      eventually(isAsleep, `"${name}" leaves memory`)
    )
  }

  /** Makes every later `list` request to the store fail. */
  readonly failNameListing: Effect.Effect<void> = Effect.sync(() =>
    void (this.#caseState.stores.isListingFailing = true)
  )

  /** Stops or kills all nodes concurrently, and then starts the new nodes x and y. */
  restart(how: "kill" | "stop"): Effect.Effect<readonly [TestNode, TestNode], unknown> {
    return Effect.gen({ self: this }, function* () {
      yield* Effect.forEach(this.cluster.nodes(), (node) => how === "kill" ? node.kill : node.stop, {
        concurrency: "unbounded",
        discard: true
      })
      return [yield* this.cluster.start("x"), yield* this.cluster.start("y")] as const
    })
  }
}

/** Defines a group of conformance cases in which each node also hosts a sworm of journals. */
export const groupWithJournals = (
  topic: string,
  sworm: JournalSworm,
  { needsStores = false }: Pick<ConformanceCase, "needsStores"> = {}
): Define<JournalFixture> =>
(nodes, name, body, options) => {
  const testCase: ConformanceCase = {
    ...describeCase(topic, name, options),
    needsStores,
    effect: (harness) =>
      Effect.suspend(() => {
        if (needsStores && harness.takesStores !== true) {
          return Effect.die(
            new Error(`Skip the case "${name}", as Conformance.skipReason says: ${skipReason(testCase)}`)
          )
        }
        const caseState = new SharedCaseState()
        const hostingHarness = caseState.hosting(harness, sworm, needsStores)
        return runCase(
          hostingHarness,
          nodes,
          (all, cluster) => body(all, new JournalFixture(sworm, caseState, cluster))
        )
      })
  }
  return testCase
}
