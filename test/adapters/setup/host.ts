/**
 * A program with two nodes and a server's open handle. Its arguments are another listener for signals, and a call's length.
 * With `starting` instead of a listener, a third node makes the call while it starts.
 */
import { Layer } from "effect"
import process from "node:process"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Account, Bank, bankNoting } from "./bank.ts"

const [listener, ms] = process.argv.slice(2)
const server = setInterval(() => {}, 1000)
const start = () => Setup.start(bankNoting(console.log), { database: ":memory:", signals: true })
const nodes = [await start(), await start()] as const

const endIfAlone = () => {
  if (process.listenerCount("SIGTERM") > 1) return
  process.off("SIGTERM", endIfAlone)
  process.kill(process.pid, "SIGTERM")
}
if (listener === "signal-exit") {
  Reflect.set(globalThis, Symbol.for("signal-exit emitter"), { count: 1 })
  process.on("SIGTERM", endIfAlone)
}
if (listener === "raises again") process.once("SIGTERM", () => process.kill(process.pid, "SIGTERM"))
if (listener === "SIGINT" || listener === "SIGTERM") {
  process.once(listener, async () => {
    console.log("closing")
    await Promise.all(nodes.map(({ close }) => close()))
    setTimeout(() => process.exitCode = 7)
    clearInterval(server)
  })
}

await nodes[0].sworm(Bank).register("idle", Account, {})
if (listener === "starting") {
  const slowLayer = Layer.effectDiscard(Bank.use((bank) => bank.ensure(Account, "busy", {}).Wait({ ms: Number(ms) })))
  await Setup.start(Layer.provide(slowLayer, bankNoting(console.log)), { database: ":memory:", signals: true })
}
await nodes[1].sworm(Bank).ensure(Account, "busy", {}).Wait({ ms: Number(ms) })
console.log("answered")
