// Etcd as a source: nodes announce their addresses on etcd's stand-in.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Discovery } from "@sworm/sworm"
import { etcd } from "@sworm/sworm/discovery"
import { hostname } from "node:os"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { etcdWithClient } from "../../../adapters/discovery/etcd.ts"

const selfAt = (address: string, cluster = "default"): Discovery.Self => ({
  address,
  cluster,
  sign: (said) => said,
  isSigned: () => true
})

/** A source in a scope of its own, which `close` ends. */
const open = (memory: EtcdMemory.EtcdMemory, address: string, cluster?: string) =>
  Effect.gen(function* () {
    const scope = yield* Scope.make()
    const client = yield* memory.client({ name: address, retryFor: 0 })
    const source = yield* etcdWithClient(client).pipe(
      Effect.provideService(Discovery.Self, selfAt(address, cluster)),
      Scope.provide(scope)
    )
    return { ...source, close: Scope.close(scope, Exit.void) }
  })

describe("etcd as a source of addresses", () => {
  it.effect("lists all nodes that have announced themselves, and reports new ones", () =>
    Effect.gen(function* () {
      const memory = yield* EtcdMemory.make
      const a = yield* open(memory, "10.0.0.1:4100")
      let told = 0
      yield* Effect.forkScoped(Stream.runForEach(a.news!, () => Effect.sync(() => void told++)))
      assert.deepStrictEqual(yield* a.look, ["10.0.0.1:4100"])
      const b = yield* open(memory, "0.0.0.0:4200")
      const caller = yield* open(memory, "")
      const stranger = yield* open(memory, "10.0.0.9:4100", "another")
      const both = ["10.0.0.1:4100", `${hostname()}:4200`]
      assert.deepStrictEqual(yield* b.look, both)
      // not of itself
      yield* TestClock.withLive(waitUntil("it tells", () => told === 1, "5 seconds"))
      assert.deepStrictEqual(yield* caller.look, both)
      assert.deepStrictEqual(yield* stranger.look, ["10.0.0.9:4100"])
      yield* b.close
      assert.deepStrictEqual(yield* a.look, ["10.0.0.1:4100"])
    }))

  it.effect("removes lost nodes, and adds them again when they return", () =>
    Effect.gen(function* () {
      const memory = yield* EtcdMemory.make
      const a = yield* open(memory, "10.0.0.1:4100")
      const b = yield* open(memory, "10.0.0.2:4100")
      const both = yield* Effect.andThen(a.look, b.look)
      assert.lengthOf(both, 2)
      yield* TestClock.adjust("5 minutes")
      assert.deepStrictEqual(yield* a.look, both)
      yield* memory.fault("unreachable", { client: "10.0.0.2:4100" })
      yield* TestClock.adjust("31 seconds")
      assert.deepStrictEqual(yield* a.look, ["10.0.0.1:4100"])
      assert.include((yield* Effect.flip(b.look)).detail, "connection refused")
      yield* memory.fault(undefined, { client: "10.0.0.2:4100" })
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual(yield* a.look, both)
    }))

  it.effect("rejects invalid options with their reason", () =>
    Effect.gen(function* () {
      const source = Effect.provideService(etcd({ endpoints: ["no address"] }), Discovery.Self, selfAt(""))
      const error = yield* Effect.catchDefect(source, Effect.succeed)
      assert.match(String(error), /^InvalidInput: Invalid options of Discover.etcd: Cannot make a client/)
    }))
})
