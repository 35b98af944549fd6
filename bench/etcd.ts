/** Figures of the etcd backend, on a real etcd of one member that this starts; without one they are left out. */
import { Clock, Context, Effect, Layer, Ref, Schedule, Schema, type Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import type * as Etcd from "@sworm/sworm/etcd"
import type { Conformance } from "@sworm/sworm/testing"
import { make } from "../adapters/etcd/client.ts"
import { harnessOn } from "../test/adapters/etcd/nodes.ts"
import { startServers, withEtcd } from "../test/adapters/etcd/servers.ts"
import { notify } from "./logs.ts"
import { eachWanted, type Figure, type Figures, lineOf, type Options, print, roundsOf } from "./measure.ts"

const CONCURRENT = 64
const REGISTRATIONS = 2000
const LOOKUPS = 1_000_000
const QUICK_LOOKUPS = 200_000
const LOST = 1000
const TTL_SECONDS = 2

export const Counter = Process.make("Counter", {
  args: { start: Schema.Int },
  state: Schema.Int,
  protocol: [Rpc.make("Increment", { payload: { by: Schema.Int }, success: Schema.Int })]
})
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], snapshot: false }) {}
const CounterLayer = Counters.toLayer(Counter, {
  init: ({ args }) => Effect.succeed(args.start),
  handlers: { Increment: ({ by }, { state }) => Ref.updateAndGet(state, (n) => n + by) }
})

export const printed = (
  figure: Pick<Figure, "id" | "unit" | "params">,
  rounds: ReadonlyArray<readonly [value: number, yardstick: number]>,
  yardstick: string
): void =>
  print(lineOf(figure, rounds.map(([value]) => value), {
    name: yardstick,
    values: rounds.map(([, other]) => other)
  }))

/** Seconds that an effect takes. */
export const timed = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<number, E, R> =>
  Effect.gen(function* () {
    const clock = yield* Clock.Clock
    const before = clock.monotonicTimeNanosUnsafe()
    yield* effect
    return Number(clock.monotonicTimeNanosUnsafe() - before) / 1e9
  })

export interface Hosting {
  readonly node: Conformance.BackendNode
  readonly counters: typeof Counters.Service
}

export const hosting = Effect.fnUntraced(function* (harness: Conformance.Harness, id: string) {
  const node = yield* harness.start({ id, seeds: [] })
  const app = Counters.layer.pipe(Layer.provide(CounterLayer), Layer.provide(Layer.succeedContext(node.services)))
  const services = yield* Layer.build(Layer.fresh(app))
  return { node, counters: Context.get(services, Counters) } satisfies Hosting
})

const all = <A, E, R>(names: ReadonlyArray<string>, each: (name: string) => Effect.Effect<A, E, R>) =>
  Effect.forEach(names, each, { concurrency: CONCURRENT, discard: true })

export const namesOf = (count: number, generation: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, i) => `name-${generation}-${i}`)

const register = Effect.fnUntraced(function* ({ counters }: Hosting, client: Etcd.EtcdClient, options: Options) {
  const rounds: Array<readonly [number, number]> = []
  for (let round = 0; round <= roundsOf(options); round++) {
    const names = namesOf(REGISTRATIONS, round)
    const ours = yield* timed(all(names, (name) => counters.register(name, Counter, { start: 0 })))
    const raw = yield* timed(all(names, (name) =>
      client.txn({
        when: [{ key: `raw/${name}`, createRevision: 0 }],
        then: [{ put: `raw/${name}`, value: "a claim of about as many bytes as ours has, or some more" }]
      })))
    yield* all(names, (name) => counters.unregister(name))
    if (round > 0) rounds.push([REGISTRATIONS / ours, REGISTRATIONS / raw])
  }
  const params = { names: REGISTRATIONS, concurrent: CONCURRENT }
  printed({ id: "etcd.register", unit: "ops/s", params }, rounds, `raw etcd transactions, ${CONCURRENT} concurrent`)
})

