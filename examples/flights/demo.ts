/**
 * The demo: three nodes on Deno, Bun and Node, 20,000 real flights replayed as calls, a fourth node that joins meanwhile
 * and one that is killed; then every total is compared with a plain recount. `--look` prints the address of a page that shows
 * the cluster, takes its time, and goes on until you stop it. `--records N` replays only the first N. `--json` prints one line
 * on stdout and nothing else.
 */
import { Context, Deferred, Effect, Exit, Fiber, Layer, Logger, References, Scope } from "effect"
import { randomBytes } from "node:crypto"
import process from "node:process"
import { parseArgs } from "node:util"
import { Discovery, Membership } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Observe from "@sworm/sworm/observe"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { findRuntimes, type Runtime, type RuntimeName, runtimeNames } from "../../scripts/runtimes.ts"
import { Calls, isUnknown } from "./calls.ts"
import { type Child, ChildFailed, start } from "./children.ts"
import { type Progress, show } from "./display.ts"
import { Airport, Flights, nothing, Route, type Totals } from "./flights.ts"
import { type FlightRecord, readRecords, recount, routeOf } from "./records.ts"
import { asText, introduction, isGood, type Result } from "./report.ts"
import { gossipTimeouts, transportTimeouts } from "./timeouts.ts"

const { values: flags } = parseArgs({
  options: {
    json: { type: "boolean", default: false },
    look: { type: "boolean", default: false },
    records: { type: "string" }
  }
})

/** Number of concurrent records. */
const CONCURRENCY = 64
/** Timeout of calls: the machine may be busy, and processes move meanwhile. */
const patient = { timeout: "30 seconds" } as const
/** Pause before each phase with `--look`. */
const LOOK_MS = 150
/** Maximum number of repetitions of a call with an unknown outcome. */
const REPEATS = 20

/** The runtime of each node. An installed runtime stands in for one that is missing or too old. */
const chooseRuntimes = (): ReadonlyArray<Runtime> => {
  const found = findRuntimes()
  const there = runtimeNames.flatMap((name) => found[name] ?? [])
  const wanted: ReadonlyArray<RuntimeName> = ["deno", "bun", "node"]
  return wanted.map((name, index) => found[name] ?? there[index % there.length]!)
}

