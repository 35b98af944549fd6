// Tests what a node with a new lease writes about names that it no longer has, so that another node starts them.
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { Commits } from "../../../../src/membership/strict/commits.ts"
import { StoreAuthority } from "../../../../src/membership/strict/authority.ts"
import {
  encodeEntry,
  encodeMember,
  encodeName,
  encodeVersion,
  KeyLayout,
  type NameRecord
} from "../../../../src/membership/strict/keyLayout.ts"
import { KeyLookups } from "../../../../src/membership/strict/keyLookups.ts"
import { StoreSections } from "../../../../src/membership/strict/sections.ts"
import { LeaseClock } from "../../../../src/membership/strict/leaseClock.ts"
import type { SharedStore } from "../../../../src/membership/strict/sharedStore.ts"
import type { KeyValue, WatchEvent } from "../../../../adapters/etcd/types.ts"
import { StoreMirror } from "../../../../src/membership/strict/storeMirror.ts"
import { type NameEntry, viewOf } from "../../../../src/protocol/rules/claims.ts"
import { transition } from "../../../../src/protocol/rules/claimTransitions.ts"
import { decide } from "../../../../src/protocol/rules/decide.ts"
import { nameKey, swormKey } from "../../../../src/protocol/wire/entries.ts"
import { hash32 } from "../../../../src/protocol/rules/hash.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { Replica } from "../../../../src/protocol/rules/replica.ts"
import { claim, entry, prepared, released, tombstone } from "../../../protocol/support.ts"
import { makeDeadlines } from "./deadlines.ts"
import { Alarms } from "../../../../src/util/time/alarms.ts"
import { lossCheckOf } from "./lossCheckOf.ts"

const layout = new KeyLayout("test/")
const SELF = sectionId("a", 1)
const OTHER = sectionId("b", 1)
const KEY = nameKey("Bells", "bell")

const kv = (key: string, value: Uint8Array | string, revision = 5): KeyValue => ({
  key,
  value: typeof value === "string" ? new TextEncoder().encode(value) : value,
  createRevision: revision,
  modRevision: revision,
  version: 1,
  lease: "0"
})

const held = (holder: string, isNew = false): NameRecord => ({ _tag: "Held", holder, epoch: 20, isNew })

interface Told {
  readonly record: NameRecord | undefined
  /** Entries in the store, of this node and of the other. */
  readonly stored?: NameEntry | undefined
  readonly others?: NameEntry | undefined
  /** This node's entry, which may not have reached the store. */
  readonly said?: NameEntry | undefined
}

const make = ({ deadlines = new Alarms(() => 0, () => {}), ttlSeconds = 1 } = {}) => {
  const replica = new Replica(SELF, (_, key) => names.entryChanged(key))
  const nothing = () => {}
  const busy = new Set<string>()
  const mirror = new StoreMirror(layout, replica, {
    onMember: nothing,
    onName: (key) => names.ownerChanged(key),
    onRevisionApplied: nothing
  })
  const commits = new Commits({
    // not called by the tested code
    store: {} as SharedStore,
    layout,
    mirror,
    self: SELF,
    lossCheck: lossCheckOf({} as SharedStore, layout, mirror, SELF, 0),
    mayWrite: () => false,
    onLost: nothing,
    onError: nothing
  })
  const sections = new StoreSections({
    deadlines,
    store: "store",
    replica,
    layout,
    mirror,
    commits,
    onClaimed: nothing,
    onFirstAccepted: nothing,
    onRefused: nothing
  })
  const names: StoreAuthority = new StoreAuthority({
    deadlines,
    store: "store",
    raiseLimit: "",
    onRefused: () => {},
    lookups: new KeyLookups({} as SharedStore, nothing, nothing),
    layout,
    mirror,
    commits,
    sections,
    leaseClock: new LeaseClock(() => 0, () => 0),
    maxKeptBytes: 1,
    ttlSeconds,
    isBusy: (name) => busy.has(name),
    declines: (name, from, epoch) => {
      const before = replica.get(SELF, name) as NameEntry | undefined
      const { registrations } = from
      replica.write(name, transition(before, { _tag: "Decline", from, epoch, registrations, successor: undefined }))
    }
  })
  return { replica, mirror, commits, sections, names, busy }
}

