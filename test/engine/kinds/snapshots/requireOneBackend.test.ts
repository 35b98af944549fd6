// Which starts the mark of a store refuses, and how long the others wait.
import { Clock, Effect, Exit, Logger } from "effect"
import { expect } from "vitest"
import { Node, SnapshotStore } from "../../../../mod.ts"
import {
  GOSSIP,
  HeartbeatAtStart,
  OwnBackend,
  requireOneBackend
} from "../../../../src/durable/store/requireOneBackend.ts"
import {
  encodeHeartbeat,
  HEARTBEAT_KEY,
  readHeartbeat,
  type StoreHeartbeat
} from "../../../../src/model/rows/storeHeartbeat.ts"
import { itVirtual } from "../../../support/virtualTime.ts"

type Store = SnapshotStore.SnapshotStore

const write = (store: Store, mark: Partial<StoreHeartbeat>) =>
  Effect.flatMap(
    Clock.currentTimeMillis,
    (atMs) => store.put(...HEARTBEAT_KEY, encodeHeartbeat({ cluster: "default", node: "other", atMs, ...mark }))
  )

const start = (store: Store, name: string) =>
  requireOneBackend(store).pipe(
    Effect.provideService(HeartbeatAtStart, true),
    Effect.provideService(OwnBackend, name),
    Effect.provide([Node.layer({ id: name }), Logger.layer([])])
  )

const gossip = { backend: GOSSIP }

/** The marks, one every 10 seconds, and what becomes of a node on etcd. */
const cases: Record<string, readonly [ReadonlyArray<Partial<StoreHeartbeat>>, string]> = {
  "its own backend": [[{ backend: "etcd" }, { backend: "etcd" }], "starts after 0 s"],
  "another backend": [[gossip, gossip], "is refused after 10 s"],
  "nodes that take turns": [["a", "b", "c"].map((node) => ({ ...gossip, node })), "is refused after 20 s"],
  "killed nodes of another backend": [[gossip], "starts after 12 s"],
  "a mark of another time": [[{ ...gossip, atMs: 2 ** 50 }], "starts after 0 s"],
  "a running node of another release": [[{}, {}], "is refused after 10 s"],
  "a running node of another release and cluster": [[{ cluster: "old" }, { cluster: "old" }], "is refused after 10 s"],
  "a killed node of another release": [[{}], "starts after 12 s"]
}

for (const [title, [marks, expected]] of Object.entries(cases)) {
  itVirtual(
    `a node starts only if no cluster with another backend is using its store (with ${title}, it ${expected})`,
    () =>
      Effect.gen(function* () {
        const store = SnapshotStore.makeMemory()
        const renewals = Effect.forEach(marks, (mark) => Effect.andThen(write(store, mark), Effect.sleep("10 seconds")))
        yield* Effect.forkScoped(renewals, { startImmediately: true })
        const beganMs = yield* Clock.currentTimeMillis
        const isStarted = yield* Effect.isSuccess(start(store, "etcd"))
        const seconds = Math.round(((yield* Clock.currentTimeMillis) - beganMs) / 1000)
        expect(`${isStarted ? "starts" : "is refused"} after ${seconds} s`).toBe(expected)
        expect((yield* readHeartbeat(store))?.backend === "etcd").toBe(isStarted)
      })
  )
}

itVirtual(
  "the stored name of a backend differs from the plain name, which nodes of older releases expect and write",
  () =>
    Effect.gen(function* () {
      const store = SnapshotStore.makeMemory()
      yield* write(store, gossip)
      const stored = JSON.parse(new TextDecoder().decode(yield* store.get(...HEARTBEAT_KEY)))
      expect(stored.backend).toBe("gossip (protocol 9)")
      yield* store.put(...HEARTBEAT_KEY, new TextEncoder().encode(JSON.stringify({ ...stored, ...gossip })))
      expect(yield* readHeartbeat(store)).toMatchObject({ node: "other", backend: undefined })
    })
)

itVirtual("of two backends that start on one store at the same moment, one is rejected", () =>
  Effect.gen(function* () {
    const memory = SnapshotStore.makeMemory()
    const store: Store = { ...memory, get: (...key) => Effect.tap(memory.get(...key), Effect.sleep(10)) }
    const run = (backend: string) => {
      const renewal = Effect.delay(write(store, { backend, node: backend }), "5 seconds")
      return Effect.exit(Effect.andThen(start(store, backend), Effect.forkScoped(renewal)))
    }
    const exits = yield* Effect.forEach(["etcd", GOSSIP, "etcd"], run, { concurrency: "unbounded" })
    expect(exits.map(Exit.isSuccess)).toEqual([true, false, true])
  }))

itVirtual(
  "a starting node doesn't overwrite another cluster's ownership marker in the store",
  () =>
    Effect.gen(function* () {
      const store = SnapshotStore.makeMemory()
      yield* write(store, { cluster: "staging", backend: "etcd" })
      yield* start(store, "etcd")
      expect((yield* readHeartbeat(store))?.cluster).toBe("staging")
    })
)

itVirtual(
  "a store that doesn't respond doesn't keep a node from starting",
  () => start({ ...SnapshotStore.makeMemory(), get: () => Effect.never }, "etcd")
)