const runDemo = Effect.gen(function* () {
  const startedAt = performance.now()
  const records = readRecords().slice(0, flags.records === undefined ? undefined : Number(flags.records))
  const expected = recount(records)
  const routes = new Set(records.map(routeOf))
  process.stderr.write(`${introduction(records.length, expected.size)}\n\n`)
  const runtimes = chooseRuntimes()
  const secret = randomBytes(18).toString("base64")

  const first = yield* start(runtimes[0]!, { id: "node-1", secret })
  const others = yield* Effect.forEach(
    [1, 2],
    (i) => start(runtimes[i]!, { id: `node-${i + 1}`, secret, join: first.address }),
    { concurrency: "unbounded" }
  )
  const children: Array<Child> = [first, ...others]
  const driver = Flights.layerClient.pipe(
    Layer.provideMerge(Gossip.layer(gossipTimeouts)),
    Layer.provide(WebSocketTransport.layer({
      ...transportTimeouts,
      id: "driver",
      listen: "127.0.0.1:0",
      secret,
      discovery: Discovery.seeds(children.map(({ address }) => address))
    }))
  )

  return yield* Effect.gen(function* () {
    const flights = yield* Flights
    yield* (yield* Membership.Membership).awaitSynced
    if (flags.look) {
      const { address } = Context.get(yield* Layer.build(Observe.layer({ listen: "127.0.0.1:0" })), Observe.Shown)
      process.stderr.write(`Look at the cluster at http://${address}\n`)
    }

    const counts = { done: 0, since: performance.now() }
    const calls = new Calls(REPEATS)
    const placed = new Map<string, number>()
    let phase = "starting the processes"
    const moved = (): number => children.reduce((sum, child) => sum + child.moved().all, 0)
    const progress = (): Progress => ({
      phase,
      records: counts.done,
      total: records.length,
      perSecond: counts.done === 0 ? 0 : counts.done / ((performance.now() - counts.since) / 1000),
      moved: moved(),
      failed: calls.failed,
      nodes: children.map(({ id, runtime }) => ({ id, runtime: runtime.name, processes: placed.get(id) ?? 0 }))
    })
    const look = Effect.map(flights.running().registered, (refs) => {
      placed.clear()
      for (const { node } of refs) placed.set(node, (placed.get(node) ?? 0) + 1)
    })
    const display = yield* Scope.fork(yield* Effect.scope)
    yield* Scope.provide(show(progress), display)
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(look, Effect.sleep("200 millis"))))

    yield* Effect.forEach(
      expected.keys(),
      (name) => flights.register(name, routes.has(name) ? Route : Airport, {}),
      { concurrency: CONCURRENCY, discard: true }
    )

    // ---- the replay, while the cluster changes

    const replay = (record: FlightRecord): Effect.Effect<void> => {
      const { delay, destination, origin } = record
      return Effect.andThen(
        Effect.all([
          calls.make((number) => flights.client(Airport, origin, patient).Departure({ ...number, delay })),
          calls.make((number) => flights.client(Airport, destination, patient).Arrival({ ...number, delay })),
          calls.make((number) => flights.client(Route, routeOf(record), patient).Flight({ ...number, delay }))
        ], { concurrency: "unbounded", discard: true }),
        Effect.sync(() => void counts.done++)
      )
    }

    const joins = yield* Deferred.make<void>()
    const dies = yield* Deferred.make<void>()
    const changes = Effect.gen(function* () {
      yield* Deferred.await(joins)
      phase = "node-4 joins"
      children.push(yield* start(runtimes[2]!, { id: "node-4", secret, join: first.address }))
      yield* Deferred.await(dies)
      phase = "node-1 is killed"
      yield* first.kill
      phase = "node-1 was killed"
    })
    phase = "counting"
    counts.since = performance.now()
    const changing = yield* Effect.forkScoped(changes)
    yield* Effect.forEach(records, (record, index) => {
      if (index === Math.floor(records.length / 4)) Deferred.doneUnsafe(joins, Effect.void)
      if (index === Math.floor(records.length * 0.6)) Deferred.doneUnsafe(dies, Effect.void)
      return flags.look ? Effect.delay(replay(record), LOOK_MS) : replay(record)
    }, { concurrency: CONCURRENCY, discard: true })
    const replayed = (performance.now() - counts.since) / 1000
    yield* Effect.timeoutOrElse(Fiber.join(changing), {
      duration: "60 seconds",
      orElse: () => Effect.fail(new ChildFailed("The cluster did not change in time"))
    })

    // ---- the result

    phase = "comparing the totals"
    const verdict = { wrongTotals: 0, lostState: 0, notAlive: 0 }
    yield* Effect.forEach(expected, ([name, totals]) => {
      const type = routes.has(name) ? Route : Airport
      const read = Effect.retry(flights.client(type, name, patient).Totals(), { times: REPEATS, while: isUnknown })
      return Effect.map(Effect.exit(read), (exit) => {
        if (Exit.isFailure(exit)) verdict.notAlive++
        else if (!same(exit.value, totals) && ++verdict.wrongTotals <= 3) {
          process.stderr.write(
            `The totals of "${name}" are wrong: ${JSON.stringify(exit.value)}, not ${JSON.stringify(totals)}\n`
          )
        }
        if (Exit.isSuccess(exit) && lost(exit.value, totals)) verdict.lostState++
      })
    }, { concurrency: CONCURRENCY, discard: true })
    yield* look
    phase = "done"
    // With `--look`, the display would otherwise draw over the report.
    yield* Scope.close(display, Exit.void)
    const result: Result = {
      records: counts.done,
      processes: expected.size,
      nodes: 3,
      joined: 1,
      killed: 1,
      moved: children.reduce((sum, child) => sum + child.moved().withState, 0),
      failedCalls: calls.failed,
      ...verdict,
      repeatedCalls: calls.repeated,
      perSecond: Math.round(records.length / replayed),
      snapshots: children.reduce((sum, child) => sum + child.snapshots().count, 0),
      snapshotBytes: children.reduce((sum, child) => sum + child.snapshots().bytes, 0),
      seconds: Math.round((performance.now() - startedAt) / 100) / 10
    }
    const rows = children.map(({ id, moved, runtime }) => ({
      id,
      runtime,
      processes: placed.get(id) ?? 0,
      moved: moved().all
    }))
    if (flags.look) {
      report({ result, rows })
      process.stderr.write("The cluster keeps running. Press Ctrl+C to stop it.\n")
      return yield* Effect.never
    }
    return { result, rows }
  }).pipe(Effect.scoped, Effect.provide(driver))
})

const same = (a: Totals, b: Totals): boolean =>
  a.departures === b.departures && a.arrivals === b.arrivals && a.flights === b.flights && a.delay === b.delay

/** Totals that are too low: their processes have lost their state. */
const lost = (a: Totals, b: Totals): boolean =>
  a.departures + a.arrivals + a.flights < b.departures + b.arrivals + b.flights || same(a, nothing)

const report = ({ result, rows }: Effect.Success<typeof runDemo>): void =>
  void process.stdout.write(flags.json ? `${JSON.stringify(result)}\n` : `\n${asText(result, rows)}\n`)

// The demo makes its calls from a node of its own, which hosts nothing. That node's routine log would only repeat the
// progress, and count one node more than the demo shows.
const fiber = Effect.runFork(
  Effect.scoped(runDemo).pipe(
    Effect.provideService(Logger.LogToStderr, true),
    Effect.provideService(References.MinimumLogLevel, "Warn")
  )
)
const stop = (): void => fiber.interruptUnsafe()
process.on("SIGINT", stop)
process.on("SIGTERM", stop)
fiber.addObserver((exit) => {
  if (Exit.isSuccess(exit)) {
    report(exit.value)
    process.exit(isGood(exit.value.result) ? 0 : 1)
  }
  process.stderr.write(Exit.hasInterrupts(exit) ? "\nInterrupted; all nodes are stopped\n" : `${exit.cause}\n`)
  process.exit(Exit.hasInterrupts(exit) ? 130 : 1)
})
