// Invalid arguments of timers are rejected with a clear error, and the largest valid timers can be stored and moved.
import { Cause, Effect, Exit, Layer, Option, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { expect, it } from "vitest"
import { Process, Sworm, SwormError } from "@sworm/sworm"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Clock = Process.make("Clock", { state: Schema.Int, protocol: [Rpc.make("Run"), Rpc.make("Ring")] })
class Clocks extends Sworm.Service<Clocks>()("Clocks", { processes: [Clock], durable: true, placement: steer }) {}

type Code = (timers: Sworm.SelfOf<typeof Clock>["timers"]) => Effect.Effect<unknown>

const open = async () => {
  let code: Code
  let exit: Exit.Exit<unknown>
  const ClockLayer = Clocks.toLayer(Clock, {
    init: () => Effect.succeed(0),
    handlers: {
      Run: (_, { timers }) => Effect.map(Effect.exit(code(timers)), (result) => void (exit = result)),
      Ring: () => Effect.void
    }
  })
  const app = { service: Clocks, layer: Layer.provide(Clocks.layer, ClockLayer) }
  const cluster = new EngineCluster(app, { database: true, strict: () => ({}) })
  await cluster.form("a", "b")
  const run = async (next: Code): Promise<Exit.Exit<unknown>> => {
    code = next
    await cluster.get("a", (clocks) => clocks.ensure(Clock, "one@a", {}).Run())
    return exit
  }
  return { cluster, run }
}

it.each<[RegExp, Code]>([
  [/delay.*NaN is not allowed/, (timers) => timers.after("Ring", NaN)],
  [/delay.*seconds.*NaN/, (timers) => timers.after("Ring", { seconds: NaN })],
  [/delay.*"soon"/, (timers) => timers.after("Ring", "soon" as never)],
  [/delay.*For months and years/, (timers) => timers.after("Ring", { months: 1, days: 0 } as never)],
  [/period.*For months and years/, (timers) => timers.every("Ring", { years: 1, days: 1 } as never)],
  [/time.*give a Date/, (timers) => timers.at("Ring", { year: 2030, valueOf: () => Date.UTC(2030, 0) } as never)],
  [/period.*NaN/, (timers) => timers.every("Ring", NaN)],
  [/time.*NaN/, (timers) => timers.at("Ring", new Date(NaN))],
  [/time.*give a Date/, (timers) => timers.at("Ring", "2030-01-01" as never)],
  [/cron.*Cron.parseUnsafe/, (timers) => timers.cron!("Ring", "0 9 * * *" as never)],
  [/at most 1024 bytes/, (timers) => timers.after("Ring", 1, undefined, { id: "я".repeat(513) })],
  [/7 is not allowed/, (timers) => timers.after("Ring", 1, undefined, { id: 7 as never })]
])("invalid timer arguments are rejected with InvalidInput, and the message matches %s", async (message, code) => {
  const exit = await (await open()).run(code)
  const error = Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
  expect(error).toBeInstanceOf(SwormError.InvalidInput)
  expect(String(error)).toMatch(message)
})

it("a delay that ended months ago is accepted, like any other negative delay", async () => {
  const exit = await (await open()).run((timers) => timers.after("Ring", { months: -2, days: -3 } as never))
  expect(exit._tag).toBe("Success")
})

it("a process moves with 64 timers whose ids have the largest size", async () => {
  const { cluster, run } = await open()
  const ids = Array.from({ length: 64 }, (_, n) => `${n}`.padEnd(1024, "x"))
  for (const delay of ["1 hour", "2 hours"] as const) {
    await run((timers) => Effect.forEach(ids, (id) => timers.after("Ring", delay, undefined, { id })))
  }
  expect((await cluster.ended(cluster.moving("one@a", "b", "a")))._tag).toBe("Success")
  const due = await run((timers) => Effect.filter(ids, (id) => Effect.map(timers.dueAt!(id), Option.isSome)))
  expect(due).toEqual(Exit.succeed(ids))
})
