// A record that a node has just read or written is replaced without a read, and never by mistake.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import { NameWriter } from "../../../../src/durable/names/nameWriter.ts"
import { RecentRecords } from "../../../../src/durable/names/recentRecords.ts"
import { StoreAccess } from "../../../../src/durable/names/storeAccess.ts"
import type { NameRecords } from "../../../../src/model/rows/nameRecords.ts"
import type { Claim } from "../../../../src/protocol/rules/claims.ts"
import type { NameWrite } from "../../../../src/protocol/rules/durableNames.ts"
import { withLife } from "../../../../src/protocol/rules/lives.ts"
import { Timings } from "../../../../src/process/load/callLatency.ts"
import { idleLoadMonitor } from "../../idleLoadMonitor.ts"

const registrationsOf = (life: number): ReadonlyArray<string> => withLife([`registration ${life}`], life)

const claimAt = (epoch: number, life = 1): Claim => ({
  ...{ epoch, start: 1, continuity: 1, mode: "live", registrations: registrationsOf(life) },
  ...{ merged: [], groups: [], spec: undefined, metadata: undefined }
})

/** The writer of a node. Each write returns its outcome, and the operations of the store that it has taken. */
const writerOn = (store: NameRecords, holder: string) => {
  const clock = { nowMs: 0 }
  const operations: Array<string> = []
  const counted: NameRecords = {
    ...store,
    read: (...args) => (operations.push("read"), store.read(...args)),
    write: (...args) => (operations.push("write"), store.write(...args))
  }
  const writer = new NameWriter({
    access: new StoreAccess(counted, {} as never, {
      nowMs: () => 0,
      fork: () => {},
      timings: new Timings(() => 0),
      loadMonitor: idleLoadMonitor()
    }),
    recent: new RecentRecords(() => clock.nowMs),
    fork: (effect) => void Effect.runFork(effect),
    refused: () => {}
  })
  const write = (change: Partial<NameWrite>): Effect.Effect<string> =>
    Effect.suspend(() => {
      writer.put("S", "n", { holder, atMs: 0, claim: undefined, ended: [], deletedEpoch: 0, ...change })
      return Effect.map(writer.settled("S", "n")!, (outcome) => `${outcome}: ${operations.splice(0).join(" ")}`)
    })
  return {
    clock,
    writer,
    claim: (epoch: number, life?: number) => write({ claim: claimAt(epoch, life) }),
    end: (epoch: number) => write({ ended: registrationsOf(1), deletedEpoch: epoch })
  }
}

const twoWriters = () => {
  const store = SnapshotStore.makeMemory().names
  return { store, a: writerOn(store, "a@1"), b: writerOn(store, "b@1") }
}

it.effect("a name record is read before a write only if it is not cached", () =>
  Effect.gen(function* () {
    const { a } = twoWriters()
    assert.deepStrictEqual([yield* a.claim(1), yield* a.claim(2)], ["written: read write", "written: write"])
    a.clock.nowMs += 3_600_000
    assert.strictEqual(yield* a.claim(3), "written: read write")
  }))

it.effect("a cached name record that another node has replaced is read again", () =>
  Effect.gen(function* () {
    const { a, b } = twoWriters()
    yield* Effect.all([a.claim(1), b.claim(5)])
    assert.strictEqual(yield* a.claim(2), "outdated: write read")
  }))

it.effect("a registry entry that matches the cached name record is still compared with the record in the store", () =>
  Effect.gen(function* () {
    const { a, b } = twoWriters()
    yield* Effect.all([a.claim(1), b.claim(5)])
    assert.strictEqual(yield* a.claim(1), "outdated: read")
  }))

it.effect("a deleted name's record is not mistaken for a later one with the same revision", () =>
  Effect.gen(function* () {
    const { a, b, store } = twoWriters()
    yield* Effect.all([a.end(1), store.forget(1), b.claim(5, 5)])
    assert.strictEqual(yield* a.end(2), "written: read write")
    assert.lengthOf(yield* store.list("S", { limit: 1 }), 1)
  }))

it.effect("more name records than fit into one batch are all written", () =>
  Effect.gen(function* () {
    const { a: { writer }, store } = twoWriters()
    const write = { holder: "a@1", atMs: 0, claim: claimAt(1), ended: [], deletedEpoch: 0 }
    for (let at = 0; at <= 1000; at++) writer.put("S", `n${at}`, write)
    assert.strictEqual(yield* writer.settled("S", "n1000")!, "written")
    assert.lengthOf(yield* store.list("S", { limit: 2000 }), 1001)
  }))
