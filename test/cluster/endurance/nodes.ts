/** The nodes of the endurance run. Three nodes are replaced, and each available runtime has one that is never restarted. */
import { Effect, type Scope } from "effect"
import { fileURLToPath } from "node:url"
import type { Runtime } from "../../../scripts/runtimes.ts"
import { interpreted, INTERPRETED_ENV } from "../../heap/interpreted.ts"
import type { Journal } from "../bank/journal.ts"
import { launch, type NeverCame, type TestNode, three, waitUntil } from "../harness.ts"
import type { ShopCommands } from "./commands.ts"
import { withSmallBuffers } from "./smallBuffers.ts"

export type ShopNode = TestNode<ShopCommands>

const program = fileURLToPath(new URL("program.ts", import.meta.url))
const WITH_INTERPRETED_ENV = ["env", ...Object.entries(INTERPRETED_ENV).map((variable) => variable.join("="))]

export interface Nodes {
  /** The nodes that are never restarted. Their heaps are measured, so they have small buffers and no compilers. */
  readonly steady: ReadonlyArray<ShopNode>
  /** Returns the nodes that take commands and clients. */
  readonly ready: () => ReadonlyArray<ShopNode>
  /** Replaces the three other nodes in turn, each after a graceful shutdown. */
  readonly deploy: Effect.Effect<void, NeverCame>
  /** Kills one of the three other nodes and replaces it. Each kill hits the next runtime. */
  readonly kill: Effect.Effect<void, NeverCame>
  /** Describes each node that has ended by itself, or has failed to shut down gracefully. */
  readonly crashes: ReadonlyArray<string>
}

export const startNodes = Effect.fnUntraced(function* (
  database: string,
  journal: Journal
): Effect.fn.Return<Nodes, NeverCame, Scope.Scope> {
  const scope = yield* Effect.context<Scope.Scope>()
  const measured = { program: yield* withSmallBuffers(program), via: WITH_INTERPRETED_ENV }
  const ready = new Set<ShopNode>()
  const crashes: Array<string> = []
  let [starts, kills] = [0, 0]

  const start = Effect.fnUntraced(function* (runtime: Runtime, isSteady: boolean = false) {
    const id = `${runtime.name}-${isSteady ? "steady" : ++starts}`
    const args = ["--database", database, "--log", journal.file]
    const node = yield* Effect.orDie(
      isSteady
        ? launch<ShopCommands>(interpreted(runtime), { id }, { ...measured, args })
        : launch<ShopCommands>(runtime, { id }, { program, args })
    )
    yield* Effect.forkScoped(Effect.map(node.ended, ({ code, signal }) => {
      const end = `${id} has ended (${code ?? signal}) ${node.stderr()}`.trim()
      journal.note(end)
      if (ready.delete(node) || (code !== 0 && signal !== "SIGKILL")) crashes.push(end)
    }))
    yield* waitUntil(`"${id}" is ready`, () => node.address() !== "")
    journal.note(`${id} is ready on ${runtime.name} ${runtime.version}, as process ${node.pid}`)
    ready.add(node)
    return node
  }, Effect.provideContext(scope))

  const steady = yield* Effect.forEach(new Set(three), (runtime) => start(runtime, true))
  const replaceable = yield* Effect.forEach(three, (runtime) => start(runtime))

  const replace = Effect.fnUntraced(function* (at: number, how: "terminate" | "kill") {
    const node = replaceable[at]!
    ready.delete(node)
    yield* node[how]
    replaceable[at] = yield* start(node.runtime)
  })
  return {
    steady,
    crashes,
    ready: () => [...ready],
    deploy: Effect.forEach(three, (_, at) => replace(at, "terminate"), { discard: true }),
    kill: Effect.suspend(() => replace(kills++ % three.length, "kill"))
  }
})
