// A node that loses its lease, and gets a new one at once.
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Exit, Layer, Option, Random, References, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, type Registry, Sworm } from "@sworm/sworm"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { RECHECK_INTERVAL_MS } from "../../../src/handoff/stopProcesses.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}
const BellLayer = Bells.toLayer(Bell, { init: () => Effect.void, handlers: { Ring: () => Effect.void } })

const TIMES = 12

const start = Effect.gen(function* () {
  const etcd = yield* EtcdMemory.make
  const harness = yield* harnessOn((name) => etcd.client({ name, requestTimeout: "500 millis", retryFor: 0 }))
  const a = yield* harness.start({ id: "a", seeds: [] })
  const app = Bells.layer.pipe(Layer.provide(BellLayer), Layer.provide(Layer.succeedContext(a.services)))
  const bells = Context.get(yield* Layer.build(app), Bells)
  const membership = Context.get(a.services, Membership.Membership)
  const outside = yield* etcd.client({ name: "outside" })
  const leases = Effect.map(
    outside.range({ prefix: "sworm/default/m/" }),
    ({ kvs }) => kvs.map(({ lease }) => lease)
  )
  /** Revokes the node's lease, and makes the node write, so that it notices the loss. */
  const loseLease = Effect.gen(function* () {
    const [lease] = yield* waitUntil("it has a lease", Effect.map(leases, (all) => all.length > 0 ? all : undefined))
    yield* outside.revoke(lease!)
    yield* membership.setLabels({ lost: lease! })
  })
  return { bells, loseLease }
})

/**
 * Randomness that gives the shortest pauses, so that the next session begins before the entries of the last one are
 * checked again.
 */
const hasty: Random.Random = { nextDoubleUnsafe: () => 0, nextIntUnsafe: () => 0 }

/** Prolongs the pause between two checks for processes that must stop, so that a lease is lost and regained within one. */
const withRareChecks = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Clock.clockWith((clock) => {
    const sleep: Clock.Clock["sleep"] = (pause) =>
      clock.sleep(Duration.toMillis(pause) === RECHECK_INTERVAL_MS ? Duration.seconds(1) : pause)
    return Effect.provideService(effect, Clock.Clock, Object.assign(Object.create(clock), { sleep }))
  })

describe("a node that gets a new lease immediately after losing one", () => {
  itVirtual("starts its processes again at higher epochs", () =>
    Effect.gen(function* () {
      const { bells, loseLease } = yield* start
      let { epoch } = yield* bells.register("bell", Bell, {})
      for (let time = 0; time < TIMES; time++) {
        yield* loseLease
        const rings = Effect.gen(function* () {
          const rung = yield* Effect.exit(bells.client(Bell, "bell", { timeout: "300 millis" }).Ring())
          const ref = Option.getOrUndefined(yield* bells.running().whereis("bell"))
          return Exit.isSuccess(rung) && ref !== undefined && ref.epoch > epoch ? ref : undefined
        })
        // below the default limit: a process that continues by mistake is replaced, too, but only much later
        const next = yield* waitUntil(`it rings again, the ${time}. time`, rings, "15 seconds")
        assert.isAbove(next.epoch, epoch)
        epoch = next.epoch
      }
    }).pipe(
      Effect.scoped,
      withRareChecks,
      Effect.provideService(Random.Random, hasty),
      Effect.provideService(References.MinimumLogLevel, "None")
    ))

  itVirtual("tells a watch that its processes are only temporarily gone", () =>
    Effect.gen(function* () {
      const { bells, loseLease } = yield* start
      yield* bells.register("bell", Bell, {})
      const seen: Array<string> = []
      const note = (event: Registry.WatchEvent) => seen.push("isTemporary" in event ? "Away" : event._tag)
      const reported = (tag: string) => waitUntil(tag, Effect.sync(() => seen.includes(tag)))
      yield* Effect.forkScoped(Stream.runDrain(Stream.map(bells.watch("everything"), note)))
      yield* reported("Present")
      yield* loseLease
      yield* reported("Registered")
      yield* bells.unregister("bell")
      yield* reported("Unregistered")
      assert.deepStrictEqual(seen, ["Present", "Away", "Registered", "Unregistered"])
    }).pipe(Effect.scoped, Effect.provideService(References.MinimumLogLevel, "None")))

  itVirtual("keeps its adopted names and their groups", () =>
    Effect.gen(function* () {
      const { bells, loseLease } = yield* start
      const { epoch } = yield* bells.adopt("bell", Bell, { Ring: () => Effect.void })
      yield* bells.join("tower", "bell")
      yield* loseLease
      const [again] = yield* waitUntil(
        "it is back",
        Effect.map(bells.running().members("tower"), (all) => all.some((ref) => ref.epoch > epoch) ? all : undefined)
      )
      assert.strictEqual(again!.name, "bell")
      yield* bells.client(Bell, "bell").Ring()
    }).pipe(Effect.scoped, Effect.provideService(References.MinimumLogLevel, "None")))
})
