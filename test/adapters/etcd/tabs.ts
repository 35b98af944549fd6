/** Nodes of counters in this program, on real sockets and a real etcd. */
import { assert } from "@effect/vitest"
import { Context, Effect, Layer, Stream } from "effect"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { freeAddress } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { counter, counting } from "../../support/counter.ts"
import { loggingTo } from "../setup/support.ts"

export const LEASE_MS = 3000

export const Tab = Process.make("Tab", { ...counter, snapshot: "eachCall" })

/** A counter without snapshots, whose state exists only on its node. */
export const Note = Process.make("Note", counter)

export const namesOf = (prefix: string, count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, index) => `${prefix}-${index}`)

/** Starts nodes, and records the instances on all of them. The sworm is durable if there is a database. */
export class TabsCluster {
  readonly starts: Array<{ readonly name: string; readonly epoch: number; readonly atMs: number }> = []
  /** The names that had two instances at the same time. */
  readonly doubledNames: Array<string> = []
  readonly #runningNames = new Set<string>()
  readonly #options: Setup.ClusterOptions
  readonly #database: string | undefined

  constructor(options: Setup.ClusterOptions, database?: string) {
    this.#options = options
    this.#database = database
  }

  /** Starts a node, and waits until it has joined. */
  readonly start = Effect.fnUntraced({ self: this }, function* (
    this: TabsCluster,
    id: string,
    ownOptions: Setup.ClusterOptions = {}
  ) {
    const database = this.#database
    // Without moves, which prepare an instance beside the running one, any second instance is a mistake.
    class Tabs extends Sworm.Service<Tabs>()("Tabs", {
      processes: [Tab, Note],
      durable: database !== undefined,
      redistribution: "passive"
    }) {}
    const handlers = Tabs.toLayer(Tab, { ...counting, init: ({ epoch, name }) => Effect.as(this.#run(name, epoch), 0) })
    const options = { id, listen: yield* freeAddress, leaseTtl: LEASE_MS, ...this.#options, ...ownOptions }
    const setup = database === undefined ? Setup.layerWithoutDatabase(options) : Setup.layer({ ...options, database })
    const lines: Array<string> = []
    const services = yield* Layer.build(
      Tabs.layer.pipe(
        Layer.provide([handlers, Tabs.toLayer(Note, counting)]),
        Layer.provideMerge(setup),
        Layer.provide(loggingTo(lines)),
        Layer.fresh
      )
    )
    const [tabs, membership] = [Context.get(services, Tabs), Context.get(services, Membership.Membership)]
    const lostStates: Array<string> = []
    yield* Effect.forkScoped(
      Stream.runForEach(
        tabs.events,
        (event) => Effect.sync(() => event._tag === "StateLost" && lostStates.push(event.ref.name))
      ),
      { startImmediately: true }
    )
    const aliveIds = Effect.map(
      membership.members,
      (members) => members.filter(({ status, synced }) => status === "alive" && synced).map(({ id }) => id).sort()
    )
    yield* waitUntil(`"${id}" has joined`, Effect.map(aliveIds, (ids) => ids.includes(id)), "30 seconds")
    const call = (message: "Add" | "Get", name: string) => tabs.ensure(Tab, name, {})[message]()
    return {
      tabs,
      lines,
      lostStates,
      call,
      callAll: (message: "Add" | "Get", names: ReadonlyArray<string>) =>
        Effect.forEach(names, (name) => call(message, name), { concurrency: "unbounded" }),
      /** Reads the counters, and repeats each call that fails. */
      readEventually: (names: ReadonlyArray<string>) =>
        Effect.forEach(
          names,
          (name) =>
            waitUntil(
              `"${name}" responds to "${id}"`,
              Effect.orElseSucceed(call("Get", name), () => undefined),
              "30 seconds"
            ),
          { concurrency: "unbounded" }
        ),
      untilMembers: (...ids: ReadonlyArray<string>) =>
        waitUntil(`"${id}" sees ${ids}`, Effect.map(aliveIds, (alive) => alive.join() === ids.join()), "30 seconds"),
      untilLogged: (pattern: RegExp) =>
        waitUntil(`"${id}" logs ${pattern}`, () => lines.find((line) => pattern.test(line)), "30 seconds"),
      assertNotLogged: (pattern: RegExp): void => assert.deepStrictEqual(lines.filter((line) => pattern.test(line)), [])
    }
  })

  #run(name: string, epoch: number) {
    const begin = Effect.sync(() => {
      if (this.#runningNames.has(name)) this.doubledNames.push(name)
      this.#runningNames.add(name)
      this.starts.push({ name, epoch, atMs: performance.now() })
    })
    return Effect.acquireRelease(begin, () => Effect.sync(() => this.#runningNames.delete(name)))
  }
}
