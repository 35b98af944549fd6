// A node's writes into etcd, in memory and simulated time: in order, each once, and none without its lease.
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Scope, Stream } from "effect"
import { TestClock } from "effect/testing"
import type { EtcdClient } from "../../../../adapters/etcd/EtcdClient.ts"
import { EtcdError } from "../../../../adapters/etcd/EtcdError.ts"
import { Commits, type StoreChange } from "../../../../src/membership/strict/commits.ts"
import type { NameRequest } from "../../../../src/membership/strict/nameRules.ts"
import * as Memory from "../../../../adapters/etcd/memory.ts"
import { storeOf } from "../../../../adapters/etcd/store.ts"
import {
  decodeName,
  decodeVersion,
  encodeMember,
  encodeName,
  encodeVersion,
  KeyLayout,
  type NameRecord
} from "../../../../src/membership/strict/keyLayout.ts"
import type { Step, StoreError } from "../../../../src/membership/strict/sharedStore.ts"
import { StoreMirror } from "../../../../src/membership/strict/storeMirror.ts"
import { hash32 } from "../../../../src/protocol/rules/hash.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { Replica } from "../../../../src/protocol/rules/replica.ts"
import { adjustUntil } from "../../../support/testClock.ts"
import { firstEpochOf } from "../../../../src/membership/strict/epochs.ts"
import { lossCheckOf } from "./lossCheckOf.ts"

const SELF = sectionId("a", 1)
const OTHER = sectionId("b", 1)

const layout = new KeyLayout("p/")
const keyOf = (name: string): string => `nThings\n${name}`

const member = (id: string): Uint8Array =>
  encodeMember({
    id,
    boot: 1,
    incarnation: 0,
    status: "alive",
    address: "",
    synced: true,
    labels: {},
    cordoned: false,
    hash: hash32(id)
  })

interface Told {
  readonly done: Array<string>
  readonly refused: Array<readonly [change: string, name: string, by: NameRecord]>
  readonly epochs: Map<string, number>
}

interface Bed {
  readonly memory: Memory.EtcdMemory
  /** A second client, without faults. */
  readonly other: EtcdClient
  readonly commits: Commits
  readonly mirror: StoreMirror
  readonly told: Told
  readonly troubles: Array<StoreError>
  readonly counts: { transactions: number; lost: number }
  readonly standing: { now: boolean }
  /** Happens before each transaction. */
  readonly meanwhile: { now: () => void }
  readonly add: (id: string, change: Partial<StoreChange>) => void
  readonly settled: (count: number) => Effect.Effect<void>
  readonly recordOf: (name: string) => Effect.Effect<NameRecord | undefined, EtcdError>
}

/** Opens a node with a valid lease and a watch. `drives`: queued changes are written. */
const open = ({ drives = true, watches = true } = {}): Effect.Effect<Bed, EtcdError, Scope.Scope> =>
  Effect.gen(function* () {
    const memory = yield* Memory.make
    const other = yield* memory.client({ name: "other" })
    const own = yield* memory.client({ name: "own", retryFor: 0, requestTimeout: "1 second" })
    const counts = { transactions: 0, lost: 0 }
    const nothing = () => {}
    const meanwhile = { now: nothing }
    const client: EtcdClient = {
      ...own,
      txn: (transaction) =>
        Effect.suspend(() => {
          counts.transactions++
          meanwhile.now()
          return own.txn(transaction)
        })
    }
    const mirror = new StoreMirror(layout, new Replica(SELF, nothing), {
      onMember: nothing,
      onName: nothing,
      onRevisionApplied: nothing
    })
    yield* other.put(layout.member(OTHER), member("b"))
    const { revision } = yield* other.put(layout.member(SELF), member("a"))
    mirror.reset(yield* other.range(layout.watched))
    const standing: Bed["standing"] = { now: true }
    const troubles: Array<StoreError> = []
    const commits = new Commits({
      store: storeOf(client),
      layout,
      mirror,
      self: SELF,
      lossCheck: lossCheckOf(storeOf(client), layout, mirror, SELF, revision),
      mayWrite: () => standing.now,
      onLost: () => {
        counts.lost++
        standing.now = false
      },
      onError: (error) => void troubles.push(error)
    })
    if (drives) yield* Effect.forkScoped(commits.drive)
    if (watches) {
      const news = other.watch(layout.watched, { from: mirror.deliveredRevision + 1 })
      yield* Effect.forkScoped(Stream.runForEach(news, (batch) => Effect.sync(() => mirror.apply(batch))))
    }
    const told: Told = { done: [], refused: [], epochs: new Map() }
    return {
      memory,
      other,
      commits,
      mirror,
      told,
      troubles,
      counts,
      standing,
      meanwhile,
      add: (id, change) =>
        commits.add({
          requests: [],
          writes: [],
          onDone: () => void told.done.push(id),
          onRefused: (name, by) => void told.refused.push([id, name, by]),
          ...change
        }),
      settled: (count) =>
        adjustUntil(`${count} changes are settled`, Effect.sync(() => told.done.length + told.refused.length >= count)),
      recordOf: (name) =>
        Effect.map(other.get(layout.name(keyOf(name))), (kv) => kv === undefined ? undefined : decodeName(kv.value))
    }
  })

