// A node that shuts down finishes the writes that a store has not accepted yet.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { SnapshotStore, SwormError } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf } from "../support.ts"

const same = assert.deepStrictEqual

type Fault = Effect.Effect<unknown, SwormError.SnapshotStoreError>

const FAULTS: ReadonlyArray<readonly [string, Fault]> = [
  ["has got no response", Effect.never],
  ["has failed", Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is unavailable" }))]
]

describe.each(FAULTS)("a write that %s before its node shuts down", (_, fault) => {
  it("still updates the record of a durable name", async () => {
    const memory = SnapshotStore.makeMemory()
    const writes = { isFaulty: false, faultCount: 0 }
    const write: typeof memory.names.write = (records) =>
      Effect.suspend(() =>
        Effect.andThen(writes.isFaulty ? (writes.faultCount++, fault) : Effect.void, memory.names.write(records))
      )
    const store = { ...memory, names: { ...memory.names, write } }
    const cluster = new EngineCluster(thingsOf(new Stage(), { durable: true }), { store, strict: () => ({}) })
    await cluster.form("a")
    for (const name of ["member", "other"]) {
      await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
    }
    writes.isFaulty = true
    cluster.begin("a", (things) => things.join("group", "member"))
    await cluster.until("the write is pending", () => writes.faultCount > 0)
    writes.isFaulty = false
    await cluster.leave("a")
    await cluster.form("b")
    const members = await cluster.get("b", (things) => Stream.runCollect(things.list({ group: "group" })))
    same(members.map(({ name }) => name), ["member"])
  })
})

it("a node that shuts down tells its strict backend, so that the other nodes need not wait for its lease", async () => {
  const cluster = new EngineCluster(thingsOf(new Stage()), { strict: () => ({}) })
  await cluster.form("a", "b")
  await cluster.leave("b")
  await cluster.until("it has left", () => cluster.status("a", "b") === "left", 500)
})
