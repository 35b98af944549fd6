// Work that reads the snapshot store page by page also reaches the data after the first page.
import { assert, it } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { SnapshotStore, States } from "@sworm/sworm"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { sweepKey } from "../../../../src/durable/store/housekeeping.ts"
import { fillLarge, LARGE, large, look } from "./largeValues.ts"
import { itemKeys, ONE, openDepot, plainProgram, putItems, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual
/** These names fill a page, and sort before `ONE`. */
const COPIES = upTo(100, 100).map((at) => `copy ${at}`)

it("States.stream and States.check read each process once, also beyond the first page", async () => {
  const program = plainProgram()
  const depot = await openDepot(program)
  await depot.run(program.set(7))
  await depot.run(Effect.gen(function* () {
    const store = yield* SnapshotStore.SnapshotStore
    const { names } = store
    const [row, [record]] = [yield* store.get("Shelves", ONE), yield* names.read("Shelves", [ONE])]
    yield* Effect.forEach(COPIES, (name) => store.put("Shelves", name, row!), { concurrency: "unbounded" })
    const damaged = { ...record!, name: "zebra", data: Uint8Array.of(0xc1) }
    const records = [...COPIES.map((name) => ({ ...record!, name })), damaged]
    yield* names.write(records.map((one) => ({ ...one, revision: 1 })))
  }))
  const states = await depot.run(Stream.runCollect(Stream.take(States.stream(program.Shelves, program.Shelf), 200)))
  same(states, [...COPIES, ONE].map((name) => ({ name, state: 7 })))
  const { unreadable } = await depot.run(States.check(program.Shelves))
  same(unreadable.map(({ name }) => name), ["zebra"])
})

it("a handler reads all entries of a collection, although they don't fit into one response of the store", async () => {
  const depot = await openDepot(large)
  await depot.run(fillLarge(40))
  // A new node has nothing in its cache.
  await depot.restart()
  const listKeys = async (reverse: boolean) =>
    (await depot.run(look((self) => large.numbers.list(self, { limit: 35, reverse })))).entries.map(({ key }) => key)
  same(
    (await depot.run(look((self) => large.numbers.getAll(self, upTo(35))))).filter(Option.contains(LARGE)).length,
    35
  )
  same(await listKeys(false), upTo(35))
  same(await listKeys(true), upTo(35, 5).reverse())
})

it("a node that starts finishes more than a page of the cleanup tasks that earlier nodes have left", async () => {
  const depot = await openDepot(plainProgram())
  // A node sweeps twice when it starts, so these tasks fill three pages.
  const items = upTo(1001).map((at) => [sweepKey(0, `${at}`), msgpack.encode(["entries", `${at}`]).slice()] as const)
  await depot.run(putItems(items))
  assert.lengthOf(await depot.run(itemKeys("sweep")), 1001)
  await depot.restart()
  await depot.eventually(itemKeys("sweep"), ({ length }) => length === 0)
})
