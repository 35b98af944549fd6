// Tests one node's side of replication, against peers whose messages the tests write.
import { describe, expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import type { SyncMessage } from "../../../adapters/gossip/frames.ts"
import { packSync, unpackSync } from "../../../adapters/gossip/replication/deltaFrames.ts"
import type { ReplicationView } from "../../../adapters/gossip/replication/peerVersions.ts"
import { Replication, type ReplicationHooks } from "../../../adapters/gossip/replication/replication.ts"
import { nameKey } from "../../../src/protocol/wire/entries.ts"
import type { Peer } from "../../../src/Transport.ts"
import { stub, times } from "../../support/stubs.ts"

type Message<Tag> = Extract<SyncMessage, { readonly _tag: Tag }>
type Versions = Record<string, number>

const OWN = "1/a"
const VISITORS: Readonly<Record<string, Peer["visitor"]>> = {
  visitor: { name: "", may: "find" },
  shopper: { name: "", may: { Carts: "call" } },
  chatter: { name: "", may: { Chats: "find" } }
}

const peerOf = (id: string): Peer => ({ id, boot: 1, address: "", visitor: VISITORS[id] })

const tombstoneAt = (epoch: number) => ({
  claim: undefined,
  tombstone: { registrations: ["1/1/a"], epoch, reason: "Unregistered" }
})

const digest = (versions: Versions = {}, fields: Partial<Message<"Digest">> = {}): SyncMessage => ({
  _tag: "Digest",
  versions: new Map(Object.entries(versions)),
  buried: new Map(),
  synced: false,
  floor: 0,
  wants: false,
  keys: 0,
  requests: { latest: 0, answered: 0 },
  ...fields
})

/** Returns the writes of a section that follow the version `from`, up to `to`. */
const deltas = (section: string, from: number, to: number, fields: Partial<Message<"Deltas">> = {}): SyncMessage => ({
  _tag: "Deltas",
  deltas: [{ section, from, to, swept: 0, entries: times(to - from, (i) => [`key ${from + i}`, from + i + 1, 0]) }],
  complete: true,
  awaited: false,
  floor: 0,
  ...fields
})

const stored = (version: number, boot = 1): SyncMessage => ({ _tag: "Stored", boot, version })

const summaryOf = (message: SyncMessage): string => {
  if (message._tag === "Stored") return `Stored ${message.version}`
  if (message._tag === "Digest") return message.wants ? "Digest, wants" : "Digest"
  if (message._tag !== "Deltas") return message._tag
  return [...message.deltas.map(({ from, to }) => `${from}..${to}`), ...message.awaited ? ["awaited"] : []].join(", ")
}

interface NodeOptions {
  readonly deltaBytes?: number
  readonly hooks?: Partial<ReplicationHooks>
  readonly view?: Partial<ReplicationView>
}

/** Returns the node "a", to which each peer has connected and reported that it has no data. */
const nodeWith = (ids: ReadonlyArray<string>, { deltaBytes = 1e6, hooks, view }: NodeOptions = {}) => {
  let nowMs = 0
  const timers = new Set<{ readonly atMs: number; readonly run: () => void }>()
  const sent: Array<readonly [to: string, message: SyncMessage]> = []
  const unreachable = new Set<string>()
  const members = () => ids.filter((id) => !(id in VISITORS))
  const send = (to: string, _: number, frame: Uint8Array) =>
    !unreachable.has(to) && sent.push([to, unpackSync(frame.slice())]) > 0
  const node = new Replication(
    OWN,
    stub({ peers: () => ids.map(peerOf), send }),
    stub({ others: members, everyone: members, isSyncedPeer: () => false, isAccepted: () => true, ...view }),
    deltaBytes,
    () => nowMs,
    (millis, run) => void timers.add({ atMs: nowMs + millis, run }),
    { onChange: () => {}, ...hooks }
  )
  const hear = (from: string, message: SyncMessage) => node.receive(peerOf(from), packSync(message))
  for (const id of ids) {
    node.linkUp(peerOf(id))
    hear(id, digest())
  }
  sent.length = 0
  return {
    node,
    hear,
    sent,
    unreachable,
    /** Returns the messages since the previous call. */
    take: () => sent.splice(0).map(([to, message]) => `${to}: ${summaryOf(message)}`),
    push: (...values: ReadonlyArray<unknown>) => {
      for (const value of values) node.write(`key ${node.replica.version(node.replica.own)}`, value)
      node.flush()
    },
    pass: (millis: number) => {
      nowMs += millis
      for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.run()
    }
  }
}

/** Starts a wait, and returns a function that tells its outcome so far. */
const begin = (wait: Effect.Effect<void, unknown>) => {
  const fiber = Effect.runFork(wait)
  return () => fiber.pollUnsafe()?._tag ?? "Waiting"
}

describe("a push", () => {
  it.each([
    ["shopper", "chatter", "b", "visitor"],
    ["b", "visitor", "chatter", "shopper"]
  ])("shows each peer exactly the sworms that it may see, in the order %s, %s, %s, %s", (...ids) => {
    const { node, sent } = nodeWith(ids)
    const [cart, chat] = [nameKey("Carts", "x"), nameKey("Chats", "x")]
    for (const key of [cart, chat]) node.write(key, tombstoneAt(1))
    node.flush()
    const keysOf = (message: SyncMessage) => [...(message as Message<"Deltas">).deltas[0]!.entries].map(([key]) => key)
    expect(Object.fromEntries(sent.map(([to, message]) => [to, keysOf(message)])))
      .toEqual({ b: [cart, chat], visitor: [cart, chat], shopper: [cart], chatter: [chat] })
  })

  it("carries all writes of one tick", async () => {
    const { node, take } = nodeWith(["b"])
    for (const expected of ["b: 0..2", "b: 2..4"]) {
      for (const key of ["x", "y"]) node.write(key, expected)
      expect(take()).toEqual([])
      await Promise.resolve()
      expect(take()).toEqual([expected])
    }
  })

  it("continues from each peer's own version after a send has failed", () => {
    const { push, take, unreachable } = nodeWith(["b", "c", "d"])
    unreachable.add("c")
    push(1)
    unreachable.clear()
    push(2)
    expect(take()).toEqual(["b: 0..1", "d: 0..1", "b: 1..2", "c: 0..2", "d: 1..2"])
  })

  it("skips a peer until that peer has reported its versions on its current connection", () => {
    const { hear, node, push, take } = nodeWith(["b"])
    node.linkDown(peerOf("b"))
    push(1)
    node.linkUp(peerOf("b"))
    push(2)
    hear("b", digest({ [OWN]: 1 }))
    push(3)
    expect(take()).toEqual(["b: Digest", "b: 1..3"])
  })

  it("that exceeds its size limit continues once, after the acknowledgement of its latest part", () => {
    const { hear, push, take } = nodeWith(["b"], { deltaBytes: 50 })
    push(...times(3, () => "x".repeat(100)))
    push()
    expect(take()).toEqual(["b: 0..1"])
    hear("b", stored(1))
    hear("b", stored(1))
    expect(take()).toEqual(["b: 1..2"])
    hear("b", stored(2))
    hear("b", stored(3))
    expect(take()).toEqual(["b: 2..3"])
  })
})

describe("a write is stored", () => {
  it("immediately if the node has no other member", () => {
    const { node, push } = nodeWith(["visitor"])
    push(1)
    expect(begin(node.stored(1, "test"))()).toBe("Success")
  })

  it.each<[string, number, string]>([
    ["b", 2, "Success"],
    ["c", 2, "Success"],
    ["c", 1, "Waiting"],
    ["visitor", 2, "Waiting"]
  ])("once any member has it: %s acknowledges %i of 2 writes (%s)", (from, version, expected) => {
    const { hear, node, push } = nodeWith(["b", "c", "visitor"])
    push(1, 2)
    const outcome = begin(node.stored(2, "test"))
    hear(from, stored(version))
    expect(outcome()).toBe(expected)
  })

  it("after one request for an acknowledgement, and is pushed again from the acknowledged version", () => {
    const { hear, node, pass, push, take } = nodeWith(["b"])
    push(1, 2)
    hear("b", stored(1))
    times(2, () => begin(node.stored(2, "test")))
    pass(99)
    expect(take()).toEqual(["b: 0..2", "b: awaited"])
    pass(1)
    expect(take()).toEqual(["b: 1..2, awaited"])
  })
})

describe("an acknowledgement", () => {
  it("is immediate for a waiting peer, and otherwise covers the writes of 20 ms", () => {
    const { hear, pass, take } = nodeWith(["b", "c", "d"])
    hear("b", deltas("1/b", 0, 1))
    pass(19)
    hear("b", deltas("1/b", 1, 2))
    hear("c", deltas("1/c", 0, 3))
    hear("d", deltas("1/d", 0, 4, { awaited: true }))
    expect(take()).toEqual(["d: Stored 4"])
    pass(1)
    expect(take()).toEqual(["b: Stored 2", "c: Stored 3"])
    hear("b", deltas("1/b", 2, 3))
    pass(20)
    expect(take()).toEqual(["b: Stored 3"])
  })

  it("names the boot whose writes it confirms, although the peer has restarted meanwhile", () => {
    const { hear, node, pass, sent } = nodeWith(["b"])
    hear("b", deltas("1/b", 0, 2))
    node.linkDown(peerOf("b"))
    node.linkUp({ ...peerOf("b"), boot: 2 })
    sent.length = 0
    pass(1000)
    expect(sent).toEqual([["b", stored(2, 1)]])
  })

  it("confirms no write of another boot of its receiver", () => {
    const { hear, node, push } = nodeWith(["b"])
    push("x")
    const outcome = begin(node.stored(1, "test"))
    hear("b", stored(28, 0))
    expect(outcome()).toBe("Waiting")
    hear("b", stored(1))
    expect(outcome()).toBe("Success")
  })

  it("is replaced by a digest if the writes follow a gap", () => {
    const { hear, node, pass, take } = nodeWith(["b"])
    node.caughtUp()
    hear("b", deltas("1/b", 1, 2, { awaited: true }))
    pass(20)
    expect([take(), node.replica.version("1/b")]).toEqual([["b: Digest"], 0])
  })
})

describe("a received message", () => {
  const withTombstone = (epoch: number) =>
    deltas("1/b", 0, 0, {
      deltas: [{ section: "1/b", from: 0, to: 1, swept: 0, entries: [[nameKey("Carts", "x"), 1, tombstoneAt(epoch)]] }]
    })

  it.each<[string, (epoch: number) => SyncMessage]>([
    ["the floor of a digest", (floor) => digest({}, { floor })],
    ["the floor of a push", (floor) => deltas("1/b", 0, 1, { floor })],
    ["an entry", withTombstone]
  ])("may have the latest plausible epoch in %s, but no later one", (_, messageAt) => {
    const { hear } = nodeWith(["b"], { hooks: { latestEpoch: () => 100 } })
    hear("b", messageAt(100))
    expect(() => hear("b", messageAt(101))).toThrow("no epoch from the future")
  })

  it.each<[string, SyncMessage, number]>([
    ["b", digest({}, { floor: 9 }), 9],
    ["b", digest({}, { floor: 3 }), 5],
    ["b", deltas("1/b", 0, 1, { floor: 9 }), 9],
    ["b", deltas("1/b", 0, 1, { floor: 3 }), 5],
    ["visitor", digest({}, { floor: 9 }), 5]
  ])("of %s raises the floor of epochs only if it is a member's, and never lowers it (%#)", (from, message, floor) => {
    const { hear, node } = nodeWith([from])
    node.raiseFloor(5)
    node.raiseFloor(4)
    hear(from, message)
    expect(node.floor).toBe(floor)
  })

  it("adds no data of a visitor or an evicted member", () => {
    const { hear, node } = nodeWith(["b", "visitor"], { view: { isAccepted: (id) => id !== "b" } })
    hear("b", deltas("1/b", 0, 1))
    expect(() => hear("visitor", deltas("1/visitor", 0, 1))).toThrow("no replicated data from a visitor")
    expect(node.replica.size).toBe(0)
  })

  it("is reported if it has a version that this node hasn't written", () => {
    const onUnknownOwnVersion = vi.fn()
    const { hear, push } = nodeWith(["b", "c", "d"], { hooks: { onUnknownOwnVersion } })
    push(1)
    hear("b", digest({ [OWN]: 1 }))
    hear("c", digest({ [OWN]: 2 }))
    hear("d", deltas(OWN, 0, 2))
    expect(onUnknownOwnVersion.mock.calls).toEqual([["c"], ["d"]])
  })

  it.each([[256, 256], [257, 0]])("with %i entries has %i of them merged in its own turn", (count, merged) => {
    const { hear, node, pass } = nodeWith(["b"])
    hear("b", deltas("1/b", 0, count))
    expect(node.replica.version("1/b")).toBe(merged)
    pass(0)
    expect(node.replica.version("1/b")).toBe(count)
  })

  it.each([["b", 2, true], ["b", 3, false], ["visitor", 3, true]])(
    "of %s with version %i of a section that was dropped at version 2 leaves that section dropped: %s",
    (from, version, isDropped) => {
      const { hear, node } = nodeWith(["b", "visitor"])
      hear("b", deltas("1/dead", 0, 2))
      node.bury("1/dead")
      hear(from, digest({ "1/dead": version }))
      expect(node.replica.buried.has("1/dead")).toBe(isDropped)
    }
  )
})

describe("a comparison", () => {
  it("of equal hashes counts as the peer's report, and different hashes lead to a digest", () => {
    const { hear, node, push, take } = nodeWith(["b"])
    push(1)
    const hash = node.replica.digestHash()
    const isSeenAfter = (message: SyncMessage) => (hear("b", message), node.peerVersions.seenByAll(OWN, 1))
    expect([isSeenAfter({ _tag: "Same", hash: hash + 1 }), isSeenAfter({ _tag: "Same", hash })]).toEqual([false, true])
    hear("b", { _tag: "Hash", hash })
    hear("b", { _tag: "Hash", hash: hash + 1 })
    expect(take()).toEqual(["b: 0..1", "b: Same", "b: Digest, wants"])
  })

  it.each([
    { peer: "is synced and has the same data", versions: { "1/b": 2 }, isSynced: true },
    { peer: "has a section that this node has dropped", versions: { "1/dead": 1 }, isSynced: true },
    { peer: "has one more write in any section", versions: { "1/b": 2, "1/c": 1 }, isSynced: false },
    { peer: "isn't synced", versions: {}, synced: false, isSynced: false }
  ])("with a peer that $peer syncs a joining node: $isSynced", ({ isSynced, synced = true, versions }) => {
    const { hear, node } = nodeWith(["b"])
    hear("b", deltas("1/b", 0, 2))
    hear("b", deltas("1/dead", 0, 1))
    node.bury("1/dead")
    hear("b", digest(versions as Versions, { synced }))
    expect(node.synced).toBe(isSynced)
  })

  it("takes only a digest with the request's number for a response", () => {
    const { hear, node } = nodeWith(["b"])
    const request = node.peerVersions.beginRequest()
    hear("b", digest({}, { keys: 0, requests: { latest: 0, answered: request - 1 } }))
    expect(node.peerVersions.outstanding(request)).toEqual(["b"])
    hear("b", digest({}, { keys: 0, requests: { latest: 0, answered: request } }))
    expect(node.peerVersions.outstanding(request)).toEqual([])
  })

  it("responds to a request with its number", () => {
    const { hear, sent } = nodeWith(["b"])
    hear("b", digest({}, { wants: true, keys: 0, requests: { latest: 7, answered: 0 } }))
    expect(sent).toMatchObject([["b", { wants: false, requests: { latest: 0, answered: 7 } }]])
  })

  it("sends four parts of the missing data, and one more for each digest", () => {
    const { hear, node, take } = nodeWith(["b"], { deltaBytes: 50 })
    for (let key = 0; key < 6; key++) node.replica.write(`key ${key}`, "x".repeat(100))
    hear("b", digest({}, { synced: true }))
    expect(take()).toEqual(times(4, (part) => `b: ${part}..${part + 1}, awaited`))
    hear("b", digest({ [OWN]: 1 }, { synced: true }))
    expect(take()).toEqual(["b: 4..5, awaited"])
  })

  it("counts as running for 500 ms after each part but the last", () => {
    const { hear, node, pass } = nodeWith(["b"])
    hear("b", deltas("1/b", 0, 1, { complete: false }))
    pass(0)
    expect([499, 1].map((millis) => (pass(millis), node.isReceiving))).toEqual([true, false])
    hear("b", deltas("1/b", 1, 2, { complete: false }))
    hear("b", deltas("1/b", 2, 3))
    pass(0)
    pass(0)
    expect(node.isReceiving).toBe(false)
  })
})

describe("a wait", () => {
  it("for a version asks its source, and ends with exactly that version, even if the section is dropped", () => {
    const { hear, node, pass, take } = nodeWith(["b", "c"], { view: { isGone: () => false } })
    const outcome = begin(node.have("1/b", 2, "test", "c"))
    pass(100)
    expect(take()).toEqual(["c: Digest"])
    expect([0, 1].map((from) => (hear("c", deltas("1/b", from, from + 1)), outcome()))).toEqual(["Waiting", "Success"])
    node.bury("1/b")
    expect([2, 3].map((version) => begin(node.have("1/b", version, "test"))())).toEqual(["Success", "Waiting"])
  })

  it.each([[true, "collected", "Failure"], [true, "pending", "Waiting"], [false, "collected", "Waiting"]] as const)(
    "for a writer that is gone (%s), and whose last writes are %s, is: %s",
    (isGone, status, expected) => {
      const { node } = nodeWith(["c"], { view: { isGone: () => isGone }, hooks: { lastWritesOf: () => status } })
      const outcome = begin(node.have("1/b", 1, "test"))
      node.wake()
      expect(outcome()).toBe(expected)
    }
  )

  it("for a peer ends once that peer has or has dropped each section, as of the start of the wait", () => {
    const { hear, node, push } = nodeWith(["b", "c"])
    push(1)
    hear("c", deltas("1/c", 0, 2))
    const outcome = begin(node.inform("b", "test"))
    push(2)
    hear("c", digest({ [OWN]: 2, "1/c": 2 }))
    hear("b", digest({ [OWN]: 1, "1/c": 1 }))
    expect(outcome()).toBe("Waiting")
    hear("b", digest({ [OWN]: 1 }, { buried: new Map([["1/c", 2]]) }))
    expect(outcome()).toBe("Success")
  })
})

it("the marker of an erased key is deleted a minute after all members have reported the erasure", () => {
  const { hear, node, push } = nodeWith(["b", "c"])
  push(1)
  node.write("key 0", undefined)
  const markersAt = (nowMs: number) => (node.sweep(nowMs), node.replica.sizeOf(OWN).erased)
  hear("b", digest({ [OWN]: 2 }))
  expect([60_000, 120_000].map(markersAt)).toEqual([1, 1])
  hear("c", digest({ [OWN]: 2 }))
  expect([180_000, 239_999, 240_000].map(markersAt)).toEqual([1, 1, 0])
})
