// Nodes during an outage of etcd, in memory and real time with short leases: which stop, which continue, and with which
// states.
import { assert, describe } from "@effect/vitest"
import { type Context, Effect, Exit, Layer, Metric, Option, Scope, Stream } from "effect"
import { Membership, Node, Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { counter, counting } from "../../support/counter.ts"

const Counter = Process.make("Counter", counter)
const Kept = Process.make("Kept", { ...counter, snapshot: "eachCall" })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter, Kept] }) {}

const App = Counters.layer.pipe(Layer.provide([
  Counters.toLayer(Counter, counting),
  Counters.toLayer(Kept, { ...counting, init: ({ handoff }) => Effect.succeed(handoff ?? 0) })
]))

type Has = Counters | Etcd.Services

interface Running {
  readonly id: string
  readonly run: <A, E>(effect: Effect.Effect<A, E, Has>) => Effect.Effect<A, E>
  readonly leave: Effect.Effect<void>
}

const startTestCluster = Effect.fnUntraced(function* (leaseTtl: "2 seconds" | "6 seconds" | "20 seconds") {
  const network = yield* VirtualNetwork.make()
  const etcd = yield* EtcdMemory.make
  const start = Effect.fnUntraced(function* (id: string) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const client = etcd.client({ name: id, requestTimeout: "500 millis", retryFor: 0 })
    const context: Context.Context<Has> = yield* App.pipe(
      Layer.provideMerge(Etcd.layerClient({ leaseTtl })),
      Layer.provide([VirtualNetwork.layerTransport, Layer.effect(Etcd.EtcdClient)(client)]),
      Layer.provide(Node.layer({ id })),
      Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network)),
      Layer.fresh,
      Layer.buildWithScope(scope)
    )
    const run: Running["run"] = (effect) => Effect.provideContext(effect, context)
    yield* run(Effect.flatMap(Membership.Membership, ({ awaitSynced }) => awaitSynced))
    return { id, run, leave: Scope.close(scope, Exit.void) }
  })
  return { etcd, start }
})

const clientOf = (name: string, timeout: "300 millis" | "5 seconds" = "5 seconds") =>
  Effect.map(Counters, (counters) => counters.client(name === "kept" ? Kept : Counter, name, { timeout }))

const add = (name: string, timeout?: "300 millis") => Effect.flatMap(clientOf(name, timeout), (client) => client.Add())

const refOf = (name: string) =>
  Effect.map(Effect.flatMap(Counters, (counters) => counters.running().whereis(name)), Option.getOrThrow)

const homeOf = (name: string) =>
  Effect.map(
    Effect.flatMap(Counters, (counters) => counters.running().whereis(name)),
    (ref) => Option.getOrUndefined(ref)?.node
  )

const sees = (node: Running, count: number) =>
  Effect.map(
    node.run(Effect.flatMap(Membership.Membership, ({ members }) => members)),
    (all) => all.filter(({ status }) => status === "alive").length === count
  )

/** Waits until both nodes know all hosts, so that new processes start at their home and don't move later. */
const known = Effect.fnUntraced(function* (...nodes: readonly [Running, Running]) {
  const both = Effect.map(
    Effect.flatMap(Counters, (counters) => counters.explain("x")),
    ({ candidates }) => candidates.length === nodes.length
  )
  for (const node of nodes) yield* waitUntil(`${node.id} knows that both host it`, node.run(both))
})

/** Requests that etcd has not answered, as the metrics have it. */
const failures = Effect.map(Metric.snapshot, (all) =>
  all.filter(({ id }) => id === "sworm_etcd_failures")
    .reduce((sum, metric) => sum + (metric.type === "Counter" ? Number(metric.state.count) : 0), 0))

/** Waits until the process answers, then adds. It waits by reading, because a late call to `Add` may count. */
const answered = Effect.fnUntraced(function* (node: Running, name: string) {
  const read = Effect.flatMap(clientOf(name, "300 millis"), (client) => client.Get())
  yield* waitUntil(`${name} answers on ${node.id}`, Effect.map(Effect.exit(node.run(read)), Exit.isSuccess))
  return yield* node.run(add(name))
})