const listing = ({ others, record, stored }: Told): ReadonlyArray<KeyValue> => [
  ...record === undefined ? [] : [kv(layout.name(KEY), encodeName(record))],
  ...stored === undefined ? [] : [kv(layout.entry(SELF, KEY), encodeEntry(KEY, 1, stored))],
  ...others === undefined ? [] : [kv(layout.entry(OTHER, KEY), encodeEntry(KEY, 1, others))]
]

/** Returns this node's entry of the name after its lease has ended. */
const restated = (told: Told): NameEntry | undefined => {
  const { mirror, replica, sections } = make()
  if (told.said !== undefined) replica.write(KEY, told.said)
  const kvs = listing(told)
  mirror.reset({ kvs, count: kvs.length, revision: 9 })
  sections.rewriteAll(kvs)
  return replica.get(SELF, KEY) as NameEntry | undefined
}

const mine = entry(claim(10, ["r1"]))

describe("a node that gets a new lease after losing its old one", () => {
  it("releases the names that it had", () => {
    assert.deepStrictEqual(restated({ record: held(SELF), stored: mine, said: mine }), entry(released(10, ["r1"])))
  })

  it("keeps the spec of a process that another node has acquired but not yet started", () => {
    for (const record of [held(OTHER), held("")]) {
      for (
        const others of [undefined, entry(prepared(20, ["r1"])), entry(claim(5, ["r1"])), entry(claim(20, ["r2"]))]
      ) {
        assert.deepStrictEqual(restated({ record, stored: mine, said: mine, others }), entry(released(10, ["r1"])))
      }
    }
  })

  it("deletes registry keys again if the store still has them", () => {
    assert.deepStrictEqual(restated({ record: held(OTHER), stored: mine }), entry(released(10, ["r1"])))
    const { mirror, replica, sections } = make()
    const kvs = [kv(layout.entry(SELF, swormKey("Bells")), encodeEntry(swormKey("Bells"), 1, undefined))]
    mirror.reset({ kvs, count: 1, revision: 9 })
    sections.rewriteAll(kvs)
    assert.isAbove(replica.versionOf(SELF, swormKey("Bells")), 0)
  })

  it("no longer claims a process that another node runs, or that was deleted", () => {
    const others = entry(claim(20, ["r1"]))
    assert.isUndefined(restated({ record: held(OTHER), stored: mine, said: mine, others }))
    assert.isUndefined(restated({ record: undefined, stored: mine, said: mine }))
    assert.isUndefined(restated({ record: held(OTHER, true), stored: mine, said: mine }))
  })

  it("drops writes about another node's name that never reached the store", () => {
    assert.isUndefined(restated({ record: held(OTHER), said: mine }))
    const said = entry(claim(15, ["r1", "r9"]))
    assert.deepStrictEqual(restated({ record: held(OTHER), stored: mine, said }), entry(released(10, ["r1"])))
  })

  it("doesn't bring back the processes that it has deleted", () => {
    const said = entry(undefined, tombstone(10, ["r1"]))
    for (const record of [held(SELF), held("")]) assert.deepStrictEqual(restated({ record, stored: mine, said }), said)
  })
})

describe("a name that was handed to a node which doesn't start the process", () => {
  const others = entry(released(19, ["r1"], SELF))

  it("is released, so that the process can start on its home node", () => {
    for (const stored of [undefined, entry(released(5, ["r1"]))]) {
      const { mirror, names, replica } = make()
      if (stored !== undefined) replica.write(KEY, stored)
      const kvs = listing({ record: held(SELF), others })
      mirror.reset({ kvs, count: kvs.length, revision: 9 })
      names.sweep()
      const mine = replica.get(SELF, KEY) as NameEntry
      assert.deepStrictEqual(mine, entry(released(20, ["r1"])))
      const view = viewOf([[OTHER, others], [SELF, mine]])
      const standing = {
        isGone: () => false,
        isHome: () => true,
        running: "no",
        handoffSourceSection: undefined
      } as const
      assert.strictEqual(decide(view, undefined, { ...standing, self: sectionId("c", 1) })?._tag, "TakeOver")
    }
  })

  it("isn't released while a move is still in progress on that node", () => {
    const { mirror, names, replica } = make()
    const stored = entry(prepared(25, ["r1"]))
    replica.write(KEY, stored)
    const kvs = listing({ record: held(SELF), others })
    mirror.reset({ kvs, count: kvs.length, revision: 9 })
    names.sweep()
    assert.deepStrictEqual(replica.get(SELF, KEY), stored)
  })
})

