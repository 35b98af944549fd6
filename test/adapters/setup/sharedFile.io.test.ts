// Two nodes share a SQLite file only if both have peers. `secondProgram.real.portable.test.ts` runs them as programs.
import { expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Layer, Scope } from "effect"
import { mkdirSync } from "node:fs"
import * as Setup from "../../../adapters/setup/mod.ts"
import { until } from "../../examples/server.ts"
import { Account, Bank, Live } from "./bank.ts"
import { loggingTo, newFile } from "./support.ts"

const IN_CLUSTER = { listen: "127.0.0.1:0", peers: [] }

/** Starts a node, and returns an effect that deposits a cent. */
const startNode = (database: string, options: Setup.ClusterOptions = {}, log: Array<string> = []) =>
  Effect.map(
    Layer.build(
      Layer.fresh(Live.pipe(Layer.provide(Setup.layer({ database, ...options })), Layer.provide(loggingTo(log))))
    ),
    (services) => Effect.provide(Bank.use((bank) => bank.ensure(Account, "ada", {}).Deposit({ cents: 1 })), services)
  )

for (
  const [title, first, second] of [["a node with peers", {}, IN_CLUSTER], [
    "a standalone node",
    IN_CLUSTER,
    {}
  ]] as const
) {
  it.live(`${title} fails beside a node of the other kind, which keeps working`, () =>
    Effect.gen(function* () {
      const file = yield* newFile
      const deposit = yield* startNode(file, first)
      const error = yield* Effect.flip(startNode(file, { ...second, shutdownTimeout: 200 }))
      expect(error.message).toMatch(/another program runs a node on .* within 200 ms.*listen and peers/)
      expect(yield* deposit).toBe(1)
    }))

  it.live(`${title} starts as soon as a node of the other kind has stopped`, () =>
    Effect.gen(function* () {
      const [file, scope, log] = [yield* newFile, yield* Scope.fork(yield* Effect.scope), [] as Array<string>]
      const deposit = yield* Scope.provide(startNode(file, first), scope)
      const successor = yield* Effect.forkScoped(startNode(file, second, log))
      yield* Effect.promise(() =>
        until("it waits", () => log.some((line) => line.includes("waits up to")), () => log.join())
      )
      yield* Effect.andThen(deposit, Scope.close(scope, Exit.void))
      expect(yield* Effect.flatten(Fiber.join(successor))).toBe(2)
    }))
}

it.live("two nodes with peers start on one file", () =>
  Effect.gen(function* () {
    const [file, log] = [yield* newFile, [] as Array<string>]
    yield* Effect.andThen(startNode(file, IN_CLUSTER), startNode(file, IN_CLUSTER, log))
    expect(log.join()).not.toContain("nother program")
  }))

it.live("a node that can't open the lock file names it, and doesn't start", () =>
  Effect.gen(function* () {
    const file = yield* newFile
    mkdirSync(`${file}-lock`)
    expect((yield* Effect.flip(startNode(file))).message).toContain("bank.db-lock")
  }))
