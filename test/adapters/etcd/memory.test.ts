// The client's contract on the in-memory etcd, in simulated time, and each kind of fault that it can inject.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Duration, Effect, Fiber, Layer, Redacted, type Scope } from "effect"
import { TestClock } from "effect/testing"
import type { EtcdLimits } from "../../../adapters/etcd/client.ts"
import { Endpoints } from "../../../adapters/etcd/endpoints.ts"
import { EtcdClient } from "../../../adapters/etcd/EtcdClient.ts"
import * as Memory from "../../../adapters/etcd/memory.ts"
import { Session } from "../../../adapters/etcd/session.ts"
import { type Bed, brief, cases, fails, watching } from "./contract.ts"
import { inMemory, testLogins } from "./logins.ts"
import { stub } from "../../support/stubs.ts"
import { adjustUntil } from "../../support/testClock.ts"

/** Time passes for as long as it takes. */
const passing = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E, Scope.Scope> =>
  Effect.gen(function* () {
    const fiber = yield* Effect.forkScoped(effect)
    yield* adjustUntil("it ends", Effect.sync(() => fiber.pollUnsafe() !== undefined))
    return yield* Fiber.join(fiber)
  })

const took = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<number, E, Scope.Scope> =>
  Effect.gen(function* () {
    const { currentTimeMillis } = yield* TestClock.testClockWith(Effect.succeed)
    const before = yield* currentTimeMillis
    yield* passing(effect)
    return (yield* currentTimeMillis) - before
  })

const bedOf = (memory: Memory.EtcdMemory): Bed => ({
  client: (options) => memory.client(options),
  restart: memory.disconnect,
  away: (meanwhile) => Effect.ensuring(Effect.andThen(memory.fault("unreachable"), meanwhile), memory.fault(undefined)),
  until: adjustUntil
})

describe("the in-memory etcd fulfils the client's contract", () => {
  for (const [name, run] of cases) {
    it.effect(name, () => Effect.flatMap(Memory.make, (memory) => run(bedOf(memory), "test/")))
  }
})

const two: ReadonlyArray<string> = ["http://one", "http://two"]

const open = (options: Memory.MemoryClientOptions = {}) =>
  Effect.gen(function* () {
    const memory = yield* Memory.make
    return { memory, client: yield* memory.client({ retryFor: 0, ...options }) }
  })

