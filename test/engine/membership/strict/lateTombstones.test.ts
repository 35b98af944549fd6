// Two nodes end the same name, whose holder is gone: the end counts for the one that has deleted the name in the store.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, type Scope } from "effect"
import { TestClock } from "effect/testing"
import type { EtcdError } from "../../../../adapters/etcd/EtcdError.ts"
import * as Memory from "../../../../adapters/etcd/memory.ts"
import { storeOf } from "../../../../adapters/etcd/store.ts"
import {
  encodeEntry,
  encodeMember,
  encodeName,
  encodeVersion,
  KeyLayout
} from "../../../../src/membership/strict/keyLayout.ts"
import { KeyLookups } from "../../../../src/membership/strict/keyLookups.ts"
import { StoreMirror } from "../../../../src/membership/strict/storeMirror.ts"
import type { NameEntry } from "../../../../src/protocol/rules/claims.ts"
import { hash32 } from "../../../../src/protocol/rules/hash.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { Replica } from "../../../../src/protocol/rules/replica.ts"
import { nameKey } from "../../../../src/protocol/wire/wire.ts"
import { StoreAuthority } from "../../../../src/membership/strict/authority.ts"
import { Commits } from "../../../../src/membership/strict/commits.ts"
import { LeaseClock } from "../../../../src/membership/strict/leaseClock.ts"
import { StoreSections } from "../../../../src/membership/strict/sections.ts"
import { claim, entry, tombstone } from "../../../protocol/support.ts"
import { makeDeadlines } from "./deadlines.ts"
import { lossCheckOf } from "./lossCheckOf.ts"

const layout = new KeyLayout("test/")
const SELF = sectionId("a", 1)
const GONE = sectionId("b", 1)
const KEY = nameKey("Bells", "bell")

interface Bed {
  readonly memory: Memory.EtcdMemory
  /** Deletes the name, as another node that ends it does. */
  readonly endElsewhere: Effect.Effect<unknown, EtcdError>
  /** Writes a tombstone, and returns whether it counts as the end of the name. */
  readonly end: Effect.Effect<boolean>
  /** Writes the tombstone of an earlier registration. */
  readonly endEarlier: Effect.Effect<unknown>
  /** Gives the name to a node, or to none, and lets this node read the store. */
  readonly pass: (holder: string) => Effect.Effect<void, EtcdError>
  /** Writes this node's entries again, as with a new lease. */
  readonly rewrite: Effect.Effect<unknown, EtcdError>
  readonly isRegistered: Effect.Effect<boolean, EtcdError>
}

