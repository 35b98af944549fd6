// Timers that share an id: which message fires, and which pauses hold for it.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Cron, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"

const Ring = Rpc.make("Ring", { payload: { text: Schema.String } })
type SetTimer = (timers: Process.Timers<typeof Ring>, text: string) => Effect.Effect<void>

const open = async ({ init, run }: { readonly init?: SetTimer; readonly run?: SetTimer }, idleTimeout?: number) => {
  /** The text that timers are set with, the one that doesn't decode, and the one whose handler dies. */
  const program = { text: "old", unreadable: "", fatal: "" }
  const rings: Array<string> = []
  const text = Schema.String.check(Schema.makeFilter((text) => text !== program.unreadable))
  const Bell = Process.make("Bell", {
    state: Schema.Int,
    idleTimeout,
    protocol: [
      Rpc.make("Ring", { payload: { text } }),
      Rpc.make("Set", { payload: { text, atMs: Schema.Number, takesMs: Schema.Int } })
    ]
  })
  class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell], durable: true }) {}
  const layer = Bells.toLayer(Bell, {
    init: ({ timers }) => Effect.as(init?.(timers, program.text) ?? Effect.void, 0),
    run: run && (({ timers }) => Effect.andThen(run(timers, program.text), Effect.never)),
    handlers: {
      Set: ({ atMs, takesMs, text }, { timers }) => Effect.delay(timers.at("Ring", atMs, { text }), takesMs),
      Ring: ({ text }) => {
        rings.push(text)
        return text === program.fatal ? Effect.delay(Effect.die("the mail server is down"), 20) : Effect.void
      }
    }
  })
  const cluster = new EngineCluster({ service: Bells, layer: Layer.provide(Bells.layer, layer) }, {
    database: true,
    strict: () => ({})
  })
  await cluster.form("a")
  await cluster.get("a", (bells) => bells.register("bell", Bell, {}))
  return { Bell, cluster, program, rings, count: (text: string) => rings.filter((one) => one === text).length }
}

const repeated: Record<string, SetTimer> = {
  cron: (timers, text) => timers.cron!("Ring", Cron.parseUnsafe("*/5 * * * * *"), { text }),
  every: (timers, text) => timers.every("Ring", 5000, { text })
}

describe("a timer", () => {
  it("has its queued message dropped if it is replaced by a timer with the same due time", async () => {
    const { Bell, cluster, rings } = await open({})
    const atMs = await cluster.get("a", () => Clock.currentTimeMillis) + 1000
    await cluster.get("a", (bells) => bells.client(Bell, "bell").Set({ text: "old", atMs, takesMs: 0 }))
    await cluster.get("a", (bells) => bells.client(Bell, "bell").Set({ text: "new", atMs, takesMs: 2000 }))
    await cluster.pass(2000)
    assert.deepStrictEqual(rings, ["new"])
  })

  it("whose message can't be decoded is kept and reported, and fires after a deploy that can decode it", async () => {
    const { Bell, cluster, program, rings } = await open({})
    const deploy = async (from: string, to: string, unreadable: string): Promise<void> => {
      await cluster.leave(from)
      program.unreadable = unreadable
      await cluster.form(to)
    }
    const atMs = await cluster.get("a", () => Clock.currentTimeMillis) + 20_000
    await cluster.get("a", (bells) => bells.client(Bell, "bell").Set({ text: "old", atMs, takesMs: 0 }))
    await deploy("a", "b", "old")
    const { machine } = cluster.world.nodes.get("b")!
    await cluster.until("it is reported", () => machine.warnings.some((line) => line.includes("can't be read here")))
    await cluster.always("it doesn't fire", () => rings.length === 0, 30_000)
    await deploy("b", "c", "")
    await cluster.until("it fires", () => rings.length > 0)
    assert.deepStrictEqual(rings, ["old"])
  })

  it.each(["after", "every"] as const)(
    "that is failing keeps its retry delays if the `run` hook sets it again (by %s)",
    async (how) => {
      const { cluster, program, rings } = await open({ run: (timers, text) => timers[how]("Ring", 500, { text }) })
      program.fatal = "old"
      await cluster.pass(10_000)
      assert.lengthOf(rings, 4)
    }
  )

  it("that wakes its process still fires if the `run` hook sets the same timer again at each wake", async () => {
    const { cluster, rings } = await open({ run: repeated["every"]! }, 1000)
    await cluster.pass(12_000)
    assert.lengthOf(rings, 2)
  })

  it("that `init` has set tries again after its period if its first tick keeps failing", async () => {
    const { cluster, program, rings } = await open({ init: repeated["every"]! })
    program.fatal = "old"
    await cluster.pass(80_000)
    assert.isAbove(rings.length, 7)
  })
})

describe.each(Object.keys(repeated))("a repeated timer (set by %s) whose payload changes in a deploy", (kind) => {
  it.each(["unreadable", "fatal"] as const)(
    "keeps firing although its overdue message with the old payload can't be handled (it is %s)",
    async (fault) => {
      const { cluster, count, program, rings } = await open({ init: repeated[kind]! })
      await cluster.pass(6000)
      await cluster.leave("a")
      await cluster.pass(6000)
      Object.assign(program, { text: "new", [fault]: "old" })
      rings.length = 0
      await cluster.form("b")
      await cluster.pass(28_000)
      assert.isAtLeast(count("new"), 5)
      assert.strictEqual(count("old"), fault === "fatal" ? 5 : 0)
    }
  )
})
