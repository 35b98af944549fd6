// Edits that don't fit into the memory of a node.
import { assert, it } from "vitest"
import * as Y from "yjs"
import * as Yjs from "@sworm/sworm/yjs"
import { heapBytesOf, MAX_HEAP_RATIO } from "../../../adapters/yjs/heapBytes.ts"
import { rowsOf, textOf } from "./programs.ts"
import { type Editor, Site } from "./site.ts"

/** With a heap of 2 MB, a document can have about 380 rows. */
const startWithHeap = async (limitBytes: number): Promise<Site> => {
  const site = await Site.start()
  site.heap.limitBytes = limitBytes
  await site.pass(20)
  return site
}

const isOutOfMemory = ({ status }: Pick<Editor, "status">) => (): boolean => {
  const { error } = status()
  return error instanceof Yjs.DocumentTooLarge && error.isOutOfMemory === true
}

it("A table that outgrows the heap is rejected, while a text of more bytes is saved", async () => {
  const site = await startWithHeap(2_000_000)
  const ada = await site.open("ada")
  const rows = ada.doc.getArray("rows")
  ada.text.insert(0, textOf(100_000))
  rows.push(rowsOf(200))
  await site.synchronized(ada)
  rows.push(rowsOf(200))
  await site.until("the error shows", isOutOfMemory(ada))
  assert.match(ada.status().error!.message, /server's memory.*Delete some content, or give the server more memory/)
  assert.lengthOf((await site.read()).getArray("rows"), 200)
  rows.delete(250, 150)
  await site.synchronized(ada)
  assert.lengthOf((await site.read()).getArray("rows"), 250)
})

it("A stored document that is too large for the heap opens, and accepts only edits that don't enlarge it", async () => {
  const site = await Site.start()
  const ada = await site.open("ada")
  ada.text.insert(0, "hello")
  ada.doc.getArray("rows").push(rowsOf(300))
  await site.synchronized(ada)
  site.heap.limitBytes = 500_000
  await site.deploy()
  const ben = await site.open("ben")
  const rows = ben.doc.getArray("rows")
  const replaceRows = (removed: number, added: number): void =>
    ben.doc.transact(() => (rows.delete(0, removed), rows.push(rowsOf(added))))
  ben.text.delete(2, 1)
  await site.synchronized(ada, ben)
  replaceRows(20, 10)
  await site.synchronized(ada, ben)
  replaceRows(10, 20)
  await site.until("the error shows", isOutOfMemory(ben))
  await site.synchronized(ada, { doc: await site.read() })
  assert.deepStrictEqual([ada.text.toString(), ada.doc.getArray("rows").length], ["helo", 290])
})

it("A node whose heap is nearly full accepts keystrokes, and a large edit once it has room", async () => {
  const site = await startWithHeap(100_000_000)
  const [ada, ben] = [await site.open("ada"), await site.open("ben")]
  site.heap.usedBytes = 74_000_000
  ada.doc.getArray("rows").push(rowsOf(5000))
  await site.until("the error shows", isOutOfMemory(ada))
  site.heap.usedBytes = 90_000_000
  ben.text.insert(0, "a")
  await site.synchronized(ben)
  site.heap.usedBytes = 0
  await site.synchronized(ada, ben)
})

it("During a peak, other pages keep typing, and the rejected edit is saved afterwards", async () => {
  const site = await startWithHeap(100_000_000)
  const [ada, ben] = [await site.open("ada"), await site.open("ben")]
  site.heap.usedBytes = 84_500_000
  ada.text.insert(0, textOf(600_000))
  await site.until("the error shows", isOutOfMemory(ada))
  ben.text.insert(0, "b")
  await site.synchronized(ben)
  ada.text.insert(0, "a")
  site.heap.usedBytes = 0
  await site.synchronized(ada, ben)
  assert.lengthOf(await site.storedText(), 600_002)
  assert.notMatch(site.warnings.join(), /crashed/i)
})

it("An edit that never fits into the heap is uploaded less and less often, and not after the binding has ended", async () => {
  const site = await startWithHeap(2_000_000)
  const ada = await site.open("ada")
  const countSaves = (): number => site.tags.filter((tag) => tag === "Save").length
  ada.doc.getArray("rows").push(rowsOf(400))
  await site.until("the error shows", isOutOfMemory(ada))
  const before = countSaves()
  await site.pass(25_000)
  assert.strictEqual(countSaves() - before, 2)
  assert.isTrue(isOutOfMemory(ada)())
  assert.isFalse(await site.settle(ada.binding.close()))
  await site.pass(25_000)
  assert.strictEqual(countSaves() - before, 2)
})

it("The estimate counts values within values, and stays below its bound for the densest updates", () => {
  const ratioOf = (values: Array<unknown>): number => {
    const doc = Object.assign(new Y.Doc(), { clientID: 1 })
    doc.getArray().push(values)
    const update = Y.encodeStateAsUpdate(doc)
    return heapBytesOf(update) / update.length
  }
  const hundred = <A>(make: () => A): Array<A> => Array.from({ length: 100 }, make)
  for (const values of [hundred(() => new Y.Map()), [{ cells: hundred(() => []) }], hundred(() => new Uint8Array())]) {
    const ratio = ratioOf(values)
    assert.isAbove(ratio, 50)
    assert.isBelow(ratio, MAX_HEAP_RATIO)
  }
  assert.isBelow(ratioOf([textOf(10_000)]), 3)
})