/** A node that knows a claim and the record of the name, and hears of no change since. */
const open = (holder: string): Effect.Effect<Bed, EtcdError, Scope.Scope> =>
  Effect.gen(function* () {
    const memory = yield* Memory.make
    const other = yield* memory.client({ name: "other" })
    const store = storeOf(yield* memory.client({ name: "own", retryFor: 0, requestTimeout: "1 second" }))
    const member = { id: "a", boot: 1, incarnation: 0, status: "alive" as const, address: "", synced: true, labels: {} }
    const { revision } = yield* other.put(
      layout.member(SELF),
      encodeMember({ ...member, cordoned: false, hash: hash32("a") })
    )
    yield* other.put(layout.name(KEY), encodeName({ _tag: "Held", holder, epoch: 20, isNew: false }))
    yield* other.put(layout.entry(holder, KEY), encodeEntry(KEY, 1, entry(claim(20, ["r1"]))))
    yield* other.put(layout.version(holder), encodeVersion(1))
    const replica = new Replica(SELF, () => {})
    const nothing = () => {}
    const mirror = new StoreMirror(layout, replica, { onMember: nothing, onName: nothing, onRevisionApplied: nothing })
    const commits = new Commits({
      store,
      layout,
      mirror,
      self: SELF,
      lossCheck: lossCheckOf(store, layout, mirror, SELF, revision),
      mayWrite: () => true,
      onLost: nothing,
      onError: nothing
    })
    const sections = new StoreSections({
      deadlines: yield* makeDeadlines,
      store: "store",
      replica,
      layout,
      mirror,
      commits,
      onClaimed: nothing,
      onFirstAccepted: nothing,
      onRefused: nothing
    })
    const authority = new StoreAuthority({
      deadlines: yield* makeDeadlines,
      store: "store",
      raiseLimit: "",
      onRefused: () => {},
      lookups: new KeyLookups(store, nothing, nothing),
      layout,
      mirror,
      commits,
      sections,
      leaseClock: new LeaseClock(() => 0, () => 0),
      maxKeptBytes: 1,
      ttlSeconds: 1,
      isBusy: () => false,
      declines: nothing
    })
    yield* Effect.forkScoped(commits.drive)
    mirror.reset(yield* other.range(layout.watched))
    const settled = (version: number): Effect.Effect<boolean> =>
      Effect.gen(function* () {
        const accepted = yield* Effect.forkChild(authority.accepted(version), { startImmediately: true })
        for (let step = 0; step < 100 && accepted.pollUnsafe() === undefined; step++) yield* TestClock.adjust(50)
        return yield* Fiber.join(accepted)
      })
    if (holder === SELF) assert.isTrue(yield* settled(sections.write(KEY, entry(claim(20, ["r1"])))))
    return {
      memory,
      endElsewhere: other.deleteRange({ key: layout.name(KEY) }),
      endEarlier: Effect.suspend(() => settled(sections.write(KEY, entry(undefined, tombstone(10, ["r0"]))))),
      pass: Effect.fnUntraced(function* (to) {
        yield* other.put(layout.name(KEY), encodeName({ _tag: "Held", holder: to, epoch: 21, isNew: false }))
        mirror.reset(yield* other.range(layout.watched))
      }),
      rewrite: Effect.flatMap(other.range(layout.watched), ({ kvs }) => {
        sections.rewriteAll(kvs)
        return settled(replica.version(SELF))
      }),
      isRegistered: Effect.map(other.range({ key: layout.name(KEY) }), ({ count }) => count > 0),
      end: Effect.suspend(() => {
        const ended: NameEntry = entry(undefined, tombstone(20, ["r1"]))
        return settled(sections.write(KEY, ended))
      })
    }
  })

describe("on a strict backend, writing a deletion record for a name", () => {
  it.effect("deletes the process if its node has gone", () =>
    Effect.gen(function* () {
      const { end } = yield* open(GONE)
      assert.isTrue(yield* end)
    }))

  it.effect("doesn't count as the deletion if another node has already deleted the process", () =>
    Effect.gen(function* () {
      const { end, endElsewhere } = yield* open(GONE)
      yield* endElsewhere
      assert.isFalse(yield* end)
    }))

  it.effect("deletes a process on this node, even if the store's response was lost", () =>
    Effect.gen(function* () {
      const { end, memory } = yield* open(SELF)
      yield* memory.fault("answerLost", { client: "own" })
      const ended = yield* Effect.forkChild(end, { startImmediately: true })
      yield* TestClock.adjust(100)
      yield* memory.fault(undefined, { client: "own" })
      assert.isTrue(yield* Fiber.join(ended))
    }))
})

describe("the deletion record of an earlier registration", () => {
  it.effect.each([GONE, "", SELF, sectionId("c", 1)])(
    "doesn't free a name that is registered again (holder: '%s')",
    (holder) =>
      Effect.gen(function* () {
        const { endEarlier, isRegistered, pass, rewrite } = yield* open(GONE)
        yield* Effect.all([pass(holder), endEarlier, rewrite])
        assert.isTrue(yield* isRegistered)
      })
  )

  it.effect("doesn't free the name when its node gets a new lease, even before that node knows the later registration", () =>
    Effect.gen(function* () {
      const { end, isRegistered, pass, rewrite } = yield* open(GONE)
      yield* Effect.all([end, pass(""), rewrite])
      assert.isTrue(yield* isRegistered)
    }))
})
