/**
 * How the time of each operation depends on the number of names: `node bench/width.ts [memory|durable] [NAMES...]`. It prints
 * the median time of an operation on one node, and the longest time for which the operation has held the event loop.
 */
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Effect, Fiber, Layer, Ref, References, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { mkdtempDisposableSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { freePort } from "../test/cluster/proxy.ts"

const [kind = "memory", ...givenSizes] = process.argv.slice(2)
const SIZES = givenSizes.length > 0 ? givenSizes.map(Number) : [100, 100_000]
const ROUNDS = 5
const MONITORS_MAX = 10_000

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Counters extends Sworm.Service<Counters>()("Counters", {
  processes: [Counter],
  durable: kind === "durable",
  idleTimeout: "1 hour"
}) {}
const Live = Counters.layer.pipe(
  Layer.provide(Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })),
  Layer.provideMerge(Layer.succeed(References.MinimumLogLevel)("Error"))
)

/** Runs an operation, and returns its duration and the longest time between two turns of the event loop. */
const time = async (run: () => Promise<unknown>): Promise<readonly [tookMs: number, heldMs: number]> => {
  const beganMs = performance.now()
  let [turnMs, heldMs] = [beganMs, 0]
  const noteTurn = (): void => {
    heldMs = Math.max(heldMs, performance.now() - turnMs)
    turnMs = performance.now()
  }
  const timer = setInterval(noteTurn, 1)
  await run().finally(() => clearInterval(timer))
  noteTurn()
  return [turnMs - beganMs, heldMs]
}

const median = (numbers: ReadonlyArray<number>): number =>
  Number(numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!.toPrecision(2))

const table: Record<string, Record<string, number>> = {}
using folder = mkdtempDisposableSync(join(tmpdir(), "sworm-width-"))
for (const size of SIZES) {
  const observe = `127.0.0.1:${await Effect.runPromise(freePort)}`
  const node = await Setup.start(Live, { database: join(folder.path, `${size}.db`), observe })
  const [counters, promised] = [await node.run(Counters), node.sworm(Counters)]
  const names = Array.from({ length: size }, (_, index) => `name-${index}-`)
  const measure = async (
    what: string,
    make: () => Effect.Effect<unknown, unknown> | Promise<unknown>
  ): Promise<void> => {
    const run = (): Promise<unknown> => {
      const work = make()
      return Effect.isEffect(work) ? node.run(work) : work
    }
    const rounds: Array<readonly [number, number]> = []
    for (let round = 0; round < ROUNDS; round++) rounds.push(await time(run))
    const row = table[what] ??= {}
    row[`ms, ${size}`] = median(rounds.map(([tookMs]) => tookMs))
    if (size === SIZES.at(-1)) row["held ms"] = median(rounds.map(([, heldMs]) => heldMs))
  }
  let turn = 0
  const nextName = (): string => names[turn++ % size]!
  const prefix = names.at(-1)!
  await node.run(counters.registerAll(Counter, names.map((name) => ({ name, args: {} }))))
  await node.run(Effect.forEach(names.slice(0, 10), (name) => counters.join("ten", name)))

  await measure("call", () => counters.client(Counter, nextName()).Add())
  await measure("call, promise", () => promised.client(Counter, nextName()).Add())
  for (const lookup of ["whereis", "exists", "entry", "explain"] as const) {
    await measure(lookup, () => counters[lookup](nextName()))
    await measure(`${lookup}, promise`, () => promised[lookup](nextName()))
  }
  await measure("members of ten", () => counters.members("ten"))
  await measure("multicall of ten", () => counters.multicall(Counter, "ten", "Add"))
  await measure("select a group of ten", () => counters.select({ group: "ten" }))
  await measure("select a prefix of one", () => counters.select({ prefix }))
  await measure("list the first ten", () => Stream.runDrain(Stream.take(counters.list(), 10)))
  await measure("watch a name", () => Stream.runHead(counters.watch({ name: nextName() })))
  await measure("watch a prefix of one", () => Stream.runHead(counters.watch({ prefix })))
  await measure("monitor", () => Stream.runHead(counters.monitor(nextName())))
  await measure("count", () => counters.count())
  await measure("groups", () => counters.groups)
  await measure("all: registered", () => counters.registered)
  await measure("all: select", () => counters.select())
  await measure("all: list", () => Stream.runDrain(counters.list()))
  await measure("all: which", () => counters.which())
  await measure("all: watch", () => Stream.runHead(counters.watch("everything")))
  await measure("all: plan", () => counters.plan({ with: [{ id: "other" }] }))
  for (const path of ["/metrics", "/doctor", "/nodes", "/sworms", "/names?sworm=Counters&text=nothing"]) {
    await measure(`GET ${path}`, () => fetch(`http://${observe}${path}`).then((response) => response.text()))
  }
  const register = () => counters.register(`more-${turn++}`, Counter, {})
  await measure("register", register)
  const monitor = (name: string) =>
    Effect.forkDetach(Stream.runDrain(counters.monitor(name)), { startImmediately: true })
  const monitors = await node.run(Effect.forEach(names.slice(0, MONITORS_MAX), monitor))
  await measure("register beside monitors", register)
  await node.run(Fiber.interruptAll(monitors))
  await measure("alias", () => counters.alias(`alias-${turn}`, nextName()))
  await measure("setMetadata", () => counters.setMetadata(nextName(), { turn }))
  await measure("unregister", () => counters.unregister(nextName()))
  await node.close()
}
console.table(table)