describe("a pending write that a later write of the same name replaces", () => {
  it.effect("fails if the later write never reaches the store", () =>
    Effect.gen(function* () {
      const { sections } = make()
      const first = sections.write(KEY, entry(undefined, tombstone(10, ["r1"])))
      const waiting = yield* Effect.forkChild(Effect.exit(sections.stored(first, "end it")), { startImmediately: true })
      sections.write(KEY, entry(undefined, tombstone(10, ["r1", "r2"])))
      sections.wake()
      yield* Effect.yieldNow
      assert.isUndefined(waiting.pollUnsafe())
      // the lease ends before anything has reached the store
      sections.abandonPendingWrites()
      assert.strictEqual((yield* Fiber.join(waiting))._tag, "Failure")
      assert.isTrue(sections.wasRejected(first))
    }))
})

describe("a name that this node has reserved in a strict backend", () => {
  it("isn't released until all earlier writes for that name have reached the store", () => {
    const { commits, mirror, names, replica } = make()
    mirror.reset({ kvs: [], count: 0, revision: 9 })
    // a look at this name alone was faster than the watch
    mirror.updateName(KEY, held(SELF), 12)
    names.sweep()
    assert.deepStrictEqual(commits.clear(), [])
    const others = entry(released(19, ["r1"], SELF))
    mirror.apply({
      revision: 12,
      events: [
        { type: "put", kv: kv(layout.entry(OTHER, KEY), encodeEntry(KEY, 7, others), 12) },
        { type: "put", kv: kv(layout.version(OTHER), encodeVersion(7), 12) }
      ]
    })
    names.sweep()
    assert.deepStrictEqual(replica.get(SELF, KEY), entry(released(20, ["r1"])))
  })

  for (const ends of ["at once", "after another has begun to take it"]) {
    it.effect(`is released if the start has timed out before the reservation is confirmed (${ends})`, () =>
      Effect.gen(function* () {
        const { busy, commits, mirror, names } = make()
        mirror.reset({ kvs: [], count: 0, revision: 9 })
        const take = Effect.gen(function* () {
          const taken = yield* Effect.forkChild(names.acquire("Bells", "bell", 1), { startImmediately: true })
          return { taken, change: commits.clear()[0]! }
        })
        const first = yield* take
        yield* Fiber.interrupt(first.taken)
        assert.isFalse(first.change.isWanted?.())
        const second = ends === "at once" ? undefined : yield* take
        mirror.updateName(KEY, held(SELF, true), 12)
        first.change.onDone!(new Map(), [], 1)
        if (second === undefined) return assert.lengthOf(commits.clear(), 1)
        assert.lengthOf(commits.clear(), 0)
        first.change.onRefused!(KEY, held(OTHER))
        second.change.onDone!(new Map(), [], 1)
        yield* Fiber.join(second.taken)
        busy.add(KEY)
        names.sweep()
        assert.lengthOf(commits.clear(), 0)
      }))
  }

  it.effect("waits one lease duration for the store's confirmation before failing, since etcd may be unavailable for that long", () =>
    Effect.gen(function* () {
      const { names } = make({ deadlines: yield* makeDeadlines, ttlSeconds: 30 })
      const taken = yield* Effect.forkChild(Effect.flip(names.acquire("Bells", "bell", 1)), { startImmediately: true })
      yield* TestClock.adjust("29 seconds")
      assert.isUndefined(taken.pollUnsafe())
      yield* TestClock.adjust("1 second")
      assert.include(JSON.stringify(yield* Fiber.join(taken)), "within 30000 ms")
    }))

  it.effect("is released if nothing is going to start its process any more", () =>
    Effect.gen(function* () {
      const { busy, commits, mirror, names } = make()
      mirror.reset({ kvs: [], count: 0, revision: 12 })
      const taken = yield* Effect.forkChild(names.acquire("Bells", "bell", 1), { startImmediately: true })
      const [change] = commits.clear()
      mirror.updateName(KEY, held(SELF, true), 12)
      change?.onDone?.(new Map(), [], 1)
      yield* Fiber.join(taken)
      busy.add(KEY)
      names.sweep()
      assert.lengthOf(commits.clear(), 0)
      // the operation that held the lock was interrupted, and has neither claimed nor released the name
      busy.clear()
      names.sweep()
      const [given] = commits.clear()
      assert.deepStrictEqual(given?.requests, [[KEY, { _tag: "Free" }]])
      assert.isTrue(given?.isWanted?.())
    }))
})