describe("while etcd is unavailable", () => {
  itVirtual("for one node, that node doesn't report a newly registered name as missing", () =>
    Effect.gen(function* () {
      const { etcd, start } = yield* startTestCluster("2 seconds")
      const [a, b] = [yield* start("a"), yield* start("b")] as const
      yield* known(a, b)
      yield* etcd.fault("unreachable", { client: "b" })
      yield* waitUntil("b has lost its lease", sees(a, 1))
      // some have the node without a lease as their registrar
      for (const name of ["u", "v", "w", "x", "y", "z"]) {
        yield* a.run(Effect.flatMap(Counters, (counters) => counters.register(name, Counter, {})))
        assert.notInclude(String(yield* Effect.exit(b.run(add(name, "300 millis")))), "NotRegistered", name)
      }
    }).pipe(Effect.scoped))

  itVirtual(
    "for a moment: calls between nodes continue, and registrations succeed when it is back",
    () =>
      Effect.gen(function* () {
        const { etcd, start } = yield* startTestCluster("20 seconds")
        const [a, b] = [yield* start("a"), yield* start("b")] as const
        yield* known(a, b)
        const { epoch } = yield* a.run(Effect.flatMap(Counters, (counters) => counters.register("x", Counter, {})))
        // Only the first change on a node waits for etcd, which has to list the process's replica.
        yield* a.run(add("x"))
        yield* etcd.fault("unreachable")
        for (const node of [a, b]) yield* node.run(add("x"))
        const registered = yield* Effect.forkChild(
          a.run(Effect.flatMap(Counters, (counters) => counters.register("y", Counter, {})))
        )
        for (const node of [a, b]) yield* node.run(add("x"))
        assert.isUndefined(registered.pollUnsafe())
        yield* etcd.fault(undefined)
        yield* waitUntil("it is registered", Effect.sync(() => registered.pollUnsafe() !== undefined))
        assert.strictEqual((yield* a.run(refOf("x"))).epoch, epoch, "it went on")
        assert.strictEqual(yield* b.run(add("x")), 6)
        assert.strictEqual(yield* b.run(add("y")), 1)
      }).pipe(Effect.scoped)
  )

  itVirtual(
    "for longer than a lease, for all nodes: all processes stop, and start again with their states",
    () =>
      Effect.gen(function* () {
        const { etcd, start } = yield* startTestCluster("2 seconds")
        const [a, b] = [yield* start("a"), yield* start("b")] as const
        yield* known(a, b)
        const names = ["x", "y", "z"]
        for (const name of names) {
          yield* a.run(Effect.flatMap(Counters, (counters) => counters.register(name, Counter, {})))
          yield* b.run(add(name))
        }
        yield* a.run(Effect.flatMap(Counters, (counters) => counters.register("kept", Kept, {})))
        yield* b.run(add("kept"))
        const before = yield* a.run(refOf("x"))
        const told: Array<string> = []
        for (const node of [a, b]) {
          yield* Effect.forkScoped(
            node.run(Effect.flatMap(Counters, ({ events }) =>
              Stream.runForEach(events, (event) =>
                Effect.sync(() =>
                  void told.push(`${node.id} ${event._tag}`)
                )))),
            { startImmediately: true }
          )
        }
        const failuresBefore = yield* failures
        for (const client of ["a", "b"]) {
          yield* etcd.fault("unreachable", { client })
        }
        for (const node of [a, b]) {
          for (const name of names) {
            const isRefused = Effect.map(Effect.exit(node.run(add(name, "300 millis"))), Exit.isFailure)
            yield* waitUntil(`${name} is not served`, isRefused)
          }
        }
        const lookup = Effect.flatMap(Counters, (counters) =>
          counters.whereis("x", "linearizable"))
        assert.strictEqual((yield* Effect.flip(a.run(lookup)))._tag, "Unavailable")
        const outside = yield* etcd.client({ name: "outside" })
        const members = Effect.map(outside.range({ prefix: "sworm/default/m/" }), ({ count }) => count)
        yield* waitUntil("both leases have ended", Effect.map(members, (count) => count === 0))
        for (const client of ["a", "b"]) yield* etcd.fault(undefined, { client })
        for (const name of names) assert.isAtLeast(yield* answered(a, name), 2, "its node has kept its state")
        assert.strictEqual(yield* answered(b, "kept"), 2)
        assert.isAbove((yield* a.run(refOf("x"))).epoch, before.epoch)
        const leases = ["a", "b"].flatMap((id) => [`${id} LeaseLost`, `${id} LeaseRegained`])
        yield* waitUntil("both have a lease again", () => leases.every((event) => told.includes(event)))
        assert.lengthOf(told.filter((event) => event.includes("Lease")), leases.length)
        assert.notInclude(told.join(), "StateLost", "nothing that was kept is lost")
        assert.isAbove(yield* failures, failuresBefore)
      }).pipe(Effect.scoped)
  )

  itVirtual(
    "for longer than a lease: `register` fails with Unavailable within 15 seconds, and works again afterwards",
    () =>
      Effect.gen(function* () {
        const { etcd, start } = yield* startTestCluster("2 seconds")
        const [a, b] = [yield* start("a"), yield* start("b")] as const
        yield* known(a, b)
        yield* etcd.fault("unreachable")
        // registered on both nodes, so that at least one of them has to send a request to the other
        const registered = (name: string) =>
          Effect.flatMap(Counters, (counters) => counters.register(name, Counter, {}))
        yield* Effect.forEach(["x", "y", "z"].flatMap((name) => [[a, name], [b, name]] as const), ([node, name]) =>
          Effect.gen(function* () {
            const failed = Effect.flip(node.run(registered(name)))
            const error = yield* Effect.timeout(failed, "15 seconds")
            assert.strictEqual(error._tag, "Unavailable", `${name} on ${node.id}: ${error.message}`)
          }), { concurrency: "unbounded" })
        yield* etcd.fault(undefined)
        for (const node of [a, b]) {
          yield* waitUntil("both are back", sees(node, 2))
        }
        const isRegistered = Effect.orElseSucceed(a.run(registered("w")), () =>
          undefined)
        yield* waitUntil("it is registered", isRegistered)
        assert.strictEqual(yield* answered(b, "w"), 1)
      }).pipe(Effect.scoped)
  )

  itVirtual("for longer than a lease, for one node: it stops, and another takes over", () =>
    Effect.gen(function* () {
      // the other node has to keep its lease through the stalls of a busy machine
      const { etcd, start } = yield* startTestCluster("6 seconds")
      const [a, b] = [yield* start("a"), yield* start("b")] as const
      yield* known(a, b)
      const names = Array.from({ length: 8 }, (_, at) => `n${at}`)
      for (const name of names) {
        yield* a.run(Effect.flatMap(Counters, (counters) => counters.register(name, Counter, {})))
        yield* a.run(add(name))
      }
      const refs = yield* Effect.forEach(names, (name) => a.run(refOf(name)))
      const cut = refs.filter(({ node }) => node === "b")
      assert.isAbove(cut.length, 0)
      yield* etcd.fault("unreachable", { client: "b" })
      for (const { epoch, name } of cut) {
        yield* waitUntil(`${name} is on a`, Effect.map(a.run(homeOf(name)), (home) => home === "a"))
        assert.strictEqual(yield* answered(a, name), 2, "it continues from the state that b has kept")
        assert.isAbove((yield* a.run(refOf(name))).epoch, epoch)
      }
      for (const { epoch, name, node } of refs) {
        if (node === "a") assert.strictEqual((yield* a.run(refOf(name))).epoch, epoch, "it went on")
      }
      yield* etcd.fault(undefined, { client: "b" })
      yield* waitUntil("b is back", sees(a, 2))
      for (const { name, node } of refs) assert.strictEqual(yield* answered(b, name), node === "b" ? 3 : 2)
    }).pipe(Effect.scoped))
})
