// Nightly only.
// Orders on real processes: a kill after each write; and a cluster of the three runtimes with a split, a locked store and kills.
import { assert, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import type { Runtime } from "../../../scripts/runtimes.ts"
import { asOneFile, three } from "../../cluster/harness.ts"
import { isolate, makeNetwork } from "../../cluster/proxy.ts"
import { lockSqlite } from "../../cluster/sqliteLock.ts"
import { timeout_ms, waitUntil } from "../../cluster/wait.ts"
import { temporary } from "../sql/suite.ts"
import { type BegunStep, fates, judge } from "./orders.ts"

const program = fileURLToPath(new URL("program.ts", import.meta.url))

interface OrderNode {
  /** The ends that it has printed, by order. */
  readonly ends: ReadonlyMap<string, string>
  readonly isOver: () => boolean
  readonly log: () => string
  readonly kill: Effect.Effect<void>
}

const start = (
  runtime: Runtime,
  folder: string,
  ...args: ReadonlyArray<string>
): Effect.Effect<OrderNode, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const child = spawn(runtime.command, runtime.argsFor(asOneFile(program), ["--folder", folder, ...args]))
      const ends = new Map<string, string>()
      let [log, isOver] = ["", false]
      createInterface({ input: child.stdout }).on("line", (line) => ends.set(...JSON.parse(line) as [string, string]))
      child.stderr.on("data", (data) => log += String(data))
      child.once("close", () => isOver = true)
      const kill = Effect.andThen(
        Effect.sync(() => child.kill("SIGKILL")),
        Effect.orDie(waitUntil("it is killed", () => isOver))
      )
      return { ends, isOver: () => isOver, log: () => log, kill: Effect.asVoid(kill) }
    }),
    ({ kill }) => kill
  )

const historyIn = (folder: string): ReadonlyArray<BegunStep> => {
  const file = join(folder, "history.jsonl")
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : []
  return lines.map((line) => JSON.parse(line) as BegunStep)
}

/** Runs an order that is killed after this write, and again; `false` if it ends before. */
const killAfter = Effect.fnUntraced(function* (write: number) {
  const [folder, runtime, fate] = [yield* temporary, three[write % 3]!, fates[write % 2]!]
  const killed = yield* start(runtime, folder, "--order", `one:${fate}`, "--kill-at", `${write}`)
  yield* waitUntil("it is killed, or has ended", () => killed.isOver() || killed.ends.size > 0)
  if (!killed.isOver()) return false
  const next = yield* start(runtime, folder, "--order", `one:${fate}`)
  const end = yield* waitUntil(`the order has ended after a kill at write ${write}`, () => next.ends.get("one"))
  assert.deepStrictEqual(judge("one", fate, end, historyIn(folder)), [], `killed at write ${write}`)
  return true
}, Effect.scoped)

it.live("an order workflow finishes after a kill at each write", () =>
  Effect.gen(function* () {
    const AT_ONCE = 4
    const killsFrom = (first: number): Effect.Effect<number, unknown> =>
      Effect.flatMap(killAfter(first), (isKilled) => isKilled ? killsFrom(first + AT_ONCE) : Effect.succeed(first))
    const lasts = yield* Effect.forEach([1, 2, 3, 4], killsFrom, { concurrency: AT_ONCE })
    assert.isAbove(Math.min(...lasts), 25)
  }), timeout_ms)

it.live(
  "order workflows finish despite a partition, a locked store, a kill, and a kill of all nodes",
  () =>
    Effect.scoped(Effect.gen(function* () {
      const [folder, ids] = [yield* temporary, ["a", "b", "c"]]
      const network = yield* makeNetwork(ids)
      // the orders are placed over three minutes, so some run during each fault; after the restart, the rest are placed fast
      const orders = Array.from({ length: 240 }, (_, n) => [`order-${n}`, fates[n % 3]!] as const)
      const startNode = (stepMs: number) => (id: string, at: number) => {
        const { advertise, listen } = network.optionsOf(id)
        const peers = ids.flatMap((other) => ["--join", network.optionsOf(other).advertise])
        const placed = id === "a" ? orders.flatMap(([order, fate]) => ["--order", `${order}:${fate}`]) : []
        const flags = ["--id", id, "--listen", listen, "--advertise", advertise, "--step-ms", `${stepMs}`]
        return start(three[at]!, folder, ...flags, ...peers, ...placed)
      }
      const moreSteps = (count: number) =>
        Effect.suspend(() => {
          const before = historyIn(folder).length
          return waitUntil(`${count} more steps have begun`, () => historyIn(folder).length >= before + count)
        })
      const first = yield* Effect.forEach(ids, startNode(150))
      yield* moreSteps(30)
      isolate(network, "c", ["a", "b"], { says: "drop", hears: "drop" })
      yield* waitUntil("c is alone", () => first[2]!.log().includes("dead: a,b"))
      yield* moreSteps(10)
      network.heal()
      yield* moreSteps(10)
      const waits = waitUntil(
        "a node reports the store",
        () => first.some(({ log }) => log().includes("store failed to"))
      )
      yield* Effect.scoped(Effect.andThen(lockSqlite(join(folder, "store.db")), waits))
      yield* moreSteps(10)
      yield* first[1]!.kill
      yield* moreSteps(10)
      yield* Effect.forEach(first, ({ kill }) => kill, { concurrency: "unbounded" })
      const [{ ends }] = (yield* Effect.forEach(ids, startNode(10))) as [OrderNode]
      yield* waitUntil("all orders have ended", () => ends.size === orders.length, "180 seconds")
      const history = historyIn(folder)
      assert.deepStrictEqual(orders.flatMap(([order, fate]) => judge(order, fate, ends.get(order), history)), [])
    })),
  timeout_ms
)
