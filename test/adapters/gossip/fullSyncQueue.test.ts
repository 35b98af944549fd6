// A node that joins a large cluster gets its state in parts, and does other things between them.
import { assert, describe, it } from "@effect/vitest"
import { FullSyncQueue } from "../../../adapters/gossip/replication/fullSyncQueue.ts"
import { Replication, type ReplicationHooks } from "../../../adapters/gossip/replication/replication.ts"
import { nameKey } from "../../../src/protocol/wire/entries.ts"
import type { Peer, Transport } from "../../../src/Transport.ts"
import { claim, entry } from "../../protocol/support.ts"

const KEYS = 20_000

/** Two nodes on a queue of frames; `later` has what each does in a turn of its own. */
const pair = (arrivals?: ReplicationHooks["arrivals"]) => {
  const nodes = new Map<string, Replication>()
  const frames: Array<() => void> = []
  const later: Array<() => void> = []
  for (const [id, other] of [["a", "b"], ["b", "a"]] as const) {
    const peer = (of: string) => ({ id: of, boot: 1 }) as Peer
    const transport = {
      peers: () => [peer(other)],
      send: (_: string, __: number, frame: Uint8Array) =>
        frames.push(() => nodes.get(other)!.receive(peer(id), frame)) > 0
    } as unknown as Transport
    const view = {
      others: () => [other],
      everyone: () => [other],
      isSyncedPeer: (node: string) => node === "a",
      isKnown: () => true,
      isGone: () => false,
      isAccepted: () => true
    }
    const after = (millis: number, run: () => void) => void (millis === 0 && later.push(run))
    const hooks = { onChange: () => {}, arrivals }
    nodes.set(id, new Replication(`1/${id}`, transport, view, 256 * 1024, () => 0, after, hooks))
  }
  return { a: nodes.get("a")!, b: nodes.get("b")!, frames, later }
}

describe("a full sync of the registry", () => {
  it("arrives in parts, which are merged 64 entries at a time, and without a gap at any time", () => {
    const { a, b, frames, later } = pair()
    for (let i = 0; i < KEYS; i++) a.replica.write(`key ${i}`, i)
    a.synced = true
    a.linkUp({ id: "b", boot: 1 } as Peer)
    b.linkUp({ id: "a", boot: 1 } as Peer)
    b.catchUpWith("a")
    let turns = 0
    while (frames.length + later.length > 0) {
      // all that has arrived is read before the next turn
      for (const take of frames.splice(0)) take()
      const before = b.replica.version("1/a")
      later.shift()?.()
      const known = b.replica.version("1/a")
      assert.isAtMost(known - before, 64)
      if (known > before) {
        turns++
        assert.strictEqual(b.replica.get("1/a", `key ${known - 1}`), known - 1)
        assert.strictEqual(b.replica.sizeOf("1/a").keys, known)
      }
    }
    assert.isAtLeast(turns, KEYS / 64)
    assert.isTrue(b.synced)
    assert.strictEqual(b.replica.digestHash(), a.replica.digestHash())
  })

  it("announces its total number of keys with each part, whereas a later update announces none", () => {
    const expected: Array<number | undefined> = []
    const { a, b, frames, later } = pair((_section, _sworm, keys) => void expected.push(keys))
    const run = (): void => {
      while (frames.length + later.length > 0) (frames.shift() ?? later.shift())!()
    }
    const spec = { type: "Thing", args: null, restart: "permanent" } as const
    const write = (at: number) => a.write(nameKey("Things", `thing-${at}`), entry(claim(1, [`${at}/1/a`], { spec })))
    for (let at = 1; at <= 2000; at++) write(at)
    a.synced = true
    a.linkUp({ id: "b", boot: 1 } as Peer)
    b.linkUp({ id: "a", boot: 1 } as Peer)
    b.catchUpWith("a")
    run()
    assert.isTrue(b.synced)
    assert.deepStrictEqual(new Set(expected.splice(0)), new Set([2000]))
    write(2001)
    a.flush()
    run()
    assert.deepStrictEqual(expected, [0])
  })

  it("delays later messages of its sender, and nobody else's", () => {
    const later: Array<() => void> = []
    const seen: Array<string> = []
    const parts = new FullSyncQueue((_, run) => void later.push(run))
    const receive = (from: string, what: string, isPart = false) =>
      parts.receive(from, isPart, () => seen.push(what) > 0)
    receive("a", "part 1", true)
    receive("a", "part 2", true)
    receive("a", "after both")
    receive("b", "of another")
    assert.deepStrictEqual(seen, ["of another"])
    later.shift()!()
    assert.deepStrictEqual(seen, ["of another", "part 1"])
    later.shift()!()
    later.shift()!()
    receive("a", "at once")
    assert.deepStrictEqual(seen, ["of another", "part 1", "part 2", "after both", "at once"])
    assert.lengthOf(later, 0)
  })

  it.each([true, false])("continues after a message that fails (a part: %s)", (isPart) => {
    const later: Array<() => void> = []
    const parts = new FullSyncQueue((_, run) => void later.push(run))
    let isTaken = false
    parts.receive("a", true, () => true)
    parts.receive("a", isPart, () => {
      throw new Error("no")
    })
    parts.receive("a", true, () => isTaken = true)
    later.shift()!()
    assert.throws(() => later.shift()!(), "no")
    later.shift()!()
    assert.isTrue(isTaken)
  })
})
