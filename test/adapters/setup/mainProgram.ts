/** A program for `Setup.runMain`. Its argument says how its effect ends. */
import { Console, Effect, Layer } from "effect"
import process from "node:process"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Account, Bank, bankNoting } from "./bank.ts"

const wait = Effect.andThen(Console.log("ready"), Effect.never)
/** An open handle, as a server has, keeps the program alive unless it exits. */
const openHandle = Effect.sync(() => setInterval(() => {}, 1000))

const endings: Readonly<Record<string, Effect.Effect<unknown, string>>> = {
  "succeeds": Effect.void,
  "fails": Effect.andThen(openHandle, Effect.fail("out of coffee")),
  "fails after much output": Effect.andThen(Console.log("x".repeat(2_000_000)), Effect.fail("out of coffee")),
  "waits": Effect.andThen(openHandle, wait),
  "fails to close": Effect.ensuring(Effect.andThen(openHandle, wait), Effect.die("out of coffee"))
}

const App = Layer.provide(bankNoting(console.log), Setup.layer({ database: ":memory:" }))
const register = Bank.use((bank) => bank.register("ada", Account, {}))
Setup.runMain(Effect.provide(Effect.andThen(register, endings[process.argv[2]!]!), App))
