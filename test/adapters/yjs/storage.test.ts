// Large edits and documents, the size limit, invalid updates, rollbacks and compaction.
import { assert, it } from "vitest"
import * as Y from "yjs"
import * as Yjs from "@sworm/sworm/yjs"
import { splitIntoParts } from "../../../adapters/yjs/protocol.ts"
import { variants } from "../../support/variants.ts"
import { makeProgram, textOf } from "./programs.ts"
import { NAME, Site, updatesOf } from "./site.ts"
import { countEntries, rawSaver } from "./storageFixtures.ts"

for (const [bytes, calls] of [[50_000, 1], [100_000, 2], [2_000_000, 31]] as const) {
  it(`A paste of ${bytes} bytes is uploaded once, arrives as one change, and later keystrokes follow`, async () => {
    const site = await Site.start({ nodes: 2 })
    const [ada, ben] = [await site.open("ada", { node: "n1" }), await site.open("ben", { node: "n2" })]
    const lengths: Array<number> = []
    ben.text.observe(() => lengths.push(ben.text.length))
    ada.text.insert(0, textOf(bytes))
    await site.synchronized(ada, ben)
    assert.deepStrictEqual([site.count("Save"), lengths], [calls, [bytes]])
    for (let key = 0; key < 20; key++) ada.text.insert(key, "a")
    await site.synchronized(ada, ben)
    assert.isTrue(await site.storedText() === "a".repeat(20) + textOf(bytes))
  })
}

it("An upload continues with its next part after the document's node was killed", async () => {
  const site = await Site.start({ nodes: 2 })
  const ada = await site.open("ada")
  ada.text.insert(0, textOf(2_000_000))
  await site.until("most parts are sent", () => site.count("Save") >= 20)
  site.kill(site.host!)
  await site.synchronized(ada)
  assert.isBelow(site.count("Save"), 31 + 10)
  assert.isTrue(await site.storedText() === textOf(2_000_000))
})

it("Repeated, skipped, misshapen and foreign parts don't corrupt an upload", async () => {
  const site = await Site.start()
  const save = rawSaver(site, await site.open("ada"))
  const parts = splitIntoParts(updatesOf(site.newDoc(), (text) => text.insert(0, textOf(150_000)))[0]!)
  const part = (index: number, upload = 1) => ({ bytes: parts[index]!, part: { upload, index, count: 3 } })
  assert.strictEqual(await save(part(0), "ben"), "UserChanged")
  assert.strictEqual(await save({ ...part(0), bytes: Uint8Array.of(1) }), "InvalidUpdate")
  const responses = []
  for (const request of [part(0), part(2), part(1, 2), part(1), part(0), part(1), part(2), part(2)]) {
    responses.push(await save(request))
  }
  assert.deepStrictEqual(responses, [true, false, false, true, true, true, true, false])
  assert.isTrue(await site.storedText() === textOf(150_000))
})

// ---- the limit

for (const bytes of variants([30_000, 150_000, 1_000_000])) {
  it(`A paste of ${bytes} bytes beyond the limit is reported and not retried, and an undo saves the later edits`, async () => {
    const site = await Site.start({ program: makeProgram({ maxDocumentBytes: 300_000 }) })
    const ada = await site.open("ada")
    ada.text.insert(0, textOf(280_000))
    await site.synchronized(ada)
    const undoManager = new Y.UndoManager(ada.text, { trackedOrigins: new Set(["paste"]) })
    ada.doc.transact(() => ada.text.insert(0, textOf(bytes)), "paste")
    await site.until("the error shows", () => ada.status().error instanceof Yjs.DocumentTooLarge)
    assert.match(ada.status().error!.message, /exceed 300000 bytes.*maxDocumentBytes/)
    const calls = site.count("Save")
    ada.text.insert(0, "later")
    await site.pass(20_000)
    assert.deepStrictEqual([site.count("Save"), await countEntries(site, "parts")], [calls, 0])
    const ben = await site.open("ben")
    assert.strictEqual(ben.text.length, 280_000)
    undoManager.undo()
    await site.synchronized(ada, ben)
    assert.isTrue(await site.storedText() === `later${textOf(280_000)}`)
  })
}

