// An outage that is shorter than the time between a renewal and a lease's end costs no lease, whenever it begins and
// whatever its kind: in simulated time.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, type Scope, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Rpc } from "effect/rpc"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { variants } from "../../support/variants.ts"
import { harnessOn } from "./nodes.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}
const BellLayer = Bells.toLayer(Bell, { init: () => Effect.void, handlers: { Ring: () => Effect.void } })

const STEP_MS = 20

const pass = (ms: number) =>
  Effect.gen(function* () {
    for (let at = 0; at < ms; at += STEP_MS) yield* TestClock.adjust(STEP_MS)
  })

const LEASE_MS = 5000
const RENEWED_EVERY_MS = LEASE_MS / 5
/**
 * The longest outage that a node survives: the lease without its margin and the last renewal, less the time until the
 * next attempt.
 */
const OUTAGE_MS = LEASE_MS * 0.8 - RENEWED_EVERY_MS - 200

const lostBy = (
  fault: EtcdMemory.Fault,
  outageMs: number,
  phaseMs: number
): Effect.Effect<number, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const etcd = yield* EtcdMemory.make
    const harness = yield* harnessOn((name) => etcd.client({ name, requestTimeout: LEASE_MS / 4 }), {
      leaseTtl: LEASE_MS
    })
    const node = yield* harness.start({ id: "a", seeds: [] })
    const app = Bells.layer.pipe(Layer.provide(BellLayer), Layer.provide(Layer.succeedContext(node.services)))
    const bells = Context.get(yield* Layer.build(app), Bells)
    const synced = yield* Effect.forkScoped(Context.get(node.services, Membership.Membership).awaitSynced)
    while (synced.pollUnsafe() === undefined) yield* pass(STEP_MS)
    let lost = 0
    yield* Effect.forkScoped(
      Stream.runForEach(bells.events, ({ _tag }) => Effect.sync(() => void (_tag === "LeaseLost" && lost++)))
    )
    yield* pass(phaseMs)
    yield* etcd.fault(fault)
    yield* pass(outageMs)
    yield* etcd.fault(undefined)
    yield* pass(LEASE_MS)
    return lost
  })

describe("an outage of etcd", () => {
  for (const fault of variants(["unreachable", "silent", "noLeader"] as const)) {
    it.effect(`costs a node its lease if it lasts as long as the lease, but not if it lasts ${OUTAGE_MS} ms (${fault})`, () =>
      Effect.gen(function* () {
        for (let phaseMs = 0; phaseMs < RENEWED_EVERY_MS; phaseMs += 200) {
          assert.strictEqual(yield* Effect.scoped(lostBy(fault, OUTAGE_MS, phaseMs)), 0, `begun after ${phaseMs} ms`)
        }
        assert.strictEqual(yield* Effect.scoped(lostBy(fault, LEASE_MS, 0)), 1, "a longer one ends it")
      }))
  }
})
