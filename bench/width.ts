/**
 * How the time of each operation depends on the number of names: `node bench/width.ts [memory|durable] [NAMES...]`. It prints
 * the median time of an operation on one node, and the longest time for which the operation has held the event loop,
 * with and without the pauses of the garbage collector.
 */
import { Handoff, Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Effect, Fiber, Layer, Ref, References, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { execFile } from "node:child_process"
import { mkdtempDisposableSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { type PerformanceEntry, PerformanceObserver } from "node:perf_hooks"
import process from "node:process"
import { setImmediate } from "node:timers/promises"
import { promisify } from "node:util"
import { freePort } from "../test/cluster/proxy.ts"

const [kind = "memory", ...givenSizes] = process.argv.slice(2)
const SIZES = givenSizes.length > 0 ? givenSizes.map(Number) : [100, 100_000]
const ROUNDS = 5
const MONITORS_MAX = 10_000
const COMMAND = join(import.meta.dirname, "../adapters/cli/main.ts")

type Work = Effect.Effect<unknown, unknown, Handoff.Handoff | Membership.Membership> | Promise<unknown>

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

interface Timing {
  readonly tookMs: number
  /** The longest time between two turns of the event loop. */
  readonly heldMs: number
  readonly heldWithoutGcMs: number
}

const time = async (run: () => Promise<unknown>): Promise<Timing> => {
  const pauses: Array<PerformanceEntry> = []
  const observer = new PerformanceObserver((list) => pauses.push(...list.getEntries()))
  observer.observe({ type: "gc" })
  const turns = [performance.now()]
  const timer = setInterval(() => turns.push(performance.now()), 1)
  await run().finally(() => clearInterval(timer))
  turns.push(performance.now())
  // The runtime reports a pause in a later turn.
  await setImmediate()
  pauses.push(...observer.takeRecords())
  observer.disconnect()
  const longestHold = (excluded: ReadonlyArray<PerformanceEntry>): number =>
    Math.max(
      ...turns.slice(1).map((endMs, at) =>
        excluded
          .filter(({ startTime }) => startTime >= turns[at]! && startTime < endMs)
          .reduce((heldMs, { duration }) => heldMs - duration, endMs - turns[at]!)
      )
    )
  return { tookMs: turns.at(-1)! - turns[0]!, heldMs: longestHold([]), heldWithoutGcMs: longestHold(pauses) }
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
  const measure = async (what: string, make: () => Work, roundCount = ROUNDS): Promise<void> => {
    const run = (): Promise<unknown> => {
      const work = make()
      return Effect.isEffect(work) ? node.run(work) : work
    }
    const rounds: Array<Timing> = []
    for (let round = 0; round < roundCount; round++) rounds.push(await time(run))
    const row = table[what] ??= {}
    row[`ms, ${size}`] = median(rounds.map(({ tookMs }) => tookMs))
    if (size !== SIZES.at(-1)) return
    row["held ms"] = median(rounds.map(({ heldMs }) => heldMs))
    row["without GC"] = median(rounds.map(({ heldWithoutGcMs }) => heldWithoutGcMs))
  }
  let turn = 0
  const nextName = (): string => names[turn++ % size]!
  const prefix = names.at(-1)!
  await node.run(counters.registerAll(Counter, names.map((name) => ({ name, args: {} }))))
  await node.run(Effect.forEach(names.slice(0, 10), (name) => counters.join("ten", name)))

  /** Times an operation of the sworm's client through Effect and through promises. */
  const measureBoth = async (
    what: string,
    make: (client: typeof counters | typeof promised) => Work
  ): Promise<void> => {
    await measure(what, () => make(counters))
    await measure(`${what}, promise`, () => make(promised))
  }
  await measureBoth("call", (client) => client.client(Counter, nextName()).Add())
  for (const lookup of ["whereis", "exists", "entry", "explain"] as const) {
    await measureBoth(lookup, (client) => client[lookup](nextName()))
  }
  await measureBoth("members of ten", (client) => client.members("ten"))
  await measure("multicall of ten", () => counters.multicall(Counter, "ten", "Add"))
  await measure("publish to ten", () => counters.publish(Counter, "ten", "Add"))
  await measureBoth("select a group of ten", (client) => client.select({ group: "ten" }))
  await measureBoth("select a prefix of one", (client) => client.select({ prefix }))
  await measure("list the first ten", () => Stream.runDrain(Stream.take(counters.list(), 10)))
  await measure("watch a name", () => Stream.runHead(counters.watch({ name: nextName() })))
  await measure("watch a prefix of one", () => Stream.runHead(counters.watch({ prefix })))
  await measure("monitor", () => Stream.runHead(counters.monitor(nextName())))
  await measureBoth("count", (client) => client.count())
  for (const total of ["groups", "countChildren", "givenUp"] as const) await measure(total, () => counters[total])
  await measure("all: registered", () => counters.registered)
  await measureBoth("all: select", (client) => client.select())
  await measure("all: list", () => Stream.runDrain(counters.list()))
  await measure("all: list, promise", async () => {
    for await (const _ of promised.list());
  })
  await measureBoth("all: which", (client) => client.which())
  await measure("all: watch", () => Stream.runHead(counters.watch("everything")))
  await measure("all: plan", () => counters.plan({ with: [{ id: "other" }] }))
  await measure("members of the cluster", () => Membership.Membership.use(({ members }) => members))
  await measure("setLabels", () => Membership.Membership.use(({ setLabels }) => setLabels({ turn: `${turn++}` })))
  await measure("cordon and uncordon", () => Handoff.Handoff.use((all) => Effect.andThen(all.cordon(), all.uncordon())))
  // Most of a command's time is the start of its program, so one round is enough. Its fork holds this event loop too.
  for (const command of ["status", "doctor", "ls Counters", `find ${prefix}`, `explain ${prefix}`]) {
    const args = [COMMAND, ...command.split(" "), "--url", `http://${observe}`]
    await measure(`sworm ${command.split(" ")[0]}`, () => promisify(execFile)(process.execPath, args), 1)
  }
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
  await measureBoth("alias", (client) => client.alias(`alias-${turn}`, nextName()))
  await measureBoth("setMetadata", (client) => client.setMetadata(nextName(), { turn }))
  await measureBoth("join", (client) => client.join("other", nextName()))
  await measureBoth("putMeta", (client) => client.putMeta("key", turn++))
  await measure("link of two", () => counters.link({ strategy: "one_for_all", names: [nextName(), nextName()] }))
  await measure("reset", () => counters.reset(nextName()))
  turn = 0
  await measureBoth("unregister", (client) => client.unregister(nextName()))
  await node.close()
}
console.table(table)