describe("if the store rejects a node's registry entry because another node has the name, the node", () => {
  const refused = (others: NameEntry | undefined, wanted: NameEntry): NameEntry | undefined => {
    const { commits, mirror, replica, sections } = make()
    const change = (value: NameEntry) => {
      sections.write(KEY, value)
      return commits.clear()[0]
    }
    change(mine)?.onDone?.(new Map(), [], 1)
    const kvs = listing({ record: held(OTHER), others })
    mirror.reset({ kvs, count: kvs.length, revision: 9 })
    change(wanted)?.onRefused?.(KEY, held(OTHER))
    return replica.get(SELF, KEY) as NameEntry | undefined
  }
  const above = entry(claim(15, ["r1"]))

  it("keeps its earlier entry until a newer one exists", () => {
    assert.deepStrictEqual(refused(undefined, above), entry(released(10, ["r1"])))
    assert.isUndefined(refused(entry(claim(20, ["r1"])), above))
  })

  it("keeps no entry for an instance that was only prepared for a move", () => {
    assert.isUndefined(refused(undefined, entry(prepared(15, ["r1"]))))
  })
})

describe("the delayed cleanup of a lost node's registry data", () => {
  it("keeps what the node has written after its return", () => {
    const { mirror, replica } = make()
    const kvs = listing({ record: held(OTHER), others: mine })
    mirror.reset({ kvs, count: kvs.length, revision: 9 })
    const member = {
      id: "b",
      boot: 1,
      incarnation: 0,
      status: "alive",
      address: "b",
      synced: true,
      labels: {}
    } as const
    const put = (key: string, value: Uint8Array | string, revision: number): WatchEvent => ({
      type: "put",
      kv: kv(key, value, revision)
    })
    const gone = (key: string): WatchEvent => ({ type: "delete", key, revision: 10 })
    mirror.apply({
      revision: 12,
      events: [
        gone(layout.entry(OTHER, KEY)),
        gone(layout.version(OTHER)),
        put(layout.member(OTHER), encodeMember({ ...member, hash: hash32("b") }), 11),
        put(layout.entry(OTHER, KEY), encodeEntry(KEY, 7, entry(released(10, ["r1"]))), 12),
        put(layout.version(OTHER), encodeVersion(7), 12)
      ]
    })
    assert.deepStrictEqual(replica.get(OTHER, KEY), entry(released(10, ["r1"])))
  })
})

describe("the periodic check of a node's names against the store", () => {
  it.each([100, 1000])("examines only the one name that has changed among %i names", (count) => {
    const { commits, mirror, names, replica } = make()
    mirror.reset({ kvs: [], count: 0, revision: 9 })
    for (const key of [KEY, ...Array.from({ length: count }, (_, at) => KEY + at)]) {
      replica.write(key, mine)
      mirror.updateName(key, held(SELF), 9)
    }
    names.sweep()
    replica.write(KEY, undefined)
    const reads = vi.spyOn(replica, "get")
    names.sweep()
    assert.deepStrictEqual([...new Set(reads.mock.calls.map(([, key]) => key))], [KEY])
    assert.deepStrictEqual(commits.clear().flatMap(({ requests }) => requests), [[KEY, { _tag: "Free" }]])
  })
})