const hold = (
  name: string,
  isNew = true
): readonly [string, NameRequest] => [keyOf(name), { _tag: "Hold", epoch: 1, isNew }]

/** As a section writes: an entry, and the version that it makes. */
const writesOf = (key: string, version: number): ReadonlyArray<Step> => [
  { put: layout.entry(SELF, keyOf(key)), value: String(version) },
  { put: layout.version(SELF), value: encodeVersion(version) }
]

const held = (holder: string, epoch: number): NameRecord => ({ _tag: "Held", holder, epoch, isNew: false })

describe("a node's registry writes to a strict backend", () => {
  it.effect("are executed in order, and the version of the node's registry data only increases", () =>
    Effect.gen(function* () {
      const bed = yield* open({ drives: false })
      const versions: Array<number | undefined> = []
      const news = bed.other.watch({ key: layout.version(SELF) }, { from: bed.mirror.deliveredRevision + 1 })
      yield* Effect.forkScoped(Stream.runForEach(news, ({ events }) =>
        Effect.sync(() => {
          for (const event of events) {
            versions.push(event.type === "put" ? decodeVersion(event.kv.value) : undefined)
          }
        })))
      const ids = Array.from({ length: 60 }, (_, at) => String(at + 1))
      // every third writes the key of the one before, so that they can't share a transaction
      for (const id of ids) {
        const key = Number(id) % 3 === 0 ? String(Number(id) - 1) : id
        bed.add(id, { requests: [hold(key)], writes: writesOf(key, Number(id)) })
      }
      yield* Effect.forkScoped(bed.commits.drive)
      yield* bed.settled(ids.length)
      assert.deepStrictEqual(bed.told, { done: ids, refused: [], epochs: new Map() })
      yield* adjustUntil("the last version is told of", Effect.sync(() => versions.at(-1) === 60))
      assert.deepStrictEqual(versions, [...new Set(versions)].sort((a, b) => Number(a) - Number(b)))
      for (const id of ids) {
        const [key, last] = Number(id) % 3 === 2 ? [id, String(Number(id) + 1)] : [id, id]
        if (Number(id) % 3 === 0) continue
        const entry = yield* bed.other.get(layout.entry(SELF, keyOf(key)))
        assert.strictEqual(new TextDecoder().decode(entry?.value), last)
      }
    }))

  it.effect("are batched into a few transactions if many are waiting, including deletions", () =>
    Effect.gen(function* () {
      const bed = yield* open({ drives: false })
      const ids = Array.from({ length: 60 }, (_, at) => String(at + 1))
      for (const id of ids) bed.add(id, { requests: [hold(id)], writes: writesOf(id, Number(id)) })
      yield* Effect.forkScoped(bed.commits.drive)
      yield* bed.settled(60)
      assert.isAtMost(bed.counts.transactions, 12)
      for (const id of ids) {
        bed.add(`end ${id}`, {
          requests: [[keyOf(id), { _tag: "Free" }]],
          writes: [
            { deleteRange: { key: layout.entry(SELF, keyOf(id)) } },
            { put: layout.version(SELF), value: encodeVersion(60 + Number(id)) }
          ]
        })
      }
      yield* bed.settled(120)
      assert.isAtMost(bed.counts.transactions, 24)
      assert.strictEqual((yield* bed.other.range({ prefix: layout.entries(SELF) })).count, 0)
      assert.strictEqual((yield* bed.other.range({ prefix: layout.name("") })).count, 0)
    }))

  it.effect("are rejected as a whole if another node holds one of their names, while the other writes succeed", () =>
    Effect.gen(function* () {
      const bed = yield* open({ drives: false })
      yield* bed.other.put(layout.name(keyOf("taken")), encodeName(held(OTHER, 7)))
      for (const [at, name] of ["x", "taken", "y"].entries()) {
        bed.add(name, { requests: [hold(name)], writes: writesOf(name, at + 1) })
      }
      // all its names, or none
      bed.add("both", { requests: [hold("z"), hold("taken")], writes: writesOf("z", 4) })
      yield* Effect.forkScoped(bed.commits.drive)
      yield* bed.settled(4)
      assert.deepStrictEqual(bed.told.done, ["x", "y"])
      const by = held(OTHER, 7)
      assert.deepStrictEqual(bed.told.refused, [["taken", keyOf("taken"), by], ["both", keyOf("taken"), by]])
      for (const name of ["taken", "z"]) {
        assert.isUndefined(yield* bed.other.get(layout.entry(SELF, keyOf(name))), name)
      }
      assert.isUndefined(yield* bed.recordOf("z"))
      assert.deepStrictEqual(bed.troubles, [])
    }))

  it.effect("need few transactions if many are outdated, and delay no others", () =>
    Effect.gen(function* () {
      for (const isKnown of [true, false]) {
        const bed = yield* open({ drives: false, watches: false })
        const ids = Array.from({ length: 40 }, (_, at) => String(at + 1))
        for (const id of ids) {
          // every other name has been released meanwhile
          const isFree = Number(id) % 2 === 0
          const [before, now] = isFree ? [held(OTHER, 7), held("", 8)] : [held("", 7), held(OTHER, 8)]
          const { revision } = yield* bed.other.put(layout.name(keyOf(id)), encodeName(before))
          // refused by this node's own knowledge, or only by the store
          if (isKnown || !isFree) bed.mirror.updateName(keyOf(id), before, revision)
          yield* bed.other.put(layout.name(keyOf(id)), encodeName(now))
          bed.add(id, { requests: [hold(id, false)], writes: writesOf(id, Number(id)) })
        }
        yield* Effect.forkScoped(bed.commits.drive)
        yield* bed.settled(ids.length)
        assert.deepStrictEqual(bed.told.done, ids.filter((id) => Number(id) % 2 === 0))
        assert.deepStrictEqual(bed.told.refused.map(([id]) => id), ids.filter((id) => Number(id) % 2 === 1))
        const last = yield* bed.other.get(layout.version(SELF))
        assert.strictEqual(new TextDecoder().decode(last?.value), "40")
        // four steps: a failed write of all, a look-up of the names, one of their holders, and a write of the accepted
        // changes
        assert.isAtMost(bed.counts.transactions, 8)
      }
    }))

  it.effect("are executed even if the node's outdated cache of the store would reject them", () =>
    Effect.gen(function* () {
      const bed = yield* open({ watches: false })
      // the node that has it, as far as is known here, has just given it up
      bed.mirror.updateName(keyOf("x"), held(OTHER, 7), 1)
      yield* bed.other.put(layout.name(keyOf("x")), encodeName(held("", 8)))
      bed.add("x", { requests: [hold("x")] })
      yield* bed.settled(1)
      assert.deepStrictEqual(bed.told.done, ["x"])
      assert.deepStrictEqual(yield* bed.recordOf("x"), held(SELF, 8 + 1024))
    }))

  it.effect("aren't rejected on the basis of the node's cache while etcd is unavailable", () =>
    Effect.gen(function* () {
      const bed = yield* open({ drives: false, watches: false })
      yield* bed.memory.fault("unreachable", { client: "own" })
      for (const name of ["x", "y"]) {
        bed.mirror.updateName(keyOf(name), held(OTHER, 7), 1)
        yield* bed.other.put(layout.name(keyOf(name)), encodeName(held("", 8)))
        bed.add(name, { requests: [hold(name)] })
      }
      yield* Effect.forkScoped(bed.commits.drive)
      yield* adjustUntil("it could not look", Effect.sync(() => bed.troubles.length > 2))
      yield* bed.memory.fault(undefined, { client: "own" })
      yield* bed.settled(2)
      assert.deepStrictEqual(bed.told.done, ["x", "y"])
    }))

  it.effect("for a name whose node has gone succeed once this node learns of that", () =>
    Effect.gen(function* () {
      const bed = yield* open()
      yield* bed.other.put(layout.name(keyOf("x")), encodeName(held(OTHER, 7)))
      yield* bed.other.deleteRange({ key: layout.member(OTHER) })
      bed.add("x", { requests: [hold("x")] })
      yield* bed.settled(1)
      assert.deepStrictEqual(bed.told.done, ["x"])
      assert.deepStrictEqual(yield* bed.recordOf("x"), held(SELF, 7 + 1024))
    }))

  it.effect("are executed once if their response is lost, whatever they change", () =>
    Effect.gen(function* () {
      const bed = yield* open()
      const lose = Effect.fnUntraced(function* (id: string, wish: NameRequest) {
        const { settled, troubles } = { settled: bed.told.done.length, troubles: bed.troubles.length }
        yield* bed.memory.fault("answerLost", { client: "own" })
        bed.add(id, { requests: [[keyOf("x"), wish]] })
        yield* adjustUntil("the answer is lost", Effect.sync(() => bed.troubles.length > troubles))
        yield* bed.memory.fault(undefined, { client: "own" })
        yield* bed.settled(settled + 1)
        return yield* bed.other.get(layout.name(keyOf("x")))
      })
      const taken = yield* lose("hold", { _tag: "Hold", epoch: 1, isNew: true })
      assert.strictEqual(taken?.version, 1)
      const record = yield* bed.recordOf("x")
      assert.isAtLeast(record?._tag === "Held" ? record.epoch : 0, firstEpochOf(1))
      const given = yield* lose("pass", { _tag: "Pass", to: OTHER, epoch: 1 })
      assert.strictEqual(given?.version, 2)
      // the other node passes the name back, so that this one can free it
      const { revision } = yield* bed.other.put(layout.name(keyOf("x")), encodeName(held(SELF, 9)))
      yield* adjustUntil("it is told of that", Effect.sync(() => bed.mirror.appliedRevision >= revision))
      assert.isUndefined(yield* lose("free", { _tag: "Free" }))
      assert.deepStrictEqual(bed.told.done, ["hold", "pass", "free"])
      // writes that may have succeeded, and look-ups
      assert.isAtLeast(bed.troubles.filter((error) => error instanceof EtcdError && error.isUnknown).length, 3)
      assert.strictEqual(bed.counts.lost, 0)
    }))

  it.effect("aren't affected if an update from the store meanwhile changes the cached values in their conditions", () =>
    Effect.gen(function* () {
      const bed = yield* open({ watches: false })
      bed.add("take", { requests: [hold("x")] })
      yield* bed.settled(1)
      const kv = yield* bed.other.get(layout.name(keyOf("x")))
      assert.isDefined(kv)
      bed.meanwhile.now = () => bed.mirror.updateName(keyOf("x"), decodeName(kv!.value), kv!.modRevision)
      bed.add("say so", { requests: [hold("x")], writes: writesOf("x", 1) })
      yield* bed.settled(2)
      assert.strictEqual(bed.mirror.names.get(keyOf("x"))?.revision, kv!.modRevision)
      bed.add("end", { requests: [[keyOf("x"), { _tag: "Free" }]] })
      yield* bed.settled(3)
      assert.deepStrictEqual(bed.told.done, ["take", "say so", "end"])
      assert.isUndefined(yield* bed.recordOf("x"))
    }))

  it.effect("are retried as long as the node is a member", () =>
    Effect.gen(function* () {
      const bed = yield* open()
      for (const fault of ["unreachable", "full", "silent", "noLeader"] as const) {
        const before = bed.troubles.length
        yield* bed.memory.fault(fault, { client: "own" })
        bed.add(fault, { requests: [hold(fault)] })
        yield* adjustUntil(`${fault} is told`, Effect.sync(() => bed.troubles.length > before + 3))
        assert.notInclude(bed.told.done, fault)
        yield* bed.memory.fault(undefined, { client: "own" })
        yield* adjustUntil(`${fault} is over`, Effect.sync(() => bed.told.done.includes(fault)))
      }
      assert.sameMembers([...new Set(bed.troubles.map(({ reason }) => reason))], [
        "Unreachable",
        "NoSpace",
        "Timeout",
        "NoLeader"
      ])
      assert.deepStrictEqual(bed.told.refused, [])
    }))

  it.effect("end the membership if the lease is gone, and nothing more is written", () =>
    Effect.gen(function* () {
      const bed = yield* open()
      bed.add("news", { writes: [{ put: layout.member(SELF), value: member("a"), options: { lease: "12345" } }] })
      bed.add("after", { requests: [hold("x")] })
      yield* adjustUntil("the stay is over", Effect.sync(() => bed.counts.lost === 1))
      assert.deepStrictEqual(bed.troubles.map(({ reason }) => reason), ["LeaseNotFound"])
      yield* TestClock.adjust(60_000)
      assert.deepStrictEqual(bed.told.done, [])
      assert.isUndefined(yield* bed.recordOf("x"))
      assert.strictEqual(bed.counts.lost, 1)
    }))

  it.effect("have no effect if the node's membership key is missing or belongs to another membership", () =>
    Effect.gen(function* () {
      for (const returns of [false, true]) {
        const bed = yield* open()
        yield* bed.other.deleteRange({ key: layout.member(SELF) })
        if (returns) yield* bed.other.put(layout.member(SELF), member("a"))
        bed.add("x", { requests: [hold("x")], writes: writesOf("x", 1) })
        yield* adjustUntil("the stay is over", Effect.sync(() => bed.counts.lost === 1))
        assert.isUndefined(yield* bed.recordOf("x"))
        assert.isUndefined(yield* bed.other.get(layout.version(SELF)))
        assert.deepStrictEqual([...bed.told.done, ...bed.told.refused], [])
      }
    }))

  it.effect("aren't sent if nobody needs them any more", () =>
    Effect.gen(function* () {
      const bed = yield* open({ drives: false })
      let isWanted = true
      bed.add("x", { requests: [hold("x")], isWanted: () => isWanted })
      bed.add("y", { requests: [hold("y")] })
      isWanted = false
      yield* Effect.forkScoped(bed.commits.drive)
      yield* bed.settled(1)
      assert.deepStrictEqual(bed.told.done, ["y"])
      assert.isUndefined(yield* bed.recordOf("x"))
    }))

  it.effect("are rejected promptly if one of their own conditions fails", () =>
    Effect.gen(function* () {
      const bed = yield* open()
      bed.add("bury", {
        writes: [{ deleteRange: { prefix: layout.entries(OTHER) } }],
        when: [{ key: layout.member(OTHER), createRevision: 0 }]
      })
      yield* bed.settled(1)
      assert.strictEqual(bed.told.refused[0]?.[0], "bury")
      assert.isAtMost(bed.counts.transactions, 2)
    }))
})