describe("an etcd client during a fault", () => {
  it.effect("of a silent member: reads time out, and writes have an unknown outcome", () =>
    Effect.gen(function* () {
      const { client, memory } = yield* open({ requestTimeout: "3 seconds" })
      yield* memory.fault("silent")
      assert.strictEqual(yield* took(fails(client.get("a"), "Timeout")), 3000)
      assert.strictEqual(yield* took(fails(client.put("a", "1"), "Timeout", true)), 3000)
      yield* passing(fails(client.txn({ then: [{ put: "a", value: "1" }] }), "Timeout", true))
      yield* passing(
        fails(client.txn({ when: [{ key: "a", version: 1 }], then: [{ range: { key: "a" } }] }), "Timeout")
      )
      yield* passing(fails(client.grant(5), "Timeout", true))
      yield* passing(fails(client.keepAlive("1"), "Timeout"))
      yield* memory.fault(undefined)
      assert.isUndefined(yield* client.get("a"))
    }))

  it.effect("that loses a response: the write has happened, and its outcome is unknown to the client", () =>
    Effect.gen(function* () {
      const { client, memory } = yield* open({ retryFor: "1 minute", endpoints: two })
      yield* client.get("a")
      yield* memory.fault("answerLost")
      const error = yield* fails(client.put("a", "1"), "Unreachable", true)
      assert.match(error.message, /may have been done/)
      yield* memory.fault(undefined)
      assert.strictEqual((yield* client.get("a"))?.version, 1)
    }))

  it.effect("uses the next endpoint immediately for requests that were not sent, and keeps the one that works", () =>
    Effect.gen(function* () {
      const { client, memory } = yield* open({ retryFor: "5 seconds", endpoints: two })
      yield* memory.fault("unreachable", { endpoint: "http://one" })
      yield* client.put("a", "1")
      assert.strictEqual((yield* client.status).endpoint, "http://two")
      yield* memory.fault(undefined, { endpoint: "http://one" })
      assert.strictEqual((yield* client.status).endpoint, "http://two")
      yield* memory.fault("noLeader", { endpoint: "http://two" })
      yield* client.put("a", "2")
      assert.strictEqual((yield* client.status).endpoint, "http://one")
      yield* memory.fault("silent", { endpoint: "http://one" })
      // a write that may have been done is not repeated, but the next one goes elsewhere
      yield* memory.fault(undefined, { endpoint: "http://two" })
      yield* passing(fails(client.put("a", "3"), "Timeout", true))
      yield* client.put("a", "4")
      assert.strictEqual((yield* client.get("a"))?.version, 3)
    }))

  it.effect("changes the endpoint once if many requests fail there", () =>
    Effect.gen(function* () {
      const endpoints = [...two, "http://three"]
      const { client, memory } = yield* open({ retryFor: "5 seconds", endpoints })
      yield* memory.fault("silent", { endpoint: "http://one" })
      yield* passing(Effect.all([client.get("a"), client.get("b")], { concurrency: 2 }))
      assert.strictEqual((yield* client.status).endpoint, "http://two")
    }))

  it.effect("renews a lease at the next endpoint, without waiting for a silent one", () =>
    Effect.gen(function* () {
      const { client, memory } = yield* open({ retryFor: "5 seconds", endpoints: two })
      const { id: lease } = yield* client.grant(5)
      yield* memory.fault("silent", { endpoint: "http://one" })
      assert.strictEqual(yield* took(client.keepAlive(lease)), 260)
      assert.strictEqual((yield* client.status).endpoint, "http://two")
      yield* memory.fault(undefined, { endpoint: "http://one" })
      yield* memory.fault("silent")
      const waiting = yield* Effect.forkScoped(client.keepAlive(lease))
      for (let at = 0; at < 30; at++) yield* TestClock.adjust(100)
      assert.isUndefined(waiting.pollUnsafe())
      yield* memory.fault(undefined)
      assert.isAtMost(yield* took(Fiber.join(waiting)), 260)
    }))

  it.effect("without a leader: gets only serializable reads and the status", () =>
    Effect.gen(function* () {
      const { client, memory } = yield* open()
      yield* client.put("a", "1")
      yield* memory.fault("noLeader")
      yield* fails(client.put("a", "2"), "NoLeader")
      yield* fails(client.get("a"), "NoLeader")
      assert.strictEqual((yield* client.get("a", { serializable: true }))?.version, 1)
      yield* client.status
    }))

  it.effect("of a full database: can delete, while puts and new leases fail with NoSpace", () =>
    Effect.gen(function* () {
      const { client, memory } = yield* open({ retryFor: "1 minute" })
      yield* client.put("a", "1")
      yield* memory.fault("full")
      yield* fails(client.put("a", "2"), "NoSpace")
      yield* fails(client.txn({ then: [{ put: "a", value: "2" }] }), "NoSpace")
      yield* fails(client.grant(5), "NoSpace")
      assert.strictEqual((yield* client.deleteRange({ key: "a" })).deleted, 1)
    }))

  it.effect("retries requests with delays until they succeed, or until `retryFor` has passed", () =>
    Effect.gen(function* () {
      const { client, memory } = yield* open({ retryFor: "5 seconds", endpoints: two })
      yield* memory.fault("unreachable")
      const ms = yield* took(fails(client.put("a", "1"), "Unreachable"))
      assert.isAbove(ms, 2000)
      assert.isAtMost(ms, 5000)
      const waiting = yield* Effect.forkScoped(client.put("a", "1"))
      yield* TestClock.adjust("1 second")
      assert.isUndefined(waiting.pollUnsafe())
      yield* memory.fault(undefined)
      yield* passing(Fiber.join(waiting))
      assert.strictEqual((yield* client.get("a"))?.version, 1)
    }))

  it.effect("of a slow member: gets late responses", () =>
    Effect.gen(function* () {
      const { client, memory } = yield* open()
      yield* memory.fault({ slow: "1 second" }, { client: "client" })
      assert.strictEqual(yield* took(client.put("a", "1")), 1000)
      yield* memory.fault({ slow: "3 seconds" }, { client: "client" })
      yield* passing(fails(client.put("a", "1"), "Timeout", true))
      const other = yield* memory.client({ name: "other" })
      assert.isDefined(yield* other.get("a"))
    }))
})

