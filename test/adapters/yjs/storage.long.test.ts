// Nightly only.
// The storage of very large Yjs documents, and of edits during long faults.
import { Effect, Fiber } from "effect"
import { assert, it } from "vitest"
import * as Y from "yjs"
import { TestCluster } from "@sworm/sworm/testing"
import { PART_BYTES } from "../../../adapters/yjs/protocol.ts"
import { textOf } from "./programs.ts"
import { onServers } from "./servers.ts"
import { Site, updatesOf } from "./site.ts"
import { countEntries, rawSaver } from "./storageFixtures.ts"

for (const [pastes, bytes] of [[21, 40_000], [1, 10_000_000]] as const) {
  it(`A document of ${pastes} × ${bytes} bytes opens and can be read through every node`, async () => {
    const site = await Site.start({ nodes: 2 })
    const ada = await site.open("ada")
    for (let paste = 0; paste < pastes; paste++) {
      ada.text.insert(0, textOf(bytes))
      await site.synchronized(ada)
    }
    await site.deploy()
    for (const node of site.wires.keys()) {
      assert.isTrue((await site.open("ben", { node })).text.toString() === ada.text.toString())
      assert.isTrue((await site.read(node)).getText().toString() === ada.text.toString())
    }
    assert.deepStrictEqual(site.warnings, [])
  })
}

it("An abandoned upload is erased with its connection, and starts over when the editor returns", async () => {
  const site = await Site.start()
  const ada = await site.open("ada")
  ada.text.insert(0, textOf(1_000_000))
  await site.until("some parts are sent", () => site.count("Save") >= 5)
  ada.tab.setOnline(false)
  assert.isAbove(await countEntries(site, "parts"), 0)
  await site.pass(60_000)
  assert.deepStrictEqual([await countEntries(site, "parts"), await site.storedText()], [0, ""])
  ada.tab.setOnline(true)
  await site.synchronized(ada)
  assert.isTrue(await site.storedText() === textOf(1_000_000))
})

it("The parts of a server's abandoned upload are erased", () =>
  onServers({}, function* ({ append, cluster, countParts, intercepted, text }) {
    for (let upload = 0; upload < 2; upload++) {
      yield* Effect.exit(append(textOf(140_000), {}, intercepted((write) => Effect.andThen(write, Effect.interrupt))))
    }
    assert.strictEqual(yield* countParts, 2)
    yield* cluster.advance("10 minutes")
    yield* cluster.eventually(countParts, (count) => count === 0)
    assert.strictEqual(yield* text, "")
  }, { nodes: ["a"] }))

it("Initial content that takes many turns is stored once, although its node is killed halfway", () => {
  let calls = 0
  const initial = (doc: Y.Doc) => (calls++, doc.getText().insert(0, textOf(5_000_000)))
  return onServers({ initial }, function* ({ cluster, countParts, host, text }) {
    cluster.world.stores.change({ delay: { minMs: 20, maxMs: 20 } }, { store: "snapshots" })
    const reading = yield* Effect.forkChild(Effect.exit(text))
    yield* cluster.eventually(countParts, (count) => count > 2)
    yield* cluster.kill(yield* host)
    yield* Fiber.await(reading)
    assert.isTrue((yield* text) === textOf(5_000_000))
    assert.strictEqual(calls, 2)
  })
})

for (const backend of TestCluster.backends) {
  it(`A server's edits count once through a deploy, an outage, a partition and a kill, and onChange gets the last, on ${backend}`, () => {
    const options = {
      onChange: (doc: Y.Doc) => Effect.delay(Effect.sync(() => reported = doc.getText().toString()), 500)
    }
    let [reported, expected] = ["", ""]
    return onServers(options, function* ({ append, client, cluster, host, other, text }) {
      /** Edits through a node that doesn't run the document, until a fault has ended. */
      const editDuring = Effect.fnUntraced(function* (fault: (host: string) => Effect.Effect<unknown>) {
        const [notes, running] = [client(yield* other), yield* Effect.forkChild(fault(yield* host))]
        do {
          const word = `${expected.length} `
          yield* append(word, {}, notes)
          expected += word
          yield* Effect.sleep(300)
        } while (running.pollUnsafe() === undefined)
        yield* cluster.eventually(Effect.sync(() => reported === expected))
      })
      const cutOff = (nodes: ReadonlyArray<string>, from: ReadonlyArray<string>) =>
        Effect.andThen(cluster.partition(nodes, from), Effect.delay(cluster.heal, "25 seconds"))
      yield* text
      yield* editDuring(cluster.restart)
      yield* editDuring(() => cutOff(cluster.nodes, ["database"]))
      yield* editDuring((host) => cutOff([host], cluster.nodes.filter((node) => node !== host)))
      yield* editDuring(cluster.kill)
      assert.strictEqual(yield* text, expected)
    }, { backend, nodes: ["a", "b", "c"], timeLimit: "3 minutes" })
  })
}

for (const isKilled of [false, true]) {
  it(`A compaction over several turns keeps concurrent edits${isKilled ? ", and survives a kill" : ""}`, async () => {
    const site = await Site.start({ nodes: 2 })
    const [ada, ben] = [await site.open("ada"), await site.open("ben")]
    site.cluster.world.stores.change({ delay: { minMs: 100, maxMs: 100 } }, { store: "snapshots" })
    const save = rawSaver(site, ada)
    const keystrokes = updatesOf(site.newDoc(), (text) => [..."0123456789"].forEach((key) => text.insert(0, key)))
    await save({ bytes: keystrokes.shift()! })
    ada.text.insert(0, textOf(5_000_000))
    await site.synchronized(ada)
    await save({ bytes: keystrokes.shift()! })
    if (isKilled) site.kill(site.host!)
    for (const bytes of keystrokes) while (await save({ bytes }) !== true);
    await site.synchronized(ada, ben)
    await site.pass(5000)
    assert.strictEqual(await countEntries(site, "parts"), Math.ceil(5_000_000 / PART_BYTES))
    assert.isBelow(await countEntries(site, "updates"), 10)
    assert.strictEqual(ben.text.length, 5_000_010)
    assert.isTrue(await site.storedText() === ben.text.toString())
  })
}

const bytesIn = (value: unknown): number =>
  value instanceof Uint8Array
    ? value.length
    : typeof value === "object"
    ? Object.values(value ?? {}).reduce((sum: number, inner) => sum + bytesIn(inner), 0)
    : 0

it("Edits move about as many bytes to and from the store in a document of 2 MB as in one of 200 KB", async () => {
  const trafficAt = async (size: number): Promise<number> => {
    const site = await Site.start()
    const ada = await site.open("ada")
    ada.text.insert(0, textOf(size))
    await site.synchronized(ada)
    await site.pass(1000)
    let bytes = 0
    site.cluster.world.stores.observe(({ args, result }) => void (bytes += bytesIn([args, result])))
    for (let edit = 0; edit < 110; edit++) {
      ada.text.delete(0, 20_000)
      ada.text.insert(0, textOf(20_000))
      await site.synchronized(ada)
    }
    return bytes
  }
  const [small, large] = [await trafficAt(200_000), await trafficAt(2_000_000)]
  assert.isAbove(small, 110 * 20_000)
  assert.isBelow(large / small, 1.2)
})
