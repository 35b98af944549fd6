/** Sets up cases whose nodes host a sworm of journals, with shared stores if the case needs them. */
import { Context, Deferred, Effect, Layer, Option, type Scope } from "effect"
import { eventually, eventuallyEqual, eventuallySucceeds } from "./check.ts"
import { type Define, describeCase, runCase, type TestCluster, type TestNode } from "./cluster.ts"
import { type ConformanceCase, type Harness, skipReason } from "./Harness.ts"
import { Journal, type JournalHooks, type JournalsClient, journalsLayer, type JournalSworm } from "./journals.ts"
import { Diary } from "./probes.ts"
import { SharedStores } from "./sharedStores.ts"

export type JournalClient = ReturnType<typeof journalClient>

const journalClient = (client: JournalsClient, name: string, timeout: number) =>
  client.client(Journal, name, { timeout })

/** A call timeout that is longer than the leases of all harnesses, so that a single call outlasts a failover. */
export const FAILOVER_TIMEOUT_MS = 40_000
/** The timeout of each attempt of a call on an unreliable network. */
const ATTEMPT_MS = 1000

/** A hook that runs inside a handler after the handler has appended a line. The argument is the id of the node. */
type Interception = (node: string) => Effect.Effect<void>

/** The state that all nodes share during one run of a case. */
class SharedCaseState {
  readonly diary: Diary = new Diary()
  readonly clients: Map<string, JournalsClient> = new Map()
  /** The hook for each line. */
  readonly interceptions: Map<string, Interception> = new Map()
  readonly stores: SharedStores = new SharedStores()

  /** Extends a harness, so that each of its nodes hosts the sworm from its start. */
  hosting(harness: Harness, sworm: JournalSworm, needsStores: boolean): Harness {
    const start: Harness["start"] = (options) =>
      Effect.gen({ self: this }, function* () {
        let isKilled = false
        const stores = this.stores.layer(() => isKilled)
        const backend = yield* harness.start(needsStores ? { ...options, stores } : options)
        const layer = journalsLayer(sworm, this.#hooks(backend.id, () => isKilled))
        const context = yield* Layer.build(Layer.provide(Layer.fresh(layer), Layer.succeedContext(backend.services)))
        this.clients.set(backend.id, Context.get(context, sworm))
        const kill = backend.kill && Effect.andThen(Effect.sync(() => isKilled = true), backend.kill)
        return { id: backend.id, services: backend.services, kill }
      })
    return { ...harness, start }
  }

  #hooks(node: string, isKilled: () => boolean): JournalHooks {
    const whileAlive = (effect: () => Effect.Effect<void>): Effect.Effect<void> =>
      Effect.suspend(() => isKilled() ? Effect.void : effect())
    return {
      onOpen: (name) => whileAlive(() => this.diary.note(node, name, "acquired")),
      onClose: (name) => whileAlive(() => this.diary.note(node, name, "released")),
      onAppend: (line) => whileAlive(() => this.interceptions.get(line)?.(node) ?? Effect.void)
    }
  }
}

/** Controls handlers that are blocked after they have appended a line, and before their turn commits. */
export interface Hold {
  /** Waits until a handler is held. */
  readonly reached: Effect.Effect<void, unknown>
  readonly release: Effect.Effect<void>
}

export class JournalStage {
  readonly cluster: TestCluster
  /** Records when instances of the journals start and end. */
  readonly diary: Diary
  /** Whether idle durable names leave memory. */
  readonly sleepingNames: boolean
  readonly #sworm: JournalSworm
  readonly #shared: SharedCaseState

  constructor(harness: Harness, sworm: JournalSworm, shared: SharedCaseState, cluster: TestCluster) {
    this.cluster = cluster
    this.diary = shared.diary
    this.sleepingNames = harness.sleepingNames === true
    this.#sworm = sworm
    this.#shared = shared
  }

  /** Returns the node's client of the sworm. */
  on(node: TestNode): JournalsClient {
    return this.#shared.clients.get(node.id)!
  }

  /** Registers a journal whose title is its name. */
  register(node: TestNode, name: string): Effect.Effect<void, unknown> {
    return Effect.asVoid(this.on(node).register(name, Journal, { title: name }))
  }

  /** Makes an idempotent call to a journal, with retries if the network is unreliable. */
  call<A, E>(node: TestNode, name: string, call: (journal: JournalClient) => Effect.Effect<A, E>): Effect.Effect<A, E> {
    const { reliable, retry } = this.cluster
    return retry(
      Effect.suspend(() => call(journalClient(this.on(node), name, reliable ? FAILOVER_TIMEOUT_MS : ATTEMPT_MS)))
    )
  }

  write(node: TestNode, name: string, line: string): Effect.Effect<number, unknown> {
    return this.call(node, name, (journal) => journal.Write({ line }))
  }

  read(node: TestNode, name: string): Effect.Effect<ReadonlyArray<string>, unknown> {
    return this.call(node, name, (journal) => journal.Read())
  }

  /** Waits until the journal has exactly these lines. */
  awaitLines(node: TestNode, name: string, lines: ReadonlyArray<string>): Effect.Effect<void, unknown> {
    return eventuallyEqual(this.read(node, name), lines, `the lines of "${name}"`)
  }

  move(name: string, to: TestNode): Effect.Effect<void, unknown> {
    const move = to.handoff.move(this.#sworm.key, name, to.id)
    return this.cluster.reliable ? Effect.asVoid(move) : eventuallySucceeds(move, `"${name}" moves`)
  }

  /** Runs an effect in each handler that has appended this line. */
  intercept(line: string, interception: Interception): void {
    this.#shared.interceptions.set(line, interception)
  }

  /** Blocks the handlers that append this line on these nodes, until the hold is released or the case ends. */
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

  /**
   * Waits until the process is passive. If the backend lets processes sleep, also waits until it has left all nodes'
   * memory.
   */
  awaitIdle(name: string): Effect.Effect<void, unknown> {
    const { cluster, diary } = this
    const isClosed = Effect.sync(() => diary.count("acquired", name) === diary.count("released", name))
    const isAsleep = Effect.suspend(() =>
      Effect.map(
        Effect.forEach(cluster.nodes(), (node) => this.on(node).whereis(name)),
        (refs) => refs.every(Option.isNone)
      )
    )
    return Effect.andThen(
      eventually(isClosed, `"${name}" becomes passive`),
      this.sleepingNames ? eventually(isAsleep, `"${name}" leaves memory`) : Effect.void
    )
  }

  /** Makes every later `list` request to the name store fail. */
  readonly failLists: Effect.Effect<void> = Effect.sync(() => void (this.#shared.stores.failsLists = true))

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

/** Like `group` in `cluster.ts`, but each node also hosts a sworm of journals. */
export const groupWithJournals = (
  topic: string,
  sworm: JournalSworm,
  { needsStores = false }: Pick<ConformanceCase, "needsStores"> = {}
): Define<JournalStage> =>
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
        const shared = new SharedCaseState()
        const hosting = shared.hosting(harness, sworm, needsStores)
        return runCase(hosting, nodes, (all, cluster) => body(all, new JournalStage(harness, sworm, shared, cluster)))
      })
  }
  return testCase
}