describe("a watch during a fault", () => {
  const watched = (options: EtcdLimits & { readonly endpoints?: ReadonlyArray<string> } = {}) =>
    Effect.gen(function* () {
      const { client, memory } = yield* open({ name: "watcher", ...options })
      const other = yield* memory.client()
      const seen = yield* watching(client.watch({ prefix: "a" }))
      yield* adjustUntil("it is there", Effect.sync(() => seen.batches.length === 1))
      return { memory, other, seen }
    })

  it.effect("replaces a silent connection after `watchIdle`", () =>
    Effect.gen(function* () {
      const { memory, other, seen } = yield* watched({ watchIdle: "10 seconds", endpoints: two })
      yield* memory.fault("silent", { endpoint: "http://one" })
      yield* other.put("a", "1")
      yield* TestClock.adjust(9000)
      assert.deepStrictEqual(seen.events(), [])
      // the limit, the time that an endpoint has to answer, and a little wait
      yield* TestClock.adjust(1000 + 2000 + 50)
      assert.deepStrictEqual(brief(seen.events(), ""), ["put a 1"])
    }))

  it.effect("is renewed again and again while nothing changes, without losing anything", () =>
    Effect.gen(function* () {
      const { other, seen } = yield* watched({ watchIdle: "10 seconds" })
      for (const value of ["1", "2", "3"]) {
        yield* TestClock.adjust("35 seconds")
        yield* other.put("a", value)
        yield* adjustUntil("it sees", Effect.sync(() => seen.events().length === Number(value)))
      }
      assert.deepStrictEqual(brief(seen.events(), ""), ["put a 1", "put a 2", "put a 3"])
    }))

  it.effect("fails after `watchRetryFor` if it can't be opened again", () =>
    Effect.gen(function* () {
      const { memory, seen } = yield* watched({ watchRetryFor: "30 seconds" })
      yield* memory.fault("unreachable", { client: "watcher" })
      yield* TestClock.adjust("25 seconds")
      assert.isUndefined(seen.error())
      yield* TestClock.adjust("5 seconds")
      assert.strictEqual(seen.error()?.reason, "Unreachable")
    }))

  it.effect("fails with Compacted if the revisions that it has missed were compacted", () =>
    Effect.gen(function* () {
      const { memory, other, seen } = yield* watched()
      yield* memory.fault("unreachable", { client: "watcher" })
      yield* other.put("a", "1")
      const { revision } = yield* other.put("a", "2")
      yield* other.compact(revision)
      yield* memory.fault(undefined, { client: "watcher" })
      yield* adjustUntil("it fails", Effect.sync(() => seen.error() !== undefined))
      assert.deepStrictEqual([seen.error()?.reason, seen.error()?.compactRevision], ["Compacted", revision])
    }))

  it.effect("reports progress once for each revision", () =>
    Effect.gen(function* () {
      const { memory, other, seen } = yield* watched()
      const { revision } = yield* other.put("b", "not watched")
      for (let times = 0; times < 2; times++) {
        yield* memory.progress
        yield* adjustUntil("it is told", Effect.sync(() => seen.batches.length === 2))
      }
      assert.deepStrictEqual(seen.batches[1], { revision, events: [] })
    }))

  it.effect("switches to another etcd member if its own has lost its leader", () =>
    Effect.gen(function* () {
      const { memory, other, seen } = yield* watched({ endpoints: two })
      yield* memory.fault("noLeader", { endpoint: "http://one" })
      yield* other.put("a", "1")
      yield* adjustUntil("it sees", Effect.sync(() => seen.events().length === 1))
    }))
})

