/**
 * A program for `sworm run`, whose process has a slow `stop` hook. It takes these arguments:
 *
 * - `windows` imitates that system, on which a program that signals itself is killed.
 * - `own` handles SIGTERM in the program, and uses the layers without `Setup`.
 * - `managed` listens for the messages of a process manager.
 * - `forks` first runs itself as a child, and prints that child's messages.
 * - `ends` closes the node and does nothing else, and `stays` closes the node and keeps running.
 */
import { Console, Effect, Layer, ManagedRuntime } from "effect"
import { fork } from "node:child_process"
import { once } from "node:events"
import process from "node:process"
import { Process, Sworm } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Setup from "@sworm/sworm/setup"
import * as WebSocketTransport from "@sworm/sworm/websocket"

const has = (argument: string): boolean => process.argv.includes(argument)

if (has("windows")) {
  const kill = process.kill.bind(process)
  Object.defineProperty(process, "platform", { value: "win32" })
  process.kill = (pid) => kill(pid, "SIGKILL")
}

if (has("managed")) process.on("message", () => {})

if (has("forks")) {
  const child = fork(process.argv[1]!, ["ends"], { silent: true })
  child.on("message", (message) => console.log("the child has sent", message))
  const [code] = await once(child, "close")
  console.log(`the child has exited with ${code}`)
}

const Job = Process.make("Job", { protocol: [] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: false }) {}
const JobLayer = Jobs.toLayer(Job, {
  init: () => Effect.void,
  handlers: {},
  stop: () => Effect.delay(Console.log("the hook has finished"), "100 millis")
})
const Live = Layer.provide(Jobs.layer, JobLayer)
const register = Effect.flatMap(Jobs, (jobs) => jobs.register("job", Job, {}))

if (has("own")) {
  const runtime = ManagedRuntime.make(
    Live.pipe(Layer.provide(Gossip.layer()), Layer.provide(WebSocketTransport.layer()))
  )
  process.once("SIGTERM", () => void runtime.dispose())
  await runtime.runPromise(register)
} else {
  const node = await Setup.start(Live, { database: ":memory:", signals: true })
  await node.run(register)
  if (has("ends") || has("stays")) await node.close()
  if (has("stays")) setInterval(() => {}, 1000)
}
console.log("has started")
