// Looking names up in etcd: many at once need few requests, and no result is older than its request.
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber, Scope } from "effect"
import type { EtcdClient } from "../../../../adapters/etcd/EtcdClient.ts"
import { storeOf } from "../../../../adapters/etcd/store.ts"
import * as Memory from "../../../../adapters/etcd/memory.ts"
import { KeyLookups } from "../../../../src/membership/strict/keyLookups.ts"

/** Transactions wait for `gate`, if there is one. */
const open = Effect.gen(function* () {
  const memory = yield* Memory.make
  const own = yield* memory.client({ name: "own", retryFor: 0, requestTimeout: "1 second" })
  const other = yield* memory.client({ name: "other" })
  const counts = { transactions: 0, keys: 0 }
  const gate: { now: Effect.Effect<void> } = { now: Effect.void }
  const client: EtcdClient = {
    ...own,
    txn: (transaction) => {
      counts.transactions++
      counts.keys += transaction.then?.length ?? 0
      return Effect.andThen(gate.now, own.txn(transaction))
    }
  }
  const context = yield* Effect.context<never>()
  const scope = yield* Scope.fork(yield* Effect.scope)
  const fork = (effect: Effect.Effect<unknown>) => void Effect.runForkWith(context)(Effect.forkIn(effect, scope))
  const lookups = new KeyLookups(storeOf(client), fork, () => {})
  const look = (key: string) => Effect.map(lookups.read(key), (kv) => kv === undefined ? undefined : text(kv.value))
  return { memory, other, counts, gate, look, scope }
})

const text = (value: Uint8Array): string => new TextDecoder().decode(value)

describe("linearizable look-ups", () => {
  it.effect("need four requests for a thousand concurrent look-ups of three hundred names", () =>
    Effect.gen(function* () {
      const { counts, look, other } = yield* open
      for (let at = 0; at < 300; at += 2) yield* other.put(`name${at}`, String(at))
      const found = yield* Effect.forEach(
        Array.from({ length: 1000 }, (_, at) => at % 300),
        (at) => look(`name${at}`),
        { concurrency: "unbounded" }
      )
      found.forEach((value, at) => assert.strictEqual(value, at % 2 === 0 ? String(at % 300) : undefined))
      assert.isAtMost(counts.transactions, 4)
    }))

  it.effect("never return data that was read before they began", () =>
    Effect.gen(function* () {
      const { counts, gate, look, other } = yield* open
      const free = Deferred.makeUnsafe<void>()
      yield* other.put("name", "old")
      // the first request has been executed, and its response is in flight
      gate.now = Deferred.await(free)
      const first = yield* Effect.forkChild(look("name"), { startImmediately: true })
      while (counts.transactions === 0) yield* Effect.yieldNow
      gate.now = Effect.void
      const second = yield* Effect.forkChild(look("name"), { startImmediately: true })
      yield* other.put("name", "new")
      yield* Deferred.succeed(free, undefined)
      yield* Fiber.join(first)
      assert.strictEqual(yield* Fiber.join(second), "new")
      assert.strictEqual(counts.transactions, 2)
    }))

  it.effect("aren't sent once cancelled, and a cancelled one doesn't affect another for the same name", () =>
    Effect.gen(function* () {
      const { counts, gate, look, other } = yield* open
      const free = Deferred.makeUnsafe<void>()
      yield* other.put("name", "there")
      gate.now = Deferred.await(free)
      const first = yield* Effect.forkChild(look("first"), { startImmediately: true })
      while (counts.transactions === 0) yield* Effect.yieldNow
      const asking = yield* Effect.forEach(
        ["name", "name", "gone"],
        (key) => Effect.forkChild(look(key), { startImmediately: true })
      )
      yield* Fiber.interrupt(asking[0]!)
      yield* Fiber.interrupt(asking[2]!)
      yield* Fiber.interrupt(first)
      yield* Deferred.succeed(free, undefined)
      assert.strictEqual(yield* Fiber.join(asking[1]!), "there")
      // The requests are for "first" and for "name".
      assert.deepStrictEqual(counts, { transactions: 2, keys: 2 })
    }))

  it.effect("fail when their node stops, and aren't interrupted", () =>
    Effect.gen(function* () {
      const { counts, gate, look, scope } = yield* open
      gate.now = Effect.never
      const first = yield* Effect.forkChild(Effect.flip(look("first")), { startImmediately: true })
      while (counts.transactions === 0) yield* Effect.yieldNow
      const second = yield* Effect.forkChild(Effect.flip(look("second")), { startImmediately: true })
      yield* Scope.close(scope, Exit.void)
      for (const asked of [first, second]) assert.strictEqual((yield* Fiber.join(asked)).reason, "Unreachable")
    }))

  it.effect("all fail if their shared request fails, and the next look-up succeeds", () =>
    Effect.gen(function* () {
      const { look, memory, other } = yield* open
      yield* other.put("name", "there")
      yield* memory.fault("unreachable", { client: "own" })
      const failed = yield* Effect.forEach(["name", "name"], (key) => Effect.flip(look(key)), {
        concurrency: "unbounded"
      })
      assert.deepStrictEqual(failed.map(({ reason }) => reason), ["Unreachable", "Unreachable"])
      yield* memory.fault(undefined, { client: "own" })
      assert.strictEqual(yield* look("name"), "there")
    }))
})