describe("a free name", () => {
  it.effect("is acquired in one transaction, with a higher epoch than a deleted process that this node never saw", () =>
    Effect.gen(function* () {
      const bed = yield* open({ watches: false })
      const { revision } = yield* bed.other.put(layout.ended, "")
      let epoch = 0
      bed.add("hold", { requests: [hold("x")], onDone: (owned) => epoch = owned.get(keyOf("x"))!.epoch })
      yield* adjustUntil("it is taken", Effect.sync(() => epoch > 0))
      assert.strictEqual(bed.counts.transactions, 1)
      assert.isAbove(epoch, firstEpochOf(revision))
    }))
})

describe("a name with more aliases than fit into one transaction", () => {
  it.effect("is stored with all of them, and freed with all of them", () =>
    Effect.gen(function* () {
      const bed = yield* open()
      const aliases = Array.from({ length: 130 }, (_, at) => `alias ${at}`)
      const requestsOf = (_tag: "Alias" | "Unalias") =>
        aliases.map((alias) => [keyOf(alias), { _tag, of: keyOf("x") }] as const)
      const records = Effect.forEach(aliases, bed.recordOf)
      bed.add("hold", { requests: [hold("x"), ...requestsOf("Alias")] })
      yield* bed.settled(1)
      assert.deepStrictEqual(yield* records, aliases.map(() => ({ _tag: "Alias", of: keyOf("x") })))
      bed.add("free", { requests: [[keyOf("x"), { _tag: "Free" }], ...requestsOf("Unalias")] })
      yield* bed.settled(2)
      assert.deepStrictEqual(bed.told.done, ["hold", "free"])
      assert.deepStrictEqual(yield* records, aliases.map(() => undefined))
    }))
})