const lookup = Effect.fnUntraced(function* ({ counters }: Hosting, options: Options) {
  const lookups = options.quick ? QUICK_LOOKUPS : LOOKUPS
  const names = namesOf(REGISTRATIONS, 100)
  yield* all(names, (name) => counters.register(name, Counter, { start: 0 }))
  const plain = new Map(names.map((name) => [name, {}]))
  const at = (i: number): string => names[(i * 7919) % names.length]!
  const rounds: Array<readonly [number, number]> = []
  for (let round = 0; round <= roundsOf(options); round++) {
    const ours = yield* timed(Effect.gen(function* () {
      for (let i = 0; i < lookups; i++) yield* counters.whereis(at(i))
    }))
    let found = 0
    const theirs = yield* timed(Effect.sync(() => {
      for (let i = 0; i < lookups; i++) if (plain.get(at(i)) !== undefined) found++
    }))
    if (round > 0) rounds.push([lookups / ours, found / theirs])
  }
  const params = { names: REGISTRATIONS, lookups }
  printed({ id: "etcd.whereisCached", unit: "ops/s", params }, rounds, "Map.get")
  yield* all(names, (name) => counters.unregister(name))
})

/**
 * Measures the time from the loss of a node until each of its names answers again, in ms, on nodes that exist for this
 * round only.
 */
const loss = Effect.fnUntraced(function* (harness: Conformance.Harness, round: number) {
  const [a, , c] = yield* Effect.forEach(["a", "b", "c"], (id) => hosting(harness, `${id}${round}`))
  const names = namesOf(3 * LOST, round)
  // outside the measurement, and repeated, because a lease of two seconds may end on a busy machine
  yield* all(names, (name) => Effect.retry(a!.counters.whereisOrRegister(name, Counter, { start: 0 }), { times: 5 }))
  const refs = yield* a!.counters.running().registered
  const lost = refs.filter(({ node }) => node === c!.node.id).slice(0, LOST).map(({ name }) => name)
  yield* c!.node.kill!
  const took = yield* timed(
    Effect.forEach(
      lost,
      (name) =>
        // callers pause between attempts: all nodes share this program's processor, and have leases to renew
        Effect.retry(a!.counters.client(Counter, name, { timeout: "500 millis" }).Increment({ by: 1 }), {
          times: 1000,
          schedule: Schedule.spaced("20 millis")
        }),
      { concurrency: "unbounded", discard: true }
    )
  )
  yield* all(names, (name) => Effect.ignore(a!.counters.unregister(name)))
  return took * 1000
})

/** The lease, and the time beyond it. */
const failover = Effect.fnUntraced(function* (harness: Conformance.Harness, options: Options) {
  const rounds: Array<readonly [number, number]> = []
  for (let round = 0; round < (options.quick ? 1 : 5); round++) {
    rounds.push([yield* Effect.scoped(loss(harness, round)), TTL_SECONDS * 1000])
  }
  const params = { processes: LOST, leaseTtl: TTL_SECONDS }
  printed({ id: "etcd.failover", unit: "ms", params }, rounds, "the lease's time")
})

const figures = ["etcd.register", "etcd.whereisCached", "etcd.failover"] as const

export const etcdFigures: Figures = async (wanted, options) => {
  if (!figures.some(wanted)) return
  if (!withEtcd.isMet) return notify(`The figures of etcd are left out: ${withEtcd.otherwise}`)
  const program: Effect.Effect<void, unknown, Scope.Scope> = Effect.gen(function* () {
    const servers = yield* startServers()
    const clientOf = () => make({ endpoints: servers.endpoints })
    const harness = yield* harnessOn(clientOf, { leaseTtl: `${TTL_SECONDS} seconds` })
    const run = Effect.runPromiseWith(yield* Effect.context<Scope.Scope>())
    const apart = (figure: Effect.Effect<void, unknown, Scope.Scope>) => () => run(Effect.scoped(figure))
    yield* Effect.promise(() =>
      eachWanted(wanted, {
        "etcd.register": apart(Effect.flatMap(hosting(harness, "one"), (one) =>
          Effect.flatMap(clientOf(), (client) =>
            register(one, client, options)))),
        "etcd.whereisCached": apart(Effect.flatMap(hosting(harness, "two"), (two) =>
          lookup(two, options))),
        "etcd.failover": apart(failover(harness, options))
      })
    )
  })
  await Effect.runPromise(Effect.scoped(program))
}
