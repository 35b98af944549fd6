// While the start of `run` is being recorded after failovers, messages wait, since `run` may subscribe to their events.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { variants } from "../../support/variants.ts"
import { steer, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const INIT_MS = 200
const setups = ["gossip", "strict"].flatMap((backend) => [0, 1, 10].map((capacity) => [backend, capacity] as const))

describe.each(variants(setups))("on %s, with a mailbox of %i", { timeout: TIMEOUT_MS }, (backend, mailboxCapacity) => {
  it.each(["failover", "crash"])(
    "a call that arrives during the init of a restart is handled only after `run` has begun (after a %s)",
    async (event) => {
      const log: Array<string> = []
      const note = (what: string) => Effect.sync(() => void log.push(what))
      const protocol = [Rpc.make("Ring"), Rpc.make("Crash")] as const
      const Bell = Process.make("Bell", { state: Schema.Int, mailboxCapacity, protocol })
      class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell], placement: steer, durable: true }) {}
      const code = Bells.toLayer(Bell, {
        init: () => Effect.andThen(note("init"), Effect.delay(Effect.succeed(0), INIT_MS)),
        run: () => Effect.andThen(note("run"), Effect.never),
        handlers: { Ring: () => note("call"), Crash: () => Effect.die("asked to") }
      })
      const cluster = new EngineCluster({ service: Bells, layer: Layer.provide(Bells.layer, code) }, {
        database: true,
        strict: () => backend === "strict" ? {} : undefined
      })
      await cluster.form("a", "b", "c")
      const bell = await cluster.get("c", (bells) => Effect.succeed(bells.ensure(Bell, "bell", {})))
      await cluster.get("c", () => bell.Ring())
      const callAfter = async (fault: () => unknown): Promise<void> => {
        await cluster.pass(1000)
        log.length = 0
        fault()
        await cluster.until("init has begun", () => log.length > 0)
        await cluster.get("c", () => bell.Ring())
        assert.deepStrictEqual(log, ["init", "run", "call"])
      }
      // From the second failover on, each start of `run` is recorded first.
      for (const id of ["a", "b"]) await callAfter(() => cluster.world.crash(id))
      if (event === "crash") await callAfter(() => cluster.begin("c", () => bell.Crash()))
    }
  )
})
