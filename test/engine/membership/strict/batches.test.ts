// How a node divides its queued changes among transactions, on stores with different limits.
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Result, Stream } from "effect"
import { Buffer } from "node:buffer"
import { Commits, type StoreChange } from "../../../../src/membership/strict/commits.ts"
import { encodeVersion, KeyLayout } from "../../../../src/membership/strict/keyLayout.ts"
import type { SharedStore, Transaction } from "../../../../src/membership/strict/sharedStore.ts"
import { StoreMirror } from "../../../../src/membership/strict/storeMirror.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { Replica } from "../../../../src/protocol/rules/replica.ts"
import { StrictStore } from "../../../../src/testing/simulation/StrictStore.ts"
import { Timeline } from "../../../../src/testing/simulation/Timeline.ts"
import { lossCheckOf } from "./lossCheckOf.ts"

const SELF = sectionId("a", 1)
const KIB = 1024
const layout = new KeyLayout("p/")

const indexes = (count: number): Array<number> => [...Array(count).keys()]

/** Returns changes that each acquire a name and write its registry entry, and so count as four steps. */
const claims = (count: number, { entryBytes = 10, prefix = "" } = {}): Array<StoreChange> =>
  indexes(count).map((index) => ({
    requests: [[`nThings\n${prefix}${index}`, { _tag: "Hold", epoch: 1, isNew: true }]],
    writes: [
      { put: layout.entry(SELF, `nThings\n${prefix}${index}`), value: new Uint8Array(entryBytes) },
      { put: layout.version(SELF), value: encodeVersion(index + 1) }
    ]
  }))

/** Writes the changes, and returns the transactions that were sent and the indexes of the accepted changes. */
const write = Effect.fnUntraced(function* (changes: ReadonlyArray<StoreChange>, maxSteps: number | undefined) {
  const content = new StrictStore(new Timeline(1))
  const { revision } = Result.getOrThrow(content.txn({ then: [{ put: layout.member(SELF), value: "" }] }))
  const sent: Array<Transaction> = []
  const unused = () => Effect.die("unused")
  const store: SharedStore = {
    name: "the store",
    maxSteps,
    ...{ grant: unused, keepAlive: unused, revoke: unused, range: unused, watch: () => Stream.never },
    txn: (transaction) => {
      sent.push(transaction)
      return Effect.fromResult(content.txn(transaction))
    }
  }
  const ignore = () => {}
  const hooks = { onMember: ignore, onName: ignore, onRevisionApplied: ignore }
  const mirror = new StoreMirror(layout, new Replica(SELF, ignore), hooks)
  const lossCheck = lossCheckOf(store, layout, mirror, SELF, revision)
  const commits = new Commits({
    store,
    layout,
    mirror,
    self: SELF,
    lossCheck,
    mayWrite: () => true,
    onLost: ignore,
    onError: ignore
  })
  const accepted: Array<number> = []
  const finished = yield* Deferred.make<void>()
  for (const [index, change] of changes.entries()) {
    const onDone = (): void => {
      accepted.push(index)
      if (index === changes.length - 1) Deferred.doneUnsafe(finished, Effect.void)
    }
    commits.add({ ...change, onDone })
  }
  yield* Effect.raceFirst(commits.drive, Deferred.await(finished))
  return { accepted, sent }
})

const sizeOf = ({ then, when = [] }: Transaction): number =>
  [...when.map(({ key }) => key), ...then.flatMap((step) => "put" in step ? [step.put, step.value] : [])]
    .reduce((sum, part) => sum + Buffer.byteLength(part), 0)

describe("a batch of registry writes to a strict backend", () => {
  for (const [maxSteps, changesEach] of [[undefined, 30], [0, 30], [NaN, 30], [960, 240]] as const) {
    it.effect(`holds ${changesEach} registry entries if the store's transaction limit (maxSteps) is ${maxSteps}`, () =>
      Effect.gen(function* () {
        for (const batches of [1, 10]) {
          const { accepted, sent } = yield* write(claims(batches * changesEach), maxSteps)
          assert.deepStrictEqual([sent.length, accepted], [batches, indexes(batches * changesEach)])
        }
      }))
  }

  const shapes = {
    "large entries": { entryBytes: KIB },
    "long names": { prefix: "x".repeat(300) },
    "names outside ASCII": { prefix: "名".repeat(100) }
  }
  for (const [what, shape] of Object.entries(shapes)) {
    it.effect(`takes more than the standard number of writes only while it stays within 64 KiB (${what})`, () =>
      Effect.gen(function* () {
        const { sent } = yield* write(claims(240, shape), 960)
        assert.strictEqual(Math.round(Math.max(...sent.map(sizeOf)) / (4 * KIB)), 16)
      }))
  }

  it.effect("holds up to 512 KiB if it has the standard number of writes", () =>
    Effect.gen(function* () {
      const { sent } = yield* write(claims(20, { entryBytes: 50 * KIB }), 960)
      assert.deepStrictEqual(sent.map((transaction) => Math.floor(sizeOf(transaction) / (50 * KIB))), [10, 10])
    }))

  it.effect("with one conflicting change keeps its order, and only that change's neighbours are written one by one", () =>
    Effect.gen(function* () {
      const conflicting = { requests: [], writes: [], when: [{ key: layout.member(SELF), createRevision: 0 }] }
      const changes = claims(240).with(100, conflicting)
      const [standard, extended] = [yield* write(changes, undefined), yield* write(changes, 960)]
      assert.deepStrictEqual(extended.accepted, indexes(240).toSpliced(100, 1))
      // The whole batch is tried twice, and its names are read in two parts in between.
      assert.strictEqual(extended.sent.length, standard.sent.length + 4)
    }))
})
