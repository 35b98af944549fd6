// The documents and the open pages of the Yjs room that the manual of 0.4.0 has listed.
import { assert, it } from "vitest"
import { listedProgram, makeProgram, textOf } from "./programs.ts"
import { Site, updatesOf } from "./site.ts"

const adapter = () => makeProgram({ hasLogin: false })

it("A document of the 0.4.0 recipe opens whole, and its open page edits through the deploy and a snapshot", async () => {
  const site = await Site.start({ nodes: 2, program: listedProgram })
  const [old, witness] = [await site.openLegacy(), await site.openLegacy()]
  for (let edit = 0; edit < 250; edit++) old.text.insert(0, `${edit}`.padEnd(1000))
  await site.synchronized(old, witness)
  const typing = setInterval(() => old.text.insert(0, "o"), 100)
  await site.deploy(adapter())
  clearInterval(typing)
  const ada = await site.open("ada")
  assert.isAtLeast(ada.text.length, 250_000)
  ada.awareness.setLocalState({ cursor: 1 })
  ada.text.insert(0, "new")
  await site.synchronized(ada, old)
  old.tab.setOnline(false)
  for (const { text } of [ada, old]) text.insert(0, "apart")
  await site.pass(60_000)
  old.tab.setOnline(true)
  await site.synchronized(ada, old, witness)
  assert.isTrue(await site.storedText() === old.text.toString())
})

it("A new page that reaches servers of the 0.4.0 recipe keeps its edits until the deploy has finished", async () => {
  const site = await Site.start({ nodes: 2, program: listedProgram })
  const program = adapter()
  const ada = site.bind("ada", { program })
  ada.text.insert(0, textOf(1_000_000))
  await site.until("an error shows", () => ada.status().error !== undefined)
  await site.deploy(program)
  await site.synchronized(ada)
  assert.lengthOf(await site.storedText(), 1_000_000)
})

it("The `Edit` message accepts updates in any order, and compaction keeps those that wait for a predecessor", async () => {
  const site = await Site.start({ program: adapter() })
  const [old, ada] = [await site.openLegacy(), await site.open("ada")]
  const [first, ...later] = updatesOf(
    site.newDoc(),
    (text) => [text.insert(0, "ab"), text.insert(2, "c"), text.delete(0, 1)]
  )
  for (const update of later.reverse()) await site.settle(old.room.call.Edit({ update }))
  ada.doc.getText("appendix").insert(0, textOf(200_000))
  await site.synchronized(ada, await site.open("ben"))
  assert.strictEqual(await site.storedText(), "")
  await site.settle(old.room.call.Edit({ update: first! }))
  await site.until("Ada has all three", () => ada.text.toString() === "bc")
  assert.strictEqual(await site.storedText(), "bc")
})

it("After a page of the 0.4.0 recipe has lost an edit, a user who keeps typing needs only one load", async () => {
  const site = await Site.start({ program: adapter() })
  const old = await site.openLegacy()
  const [, orphan] = updatesOf(site.newDoc(), (text) => [text.insert(0, "lost"), text.insert(4, "later")])
  await site.settle(old.room.call.Edit({ update: orphan! }))
  const ada = site.bind("ada")
  for (let key = 0; key < 50; key++) {
    ada.text.insert(0, "a")
    await site.pass(100)
  }
  await site.synchronized(ada, old)
  assert.strictEqual(site.count("Load"), 1)
})

it("An open page of the 0.4.0 recipe keeps typing through a minute without the database, and through a kill", async () => {
  const site = await Site.start({ nodes: 2, program: adapter() })
  const [old, ada] = [await site.openLegacy(), await site.open("ada")]
  const typing = setInterval(() => old.text.insert(0, "o"), 2000)
  site.cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
  await site.pass(60_000)
  site.cluster.world.stores.heal()
  await site.synchronized(ada, old)
  site.kill(site.host!)
  await site.pass(20_000)
  clearInterval(typing)
  await site.synchronized(ada, old)
})

it("An open page of the 0.4.0 recipe receives a paste of 2 MB, and an oversized paste is logged", async () => {
  const site = await Site.start({ nodes: 2, program: adapter() })
  const [old, ada] = [await site.openLegacy(), await site.open("ada")]
  ada.text.insert(0, textOf(2_400_000))
  await site.synchronized(ada, old)
  assert.isTrue(old.text.toString() === textOf(2_400_000))
  ada.text.insert(0, textOf(3_000_000))
  await site.synchronized(ada)
  assert.match(site.warnings.join(), /too large for the 1 open pages/)
  old.text.insert(0, "o")
  await site.until("the old page's edit arrives", () => ada.text.length === 5_400_001)
})

it("A rollback to the 0.4.0 recipe, which compacts in its own way, loses no edit", async () => {
  const site = await Site.start({ program: adapter() })
  const ada = await site.open("ada")
  for (const length of [300_000, 100_000, 10]) {
    ada.text.insert(0, textOf(length))
    await site.synchronized(ada)
  }
  await site.settle(ada.client.close())
  await site.deploy(listedProgram)
  const [old, witness] = [await site.openLegacy(), await site.openLegacy()]
  assert.strictEqual(old.text.length, 300_000, "the listing doesn't see the large update that wasn't compacted")
  for (let key = 0; key < 120; key++) old.text.insert(0, "o")
  await site.synchronized(old, witness)
  site.program = adapter()
  assert.lengthOf(await site.storedText(), 400_130)
})
