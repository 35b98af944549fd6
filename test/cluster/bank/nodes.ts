/** The three nodes of a bank, one on each runtime. A node that ends is started again, as a service manager does it. */
import { Effect, type Scope } from "effect"
import { fileURLToPath } from "node:url"
import type { Runtime } from "../../../scripts/runtimes.ts"
import { launch, type NeverCame, type TestNode, three, waitUntil } from "../harness.ts"
import { makeNetwork, type Network } from "../proxy.ts"
import type { BankCommands, Setup } from "./commands.ts"
import type { Journal } from "./journal.ts"

export type BankNode = TestNode<BankCommands>

export const IDS: ReadonlyArray<string> = ["a", "b", "c"]

const program = fileURLToPath(new URL("program.ts", import.meta.url))
/** The pause before a node that could not start tries again, as without its database. */
const RETRY = "2 seconds"
/** Longer than a split and an outage of the database together. */
const READY_WITHIN = "180 seconds"

export interface Nodes {
  readonly network: Network
  /** The nodes that take commands, frozen ones too. */
  readonly ready: () => ReadonlyArray<BankNode>
  readonly allReady: Effect.Effect<void, NeverCame>
  /** Kills these nodes at once, and starts them again after `downMs`. */
  readonly kill: (ids: ReadonlyArray<string>, downMs: number) => Effect.Effect<void>
  /** Lets a node leave, and waits until its successor is ready. */
  readonly replace: (id: string) => Effect.Effect<void, NeverCame>
  readonly freeze: (id: string, forMs: number) => Effect.Effect<void>
  /** The nodes that were ready and have ended although nobody has told them to. */
  readonly crashes: ReadonlyArray<string>
}

export const startNodes = Effect.fnUntraced(function* (
  setup: Setup,
  database: string,
  journal: Journal
): Effect.fn.Return<Nodes, NeverCame, Scope.Scope> {
  const network = yield* makeNetwork(IDS)
  const join = IDS.map((id) => network.optionsOf(id).advertise)
  const running = new Map<string, BankNode>()
  /** The nodes that the test has ended, and how long each stays down. */
  const doomed = new WeakMap<BankNode, number>()
  const crashes: Array<string> = []
  let starts = 0

  const runOnce = (id: string, runtime: Runtime): Effect.Effect<void> =>
    Effect.scoped(Effect.gen(function* () {
      const options = { id, cluster: "bank", join, ...network.optionsOf(id) }
      const args = ["--setup", setup, "--database", database, "--log", journal.file, "--start", `${++starts}`]
      const node = yield* Effect.orDie(launch<BankCommands>(runtime, options, { program, args }))
      running.set(id, node)
      journal.note(`${id} starts on ${runtime.name}`)
      const { code, signal } = yield* node.ended
      running.delete(id)
      const end = `${id} ends (${code ?? signal}) ${node.failure()?.error.message ?? ""} ${node.stderr()}`.trim()
      journal.note(end)
      if (!doomed.has(node) && node.address() !== "") crashes.push(end)
      yield* Effect.sleep(doomed.get(node) ?? RETRY)
    }))
  for (const [at, id] of IDS.entries()) yield* Effect.forkScoped(Effect.forever(runOnce(id, three[at]!)))

  const ready = (): ReadonlyArray<BankNode> =>
    [...running.values()].filter((node) => node.address() !== "" && !doomed.has(node))
  const readyOne = (id: string): Effect.Effect<BankNode, NeverCame> =>
    waitUntil(`"${id}" is ready`, () => ready().find((node) => node.id === id), READY_WITHIN)
  const runningOne = (id: string): Effect.Effect<BankNode> =>
    Effect.orDie(waitUntil(`"${id}" runs`, () => running.get(id)))
  const allReady = Effect.forEach(IDS, readyOne, { discard: true })

  yield* allReady
  return {
    network,
    ready,
    allReady,
    crashes,
    kill: (ids, downMs) =>
      Effect.flatMap(Effect.forEach(ids, runningOne), (nodes) => {
        for (const node of nodes) doomed.set(node, downMs)
        const killed = Effect.forEach(nodes, (node) => node.kill, { concurrency: "unbounded" })
        return Effect.andThen(killed, Effect.sleep(downMs))
      }),
    replace: Effect.fnUntraced(function* (id) {
      const node = yield* readyOne(id)
      doomed.set(node, 0)
      yield* node.terminate
      yield* readyOne(id)
    }),
    freeze: (id, forMs) =>
      Effect.flatMap(
        runningOne(id),
        (node) => Effect.ensuring(Effect.andThen(node.freeze, Effect.sleep(forMs)), node.thaw)
      )
  }
})
