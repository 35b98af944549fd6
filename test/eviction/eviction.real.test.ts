// Nightly only.
// Nodes in OS processes die on PostgreSQL and etcd. Their leases outlast the tests, so only an eviction frees their names.
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { existsSync } from "node:fs"
import type { SetupOptions } from "@sworm/sworm/setup"
import { freeAddress } from "../cluster/proxy.ts"
import { waitUntil } from "../cluster/wait.ts"
import { startServers, withEtcd } from "../adapters/etcd/servers.ts"
import { onOneServer } from "../adapters/postgres/databases.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { needing, onLinux, onNode } from "../support/needs.ts"
import { type Child, markerOf, removeMarker, startChild } from "./children.ts"

const PATIENT = { leaseTtl: "10 minutes", requestTimeout: "20 seconds", handshakeTimeout: "20 seconds" } as const

const startNode = Effect.fnUntraced(function* (options: SetupOptions) {
  const child = yield* startChild("node", "nodeProgram.ts")
  const port = yield* Effect.acquireRelease(child.ask<string>("start", { ...PATIENT, ...options }), removeMarker)
  return { ...child, port }
})

const hasPeers = (node: Child, count: number) =>
  waitUntil(`the node has ${count} peers`, Effect.map(node.ask("peers"), (peers) => peers === count))

const hasEvicted = (node: Child, why: string) =>
  waitUntil(`the node has logged "${why}"`, () => node.output().includes(`"victim" is ended early: ${why}`))

/** Starts two nodes. The counter `name` runs on the victim, and is at 1. */
const startPair = Effect.fnUntraced(function* (options: SetupOptions, ofVictim: SetupOptions = options) {
  const [survivor, victim] = yield* Effect.all([
    startNode({ ...options, id: "survivor" }),
    startNode({ ...ofVictim, id: "victim" })
  ], { concurrency: 2 })
  yield* Effect.all([hasPeers(survivor, 1), hasPeers(victim, 1)])
  const name = yield* waitUntil(
    "a name is on the victim",
    Effect.suspend(() => {
      const name = crypto.randomUUID()
      return Effect.map(survivor.ask("where", name), (id) => id === "victim" && name)
    })
  )
  assert.strictEqual(yield* survivor.ask("add", name), 1)
  return { name, survivor, victim }
})

const cases = (backend: Effect.Effect<SetupOptions, unknown, Scope.Scope>): void => {
  it.live("is evicted by another node on its machine, or by its successor at the same address", () =>
    Effect.gen(function* () {
      const [options, listen] = [yield* backend, yield* freeAddress]
      const { name, survivor, victim } = yield* startPair({ ...options, listen }, options)
      yield* victim.kill
      yield* hasEvicted(survivor, "its program has ended")
      assert.strictEqual(yield* survivor.ask("add", name), 2)
      yield* waitUntil("the marker is removed", () => !existsSync(markerOf(victim.port)))
      yield* survivor.kill
      const successor = yield* startNode({ ...options, id: "survivor", listen })
      assert.strictEqual(yield* successor.ask("add", name), 3)
    }))

  it.live("is evicted after its exit notice if its port can't prove its death", () =>
    Effect.gen(function* () {
      const { name, survivor, victim } = yield* startPair(yield* backend)
      yield* removeMarker(victim.port)
      yield* victim.end("an uncaught exception")
      yield* hasEvicted(survivor, "its program has exited")
      assert.strictEqual(yield* survivor.ask("add", name), 2)
    }))

  it.live("is evicted without a proof of death if all members have evictOnSuspicion", () =>
    Effect.gen(function* () {
      const { name, survivor, victim } = yield* startPair({ ...yield* backend, evictOnSuspicion: true })
      yield* removeMarker(victim.port)
      yield* victim.kill
      yield* hasEvicted(survivor, "its port refuses")
      assert.strictEqual(yield* survivor.ask("add", name), 2)
    }))
}

needing(onNode, onLinux, withPostgres).describe("a dead node", () => {
  const onPostgres = Effect.map(onOneServer()(), ({ url }) => ({ database: url }))

  describe("on PostgreSQL", () => cases(onPostgres))

  needing(withEtcd).describe(
    "on etcd",
    () =>
      cases(Effect.zipWith(onPostgres, startServers(), (options, { endpoints }) => ({ ...options, etcd: endpoints })))
  )

  it.live("keeps its lease without a proof of death if only the other node has evictOnSuspicion", () =>
    Effect.gen(function* () {
      const options = yield* onPostgres
      const { survivor, victim } = yield* startPair({ ...options, evictOnSuspicion: true }, options)
      yield* removeMarker(victim.port)
      yield* victim.kill
      yield* hasPeers(survivor, 0)
      // A suspect has a third of this time. A busy machine can only hide a wrong eviction.
      yield* Effect.sleep("1500 millis")
      assert.notInclude(survivor.output(), "is ended early")
    }))
})