describe("the layers of the in-memory etcd", () => {
  it.effect("share one memory among their clients", () =>
    Effect.gen(function* () {
      const memory = yield* Memory.EtcdMemory
      const client = yield* EtcdClient
      yield* client.put("a", "1")
      const other = yield* memory.client()
      assert.strictEqual((yield* other.get("a"))?.version, 1)
    }).pipe(Effect.provide(Layer.provideMerge(Memory.layerClient(), Memory.layer))))

  it.effect("end a lease to the millisecond", () =>
    Effect.gen(function* () {
      const { client } = yield* open()
      const { id: lease } = yield* client.grant(5)
      yield* client.put("a", "1", { lease })
      yield* TestClock.adjust(Duration.millis(4999))
      assert.strictEqual((yield* client.keepAlive(lease)).ttlSeconds, 5)
      yield* TestClock.adjust(4999)
      assert.isDefined(yield* client.get("a"))
      yield* TestClock.adjust(1)
      assert.isUndefined(yield* client.get("a"))
    }))
})

describe("users of the in-memory etcd", () => testLogins(inMemory))

describe("a login token", () => {
  /** Returns a session whose logins get the tokens "1", "2" and so on, and a list of the tokens that its writes send. */
  const rejecting = (...rejected: ReadonlyArray<string>) =>
    Effect.map(Clock.Clock, (clock) => {
      const sent: Array<string> = []
      let logins = 0
      const post = (_: string, { headers, path }: { headers: { authorization: string }; path: string }) =>
        Effect.suspend((): Effect.Effect<unknown, unknown> => {
          if (path.endsWith("authenticate")) return Effect.as(Effect.yieldNow, { token: `${++logins}` })
          sent.push(headers.authorization)
          const refusal = { _tag: "Refused", status: 401, code: 16, detail: "etcdserver: invalid auth token" }
          return rejected.includes(headers.authorization) ? Effect.fail(refusal) : Effect.succeed({})
        })
      const options = { requestTimeoutMs: 1000, retryForMs: 0, user: "root", password: Redacted.make("toor") }
      const session = new Session(stub({ post }), new Endpoints(["http://one"]), options, clock)
      const request = { operation: "put", path: "/put", body: {}, decode: () => Effect.void, isRepeatable: false }
      return { sent, write: session.sendRequest(request) }
    })

  it.effect("is shared by concurrent and later requests", () =>
    Effect.gen(function* () {
      const { sent, write } = yield* rejecting()
      yield* Effect.andThen(Effect.all([write, write], { concurrency: 2 }), write)
      assert.deepStrictEqual(sent, ["1", "1", "1"])
    }))

  it.effect("is replaced if etcd rejects it, and even a write is sent again", () =>
    Effect.gen(function* () {
      const { sent, write } = yield* rejecting("1")
      yield* Effect.andThen(write, write)
      assert.deepStrictEqual(sent, ["1", "2", "2"])
    }))

  it.effect("is replaced only once per attempt, and is never sent again after a rejection", () =>
    Effect.gen(function* () {
      const { sent, write } = yield* rejecting("1", "2")
      yield* Effect.andThen(fails(write, "Unauthenticated"), write)
      assert.deepStrictEqual(sent, ["1", "2", "3"])
    }))
})
