// PROTOCOL R10 and R12: when tombstones and marks of erased keys are dropped, and what is visible of a name meanwhile.
import { assert, describe, it } from "@effect/vitest"
import { Replication } from "../../../adapters/gossip/replication/replication.ts"
import { NameSlot } from "../../../src/node/directory/nameSlot.ts"
import type { Claim } from "../../../src/protocol/rules/claims.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { encodeSync } from "../../../adapters/gossip/frames.ts"
import type { Peer, Transport } from "../../../src/Transport.ts"
import { steerOnAllSides, Thing, TIMEOUT_MS } from "../support.ts"
import { clusterOf, tombsAt } from "./tombstoneRemovalFixtures.ts"

describe("the deletion record (tombstone) of a name", () => {
  it("[R10] [H4] is kept, however old, until all nodes have it, also those that are declared dead", async () => {
    const cluster = clusterOf(steerOnAllSides)
    await cluster.form("a", "b", "c")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, "one@a") === "a"))
    await cluster.part(["a", "b"], ["c"])
    await cluster.until("c runs it too", () => cluster.running("c").length === 1)
    await cluster.get("a", (things) => things.unregister("one@a"))
    await cluster.pass(60_000)
    await cluster.heal()
    const isGone = () => cluster.running().length === 0 && ["a", "b", "c"].every((id) => cluster.names(id).length === 0)
    await cluster.until("c's copy ends", isGone)
    await cluster.always("nobody has it any more", isGone, 5000)
    await cluster.until("then it goes", () => ["a", "b", "c"].every((id) => tombsAt(cluster, id) === 0))
  }, TIMEOUT_MS)

  it("[R10] [H5] that was dropped still gives the next process of its name a higher epoch", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    const register = async () =>
      (await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }))).epoch
    const first = await register()
    await cluster.ask("b", (things) => things.client(Thing, "one@a").Crash({ bytes: 1 }))
    await cluster.until("it has been restarted", () => (cluster.epoch("b", "one@a") ?? 0) > first)
    const last = cluster.epoch("b", "one@a")!
    await cluster.get("a", (things) => things.unregister("one@a"))
    await cluster.until("nothing of it is left", () => ["a", "b"].every((id) => tombsAt(cluster, id) === 0))
    assert.isAbove(await register(), last)
  }, TIMEOUT_MS)
})

it("[R12] [H11] the deletion marker of a replicated key is kept until all nodes have seen it", () => {
  const own = "1/a"
  const peer = { id: "b", boot: 1 } as Peer
  const transport = { send: () => true, peers: () => [] } as unknown as Transport
  const others = () => ["b"]
  const view = {
    others,
    everyone: others,
    isSyncedPeer: () => true,
    isAccepted: () => true,
    isKnown: () => true,
    isGone: () => false
  }
  const replication = new Replication(own, transport, view, 1000, () => 0, () => {}, { onChange: () => {} })
  const told = (version: number) => {
    const versions = new Map([[own, version]])
    const digest = {
      _tag: "Digest",
      versions,
      buried: new Map(),
      synced: true,
      floor: 0,
      wants: false,
      keys: 0,
      requests: { latest: 0, answered: 0 }
    } as const
    replication.receive(peer, msgpack.encode(encodeSync(digest)))
  }
  const marks = () => {
    for (let round = 1; round <= 4; round++) replication.sweep(nowMs += 61_000)
    return replication.replica.sizeOf(own).erased
  }
  let nowMs = 0
  replication.linkUp(peer)
  const written = replication.replica.write("key", 1)
  const erased = replication.replica.write("key", undefined)
  told(written)
  assert.strictEqual(marks(), 1)
  told(erased)
  assert.strictEqual(marks(), 0)
})

it("[H17] a registry entry is hidden until its epoch is above those of all deleted registrations of its name", () => {
  const claim: Claim = {
    epoch: 5,
    start: 1,
    registrations: ["s"],
    mode: "live",
    merged: [],
    continuity: 1,
    spec: undefined,
    metadata: undefined,
    groups: []
  }
  const slotAt = (epoch: number): NameSlot => {
    const slot = new NameSlot("sworm", "name")
    slot.set("1/a", { claim: { ...claim, epoch }, tombstone: undefined })
    slot.set("1/b", { claim: undefined, tombstone: { registrations: ["r"], epoch: 5, reason: "Unregistered" } })
    return slot
  }
  assert.isUndefined(slotAt(5).top)
  assert.isUndefined(slotAt(5).ref)
  assert.strictEqual(slotAt(6).ref?.epoch, 6)
})

/** The replication of "a", to which "b" sends an entry of "c". */
const hearing = () => {
  const peer = { id: "b", boot: 1 } as Peer
  const transport = { send: () => true, peers: () => [] } as unknown as Transport
  const others = () => ["b"]
  const sender = { isAccepted: false }
  const view = {
    others,
    everyone: others,
    isSyncedPeer: () => true,
    isAccepted: () => sender.isAccepted,
    isKnown: () => true,
    isGone: () => false
  }
  const turns: Array<() => void> = []
  const after = (_: number, run: () => void): void => void turns.push(run)
  const replication = new Replication("1/a", transport, view, 1000, () => 0, after, { onChange: () => {} })
  const delta = { section: "1/c", from: 0, to: 1, swept: 0, entries: [["key", 1, 1]] as const }
  replication.linkUp(peer)
  return {
    sender,
    send: (complete: boolean): void => {
      const deltas = { _tag: "Deltas", deltas: [delta], complete, awaited: false, floor: 0 } as const
      replication.receive(peer, msgpack.encode(encodeSync(deltas)))
    },
    /** The version of "c" after the turns that are due. */
    stored: (): number => {
      for (const run of turns.splice(0)) run()
      return replication.replica.version("1/c")
    }
  }
}

it("[R11] an evicted node's data about other nodes is not accepted until it has rejoined", () => {
  const { send, sender, stored } = hearing()
  send(true)
  assert.strictEqual(stored(), 0)
  sender.isAccepted = true
  send(true)
  assert.strictEqual(stored(), 1)
})

it("[R11] a queued registry update is dropped if its sender is evicted meanwhile", () => {
  const { send, sender, stored } = hearing()
  sender.isAccepted = true
  send(false)
  sender.isAccepted = false
  assert.strictEqual(stored(), 0)
  sender.isAccepted = true
  send(false)
  assert.strictEqual(stored(), 1)
})
