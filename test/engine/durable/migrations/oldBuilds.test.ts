// A node upgrades the stored build of an index when it starts.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import { ITEMS } from "../../../../src/model/rows/transactions.ts"
import { ALL_TICKETS, type StoredBuild } from "../../../../src/protocol/rules/builds.ts"
import { indexPrefix } from "../../../../src/durable/indexes/rules.ts"
import { open } from "../indexes/cluster.ts"
import { indexed, onceBuilt } from "../indexes/twins.ts"

const BUILD_KEY = `build of ${indexPrefix("Fleet", "Twin", "bySite")}`

const readText = (key: string) =>
  SnapshotStore.SnapshotStore.use((store) =>
    Effect.map(store.get(ITEMS, key), (bytes) => new TextDecoder().decode(bytes))
  )

const writeText = (key: string, text: string, version: number) =>
  SnapshotStore.SnapshotStore.use((store) =>
    store.commit({
      sworm: ITEMS,
      name: key,
      version,
      id: "old",
      over: undefined,
      data: new TextEncoder().encode(text),
      items: []
    })
  )

const readBuild = Effect.map(readText(BUILD_KEY), (text) => JSON.parse(text) as StoredBuild)

/** Makes the build one that has checked only the first ticket, and writes a log that has a second ticket. */
const makeOld = Effect.fnUntraced(function* (ticket: string) {
  const build = yield* readBuild
  const version = build.version + 1
  yield* writeText(BUILD_KEY, JSON.stringify({ ...build, version, tickets: 1 }), version)
  yield* writeText("store id", `id 2 ${ticket} first+`, 2)
  return build
})

it.each([["marked+", false], ["unmarked", true]])(
  "after the ticket %s, an old build is repeated: %s",
  async (ticket, isRepeated) => {
    const { join, leave, run } = await open("gossip", "a")
    await run("a", Effect.andThen(indexed.create("x", "oslo"), onceBuilt))
    const before = await run("a", makeOld(ticket))
    await leave("a")
    await join("b")
    expect(await run("b", onceBuilt)).toEqual(["x oslo"])
    const { generation, tickets } = await run("b", readBuild)
    expect([generation > before.generation, tickets]).toEqual([isRepeated, ALL_TICKETS])
  }
)
