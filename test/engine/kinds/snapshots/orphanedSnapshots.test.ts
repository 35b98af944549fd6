import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import type { Core } from "../../../../src/node/core.ts"
import { nodeOf, type SectionId, sectionId } from "../../../../src/protocol/rules/ids.ts"
import { type Snapshot, SnapshotTable } from "../../../../src/protocol/rules/snapshots.ts"
import { keyOf } from "../../../../src/protocol/table/keyOf.ts"
import { OrphanedSnapshots } from "../../../../src/replicas/orphanedSnapshots.ts"
import { SnapshotSender } from "../../../../src/replicas/snapshotSender.ts"
import { stub, timeParts, times } from "../../../support/stubs.ts"

/**
 * A node that holds a snapshot of each of these sizes. The host "small" has room for snapshots below 10 bytes, and "silent"
 * doesn't respond.
 */
const replicaBeside = Effect.fnUntraced(function* (hostIds: ReadonlyArray<string>, sizes: ReadonlyArray<number> = [1]) {
  const asked: Array<string> = []
  const goneIds = new Set(["dead"])
  const ask = (id: string, _: unknown, { snapshot }: { snapshot: { state: Uint8Array } }) => {
    const outcome = id === "small" && snapshot.state.byteLength >= 10 ? "full" : "kept"
    asked.push(outcome === "full" ? "rejected" : id)
    return id === "silent" ? Effect.fail({}) : Effect.succeed({ outcome })
  }
  const hosts = ["self", ...hostIds].map((id, hash) => ({ id, hash, section: sectionId(id, 1) }))
  const holder = sectionId("dead", 1)
  const core = stub<Core>({
    hosts: { of: () => hosts.filter(({ id }) => !goneIds.has(id)) },
    parts: {
      ...yield* timeParts,
      node: hosts[0],
      memory: { usageRatio: () => 0 },
      directory: {
        isGone: (section: SectionId) => goneIds.has(nodeOf(section)),
        view: () => ({ claims: [{ section: holder, claim: {} }] })
      }
    }
  })
  const table = new Map(sizes.map((size, at) => [keyOf("s", `${at}`), [{ holder, state: new Uint8Array(size) }]]))
  const orphaned = new OrphanedSnapshots(
    core,
    stub({ of: (key: string) => table.get(key) }),
    new SnapshotSender(stub({ ask }), 256 * 1024)
  )
  for (const at of sizes.keys()) orphaned.add("s", `${at}`)
  return { asked, goneIds, orphaned }
})

it.effect("a replica copies a snapshot after ten seconds without an instance, and again if that copy is lost", () =>
  Effect.gen(function* () {
    const { asked, goneIds, orphaned } = yield* replicaBeside(["x", "y"])
    yield* TestClock.adjust("9 seconds")
    expect(asked).toEqual([])
    yield* TestClock.adjust("1 minute")
    expect(asked).toHaveLength(1)
    goneIds.add(asked[0]!)
    orphaned.add("s", "0")
    yield* TestClock.adjust("5 seconds")
    expect(asked.toSorted()).toEqual(["x", "y"])
  }))

it.effect("a replica asks a silent host once in each round, until the process has an instance", () =>
  Effect.gen(function* () {
    const { asked, orphaned } = yield* replicaBeside(["silent"], [1, 1])
    yield* TestClock.adjust("20 seconds")
    for (const name of "01") orphaned.delete(keyOf("s", name))
    yield* TestClock.adjust("1 minute")
    expect(asked).toEqual(times(3, () => "silent"))
  }))

it.effect("a host without room for large snapshots still gets the small ones", () =>
  Effect.gen(function* () {
    const { asked } = yield* replicaBeside(["small"], [50, 50, 1, 50, 1])
    yield* TestClock.adjust("10 seconds")
    expect(asked).toEqual(["rejected", "small", "small"])
    yield* TestClock.adjust("1 minute")
    expect(asked.slice(3)).toEqual(["rejected"])
  }))

it.effect("a node accepts spare copies only well below its memory limit, and drops them before it is full", () =>
  Effect.gen(function* () {
    let usageRatio = 0.6
    const parts = {
      ...yield* timeParts,
      node: {},
      memory: { usageRatio: () => usageRatio },
      directory: { view: () => ({ claims: [] }) }
    }
    const table = new SnapshotTable(1000)
    const orphaned = new OrphanedSnapshots(stub<Core>({ hosts: { of: () => [] }, parts }), table, stub({}))
    const snapshot = () =>
      stub<Snapshot>({ holder: sectionId("dead", 1), epoch: 1, state: new Uint8Array(1), handled: [] })
    table.put(keyOf("s", "ordinary"), snapshot())
    expect(orphaned.accept("s", "first", snapshot())).toBe("kept")
    usageRatio = 0.8
    expect(orphaned.accept("s", "second", snapshot())).toBe("full")
    yield* TestClock.adjust("1 minute")
    expect(table.size).toBe(2)
    usageRatio = 0.9
    yield* TestClock.adjust("5 seconds")
    expect([table.size, table.hasSpares]).toEqual([1, false])
  }))
