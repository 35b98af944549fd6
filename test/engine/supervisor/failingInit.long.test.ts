/** Tests that a call names the failure of `init` if it times out because its process doesn't start. */
import { Effect, Layer, Ref, Schedule, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { steer, TIMEOUT_MS } from "../support.ts"

const NAME = "meter@a"
const FAILURE = "the meter's driver is missing"
/** The home of the name, another host, and a node that only calls. */
const CALLERS = ["a", "b", "caller"]

const makeMeters = (durable: boolean, idleTimeout: "1 second" | undefined) => {
  const Meter = Process.make("Meter", {
    state: Schema.Int,
    protocol: [Rpc.make("Add", { success: Schema.Int })],
    snapshot: "eachCall",
    idleTimeout,
    // With the default limit, a passivated process would be given up long before a call times out.
    restartLimit: { max: Infinity, within: "1 minute" },
    backoff: Schedule.spaced("2 seconds")
  })
  const options = { processes: [Meter], durable: durable as true, placement: steer }
  class Meters extends Sworm.Service<Meters>()("Meters", options) {}
  const driver = { isMissing: false }
  const meters = Meters.toLayer(Meter, {
    init: () => Effect.suspend(() => driver.isMissing ? Effect.die(new Error(FAILURE)) : Effect.succeed(0)),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const program = (node: string) => node === "caller" ? Meters.layerClient : Layer.provide(Meters.layer, meters)
  return { Meter, Meters, driver, program }
}

const scenarios = [
  { start: "a wake from the store", durable: true, idleTimeout: "1 second", restarted: ["a", "b"] },
  { start: "a failover", durable: true, idleTimeout: undefined, restarted: ["a"] },
  { start: "a failover in memory", durable: false, idleTimeout: undefined, restarted: ["a"] },
  { start: "the wake of a passivated process", durable: false, idleTimeout: "1 second", restarted: [] },
  { start: "the wake of a passivated durable process", durable: true, idleTimeout: "1 second", restarted: [] }
] as const

describe.each(TestCluster.backends)("on %s", { timeout: TIMEOUT_MS }, (backend) => {
  describe.each(scenarios)("if `init` keeps failing in $start", ({ durable, idleTimeout, restarted }) => {
    it.each(CALLERS)("the timeout of a call from %s names the failure", (caller) => {
      const { Meter, Meters, driver, program } = makeMeters(durable, idleTimeout)
      return TestCluster.run(program, { backend, nodes: CALLERS }, function* (cluster) {
        expect(yield* cluster.client(Meters, "a").ensure(Meter, NAME, {}).Add()).toBe(1)
        yield* cluster.advance("10 seconds")
        driver.isMissing = true
        for (const node of restarted) yield* cluster.kill(node)
        for (const node of restarted) yield* cluster.add(node)
        const add = cluster.client(Meters, caller).client(Meter, NAME).Add()
        const { code, message } = yield* Effect.flip(add)
        expect({ code, message }).toEqual({ code: "Timeout", message: expect.stringContaining(FAILURE) })
        driver.isMissing = false
        // The call that has timed out may still run, if the start succeeds before the cancellation arrives.
        expect(yield* cluster.eventually(add)).toBeOneOf([2, 3])
      })
    })
  })
})