it("An oversized paste that is deleted during its upload doesn't block later edits", async () => {
  const site = await Site.start({ program: makeProgram({ maxDocumentBytes: 400_000 }) })
  const ada = await site.open("ada")
  ada.text.insert(0, textOf(410_000))
  await site.until("the upload has begun", () => site.count("Save") > 0)
  ada.text.delete(3, 409_997)
  await site.synchronized(ada)
  assert.strictEqual(await site.storedText(), "0..")
})

it("A document beyond a lowered limit opens, and accepts an edit that replaces content with less", async () => {
  const site = await Site.start()
  const ada = await site.open("ada")
  ada.text.insert(0, textOf(50_000))
  await site.synchronized(ada)
  await site.deploy(makeProgram({ maxDocumentBytes: 10_000 }))
  const ben = await site.open("ben")
  ben.text.delete(0, 5000)
  ben.text.insert(0, textOf(4000))
  await site.synchronized(ada, ben)
  assert.lengthOf(await site.storedText(), 49_000)
})

// ---- failures

it("Invalid updates are rejected, including one that Yjs would hold back and fail on later", async () => {
  const site = await Site.start()
  const ada = await site.open("ada")
  const save = rawSaver(site, ada)
  const [valid] = updatesOf(site.newDoc(), (text) => text.insert(0, "hello"))
  // The item at Ada's clock 1 claims to follow her item at clock 9.
  const dependsOnLaterItem = Uint8Array.of(1, 1, ada.doc.clientID, 1, 0x84, ada.doc.clientID, 9, 1, 120, 0)
  for (const bytes of [new Uint8Array(), Uint8Array.of(200, 200), valid!.slice(0, -1), dependsOnLaterItem]) {
    assert.strictEqual(await save({ bytes }), "InvalidUpdate")
  }
  ada.text.insert(0, "a")
  await site.synchronized(ada, await site.open("ben"))
  assert.strictEqual(await site.storedText(), "a")
})

it("An update on which Yjs throws halfway leaves nothing behind", async () => {
  const site = await Site.start()
  const save = rawSaver(site, await site.open("ada"))
  // Client 7 first declares its clock 0 as garbage, and then sends a string that begins there, after a valid one of client 8.
  const stringOf = (client: number) => [1, client, 0, 4, 1, 0, 2, 120, 121]
  assert.isTrue(await save({ bytes: Uint8Array.of(1, 1, 7, 0, 0, 1, 0) }))
  assert.strictEqual(await save({ bytes: Uint8Array.of(2, ...stringOf(8), ...stringOf(7), 0) }), "InvalidUpdate")
  assert.strictEqual((await site.open("ben")).text.toString(), "")
})

it("A page that loads while an edit waits for the database never sees that edit if its write is lost", async () => {
  const site = await Site.start({ nodes: 2 })
  const [ada, ben] = [await site.open("ada"), await site.open("ben")]
  const room = ben.client.join(NAME, { binding: "raw" })
  room.listen({})
  await site.until("Ben has joined", () => room.getSnapshot().connection === "live")
  site.cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
  ada.text.insert(0, "lost")
  await site.pass(500)
  const load = Promise.allSettled([room.call.Load({ stateVector: Uint8Array.of(0) })[Symbol.asyncIterator]().next()])
  assert.strictEqual((await site.settle(load))[0].status, "rejected")
  ada.tab.setOnline(false)
  site.kill(site.host!)
  site.cluster.world.stores.heal()
  assert.deepStrictEqual([(await site.open("eve")).text.length, ben.text.length], [0, 0])
})

// ---- compaction

it("Compaction bounds the stored updates, and discards deleted content", async () => {
  const site = await Site.start()
  const ada = await site.open("ada")
  for (let round = 0; round < 60; round++) {
    ada.text.delete(0, ada.text.length)
    ada.text.insert(0, textOf(20_000))
    await site.synchronized(ada)
  }
  assert.isBelow(await countEntries(site, "updates"), 8)
  assert.strictEqual(await countEntries(site, "pieces"), 1)
  assert.strictEqual(await site.storedText(), textOf(20_000))
})
