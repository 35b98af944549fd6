/**
 * A program that logs all the time, and whose process takes a while to stop. Its arguments are the way in which it
 * handles signals, and a file in which it records its progress.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Effect, Layer, Schedule } from "effect"
import { appendFileSync } from "node:fs"
import process from "node:process"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Memory, Process, Sworm } from "../../../mod.ts"

const [handling, file] = process.argv.slice(2)
const record = (event: string): void => appendFileSync(file!, `${event}\n`)

// The `console` of Deno and Bun hides write errors, but loggers that write to the streams get those errors.
const talk = (): void => {
  console.log("console")
  process.stdout.write("stdout\n")
  process.stderr.write("stderr\n")
}
const talkForAWhile = Effect.repeat(Effect.sync(talk), { schedule: Schedule.spaced(20), times: 10 })

const Talker = Process.make("Talker", { protocol: [] })
class Talkers extends Sworm.Service<Talkers>()("Talkers", { processes: [Talker], durable: false }) {}
const Live = Layer.effectDiscard(Talkers.use((talkers) => talkers.register("one", Talker, {}))).pipe(
  Layer.provide(Talkers.layer),
  Layer.provide(Talkers.toLayer(Talker, {
    init: () => Effect.void,
    handlers: {},
    stop: () => Effect.map(talkForAWhile, () => record("stopped"))
  }))
)

if (handling === "runMain") {
  const serve = Effect.andThen(Effect.sync(() => record("ready")), Effect.forever(talkForAWhile))
  NodeRuntime.runMain(Effect.provide(serve, Layer.provide(Live, Memory.layer)))
} else {
  const node = await Setup.start(Live, { database: ":memory:", signals: handling === "signals" })
  if (handling === "listener") {
    process.once("SIGINT", () => Effect.runPromise(talkForAWhile).then(node.close).then(() => process.exit()))
  }
  setInterval(talk, 20)
  record("ready")
}
