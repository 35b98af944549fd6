// A lease that runs out by a node's own clocks, and is renewed before the session has ended: after a stall of the event loop,
// or when the wall clock is set forward.
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Effect, Layer, References, Schedule, type Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Membership, Process, Sworm } from "@sworm/sworm"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}

const LEASE_MS = 5000
/** The middle between two renewals, after the last redistribution: that would stop processes that have no lease. */
const QUIET_MS = 8500

/** Runs a test with a function that sets the wall clock forward by a whole lease. */
const withJumps = <A, E, R>(test: (jump: () => void) => Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Clock.clockWith((clock) => {
    let aheadMs = 0
    const currentTimeMillisUnsafe = (): number => clock.currentTimeMillisUnsafe() + aheadMs
    const own: Partial<Clock.Clock> = {
      currentTimeMillisUnsafe,
      monotonicTimeNanosUnsafe: () => clock.monotonicTimeNanosUnsafe(),
      sleep: (pause) => clock.sleep(pause)
    }
    const jumping = Object.assign(Object.create(clock), own)
    return Effect.provideService(test(() => void (aheadMs += LEASE_MS)), Clock.Clock, jumping)
  })

interface Bed {
  readonly bells: Bells["Service"]
  readonly jump: () => void
  /** Tries to move "bell", whose `beginHandoff` sets the clock forward and refuses. */
  readonly move: Effect.Effect<unknown, unknown>
}

/** Runs a test on two nodes, which must keep their sessions: a new one would repeat all that has waited. */
const inOneSession = (test: (bed: Bed) => Effect.Effect<unknown, unknown>): Effect.Effect<void, unknown, Scope.Scope> =>
  withJumps(Effect.fnUntraced(function* (jump) {
    const etcd = yield* EtcdMemory.make
    const harness = yield* harnessOn((name) => etcd.client({ name }), { leaseTtl: LEASE_MS })
    const events: Array<string> = []
    const start = Effect.fnUntraced(function* (id: string) {
      const { services } = yield* harness.start({ id, seeds: [] })
      const bell = Bells.toLayer(Bell, {
        init: () => Effect.void,
        handlers: { Ring: () => Effect.void },
        beginHandoff: () => Effect.as(Effect.sync(jump), Handoff.ignore)
      })
      const app = Bells.layer.pipe(Layer.provide(bell), Layer.provide(Layer.succeedContext(services)))
      const bells = Context.get(yield* Layer.build(app), Bells)
      yield* Context.get(services, Membership.Membership).awaitSynced
      yield* Effect.forkScoped(Stream.runForEach(bells.events, ({ _tag }) => Effect.sync(() => events.push(_tag))))
      return { bells, handoff: Context.get(services, Handoff.Handoff) }
    })
    const [a, b] = [yield* start("a"), yield* start("b")]
    yield* Effect.sleep(QUIET_MS)
    const { node } = yield* a.bells.register("bell", Bell, {})
    const [{ bells, handoff }, target] = node === "a" ? [a, "b"] : [b, "a"]
    yield* test({ bells, jump, move: handoff.move("Bells", "bell", target) })
    assert.notInclude(events, "LeaseLost")
  })).pipe(Effect.scoped, Effect.provideService(References.MinimumLogLevel, "None"))

describe("a node whose lease is renewed just after it has run out by its clock", () => {
  itVirtual(
    "writes the change that has waited meanwhile",
    () =>
      inOneSession(Effect.fnUntraced(function* ({ bells, jump }) {
        jump()
        yield* bells.join("tower", "bell")
      }))
  )

  itVirtual(
    "serves calls to a process whose move has failed meanwhile",
    () =>
      inOneSession(Effect.fnUntraced(function* ({ bells, move }) {
        assert.propertyVal(yield* Effect.flip(move), "reason", "Ignored")
        // calls are refused until the renewal
        const ring = bells.client(Bell, "bell").Ring()
        yield* Effect.retry(ring, { while: ({ reason }) => reason === "Stopped", schedule: Schedule.spaced(100) })
      }))
  )
})
