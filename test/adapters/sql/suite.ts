/** What every store does with names and with concurrent programs. `transactions.ts` has the other half of the suite. */
import { assert, describe, it } from "@effect/vitest"
import { SnapshotStore, type SwormError } from "@sworm/sworm"
import { Context, Effect, Layer, type Scope } from "effect"
import { existsSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { NameRecords, StoredName } from "../../../src/model/rows/nameRecords.ts"
import { ITEMS, type RowCommit } from "../../../src/model/rows/transactions.ts"
import { diceOf } from "../../linearizability/support.ts"
import type { Dice } from "../../support/faultScripts.ts"

/** A folder in memory, where there is such a place: stores flush with each change. */
export const temporary: Effect.Effect<string, never, Scope.Scope> = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "sworm-sql-"))),
  (folder) => Effect.sync(() => rmSync(folder, { recursive: true, force: true }))
)

export interface Stores {
  readonly names: NameRecords
  readonly snapshots: SnapshotStore.SnapshotStore
}

/** Opens a store once more, as another program would. */
export type Open = Effect.Effect<Stores, SwormError.SnapshotStoreError, Scope.Scope>

type StoreLayer = Layer.Layer<SnapshotStore.SnapshotStore, SwormError.SnapshotStoreError>

export const openLayer = (layer: StoreLayer): Open =>
  Effect.map(Layer.build(Layer.fresh(layer)), (context) => ({
    names: Context.get(context, SnapshotStore.SnapshotStore).names,
    snapshots: Context.get(context, SnapshotStore.SnapshotStore)
  }))

export const inMemory = (): Stores => {
  const snapshots = SnapshotStore.makeMemory()
  return { names: snapshots.names, snapshots }
}

/** Names that databases may mix up or put in another order. */
const NAMES = [
  ...["a", "A", "ab", "a%", "a_", "a\\", "a'", 'a"', "a\0", "a\0b", "\0", "a/b", " a", "a ", "-1", "1", "01"],
  ...["\ufeffa", "é", "e\u0301", "ß", "\uffff", "\u{10000}", "😀", "😀a", "漢".repeat(170), "x".repeat(512)]
]
const LABELS = ["g", "G", "\0", "g\0", "😀", "%"]
const WRITERS = ["x", "y\0"]
const SWORMS = ["S", "s"]

export const nameOf = (name: string, revision = 1, more: Partial<StoredName> = {}): StoredName => ({
  sworm: "S",
  name,
  revision,
  data: Uint8Array.of(revision),
  aliases: [],
  groups: [],
  dueMs: undefined,
  endedMs: undefined,
  ...more
})

const bytesFrom = (dice: Dice): Uint8Array => Uint8Array.from({ length: dice.below(40) }, () => dice.below(256))

/** A random operation on a store. Its result depends on the store's content, and on nothing else. */
const operationFrom = (dice: Dice, revisions: Map<string, number>) => {
  const pick = <A>(all: ReadonlyArray<A>): A => dice.pick(all)
  const some = <A>(all: ReadonlyArray<A>): Array<A> => all.filter(() => dice.below(3) === 0)
  const [sworm, name, limit] = [pick(SWORMS), pick(NAMES), 1 + dice.below(10)]
  const maybe = <A>(value: A): A | undefined => dice.below(2) === 0 ? value : undefined
  const recordOf = (one: string): StoredName => {
    const key = `${sworm}/${one}`
    // most are the next ones
    const revision = Math.max(1, (revisions.get(key) ?? 0) + pick([1, 1, 1, 1, 0, 2]))
    return {
      ...{ sworm, name: one, revision, data: bytesFrom(dice) },
      // an alias belongs to one name
      ...{
        aliases: maybe(`alias of ${one}`) === undefined ? [] : [`alias of ${one}`, `\0${one}`],
        groups: some(LABELS)
      },
      ...{ dueMs: maybe(dice.below(5)), endedMs: dice.below(4) === 0 ? dice.below(100) : undefined }
    }
  }
  const version = dice.below(4)
  // few, so that the commits of different instances meet
  const kept = pick(NAMES.slice(0, 4))
  const [id, over] = [`${pick(WRITERS)}.${version}`, maybe(`${pick(WRITERS)}.${version - 1}`)]
  const data = bytesFrom(dice)
  // An id stands for one commit, whose retries have the same content.
  const content = new TextEncoder().encode(id)
  const commit: RowCommit = {
    sworm,
    name: kept,
    version,
    id,
    over,
    data: content,
    items: [[`${sworm}/${kept}/${id}`, content]]
  }
  const range = {
    sworm: pick([sworm, ITEMS]),
    from: pick(["", "S", "a"]),
    to: maybe("b"),
    limit,
    isReversed: maybe(true)
  }
  const wanted = [...some(NAMES), name, name]
  const written = [...new Set([...some(some(NAMES)), name])].map(recordOf)
  const query = {
    after: maybe(pick(NAMES)),
    prefix: maybe(pick(["a", "\0", "é", "😀", "\uffff"])),
    group: maybe(pick(LABELS))
  }
  const alias = pick([`alias of ${name}`, `\0${name}`])
  const after = { dueMs: dice.below(5), name }
  const untilMs = dice.below(8)
  const beforeMs = dice.below(30)
  const write = (stores: Stores) =>
    Effect.tap(stores.names.write(written), (results) =>
      Effect.sync(() => {
        for (const [at, isWritten] of results.entries()) {
          const { name, revision, sworm } = written[at]!
          if (isWritten) revisions.set(`${sworm}/${name}`, revision)
        }
      }))
  const operations: ReadonlyArray<
    readonly [string, (stores: Stores) => Effect.Effect<unknown, SwormError.SnapshotStoreError>]
  > = [
    ["write", write],
    ["write", write],
    ["read", ({ names }) => names.read(sworm, wanted)],
    ["alias", ({ names }) => names.withAlias(sworm, alias)],
    ["list", ({ names }) => names.list(sworm, { ...query, limit })],
    ["due", ({ names }) => names.due(sworm, { after, untilMs, limit })],
    ["forget", ({ names }) => names.forget(beforeMs)],
    ["put", ({ snapshots }) => snapshots.put(sworm, kept, data)],
    ["get", ({ snapshots }) => snapshots.get(sworm, kept)],
    ["remove", ({ snapshots }) => snapshots.remove(sworm, kept)],
    ["fence", ({ snapshots }) => snapshots.fence(sworm, kept, version)],
    ["commit", ({ snapshots }) => snapshots.commit(commit)],
    ["commit", ({ snapshots }) => snapshots.commit(commit)],
    [
      "range",
      ({ snapshots }) => Effect.map(snapshots.range(range), (all) => all.map(([key, value]) => [key, [...value]]))
    ],
    ["remove row", ({ snapshots }) => snapshots.removeRow(sworm, kept, id)],
    ["first sworm", ({ snapshots }) => snapshots.firstSworm(sworm)]
  ]
  return pick(operations)
}

/** Runs the suite on stores that `open` opens. Within one scope all of them have the same content, at first none. */
export const suite = (
  where: string,
  make: Effect.Effect<Open, SwormError.SnapshotStoreError, Scope.Scope>,
  { isSql = true } = {}
): void => {
  const given = (
    text: string,
    run: (open: Open) => Effect.Effect<void, SwormError.SnapshotStoreError, Scope.Scope>
  ) => it.live(text, () => Effect.scoped(Effect.flatMap(make, run)))

  describe(`a store, ${where}`, () => {
    given("counts the registered names of a sworm, page by page", (open) =>
      Effect.gen(function* () {
        const { names } = yield* open
        const others = [nameOf("ended", 1, { endedMs: 1 }), nameOf("foreign", 1, { sworm: "s" })]
        yield* names.write([...NAMES.map((name) => nameOf(name)), ...others])
        const counts: Array<number> = []
        let after: string | undefined
        do {
          const { count, last } = yield* names.countPage("S", { after, limit: 9 })
          counts.push(count)
          after = last
        } while (after !== undefined)
        assert.deepStrictEqual(counts, [9, 9, 9, 0])
      }))

    if (isSql) {
      given("behaves like the in-memory store in random histories of two programs", (open) =>
        Effect.gen(function* () {
          const stores = [yield* open, yield* open]
          const model = inMemory()
          assert.strictEqual(stores[0]!.names.id, stores[1]!.names.id)
          const dice = diceOf(7)
          const revisions = new Map<string, number>()
          for (let step = 0; step < 600; step++) {
            const [what, run] = operationFrom(dice, revisions)
            const expected = yield* run(model)
            assert.deepStrictEqual(yield* run(stores[step % 2]!), expected, `step ${step}: ${what}`)
          }
        }))
    }

    given(
      "finds aliases that are asked for concurrently, also after a write that leaves them as they are",
      (open) =>
        Effect.gen(function* () {
          const { names } = yield* open
          const aliased = (revision: number) =>
            NAMES.map((name) => nameOf(name, revision, { aliases: [`>${name}`], groups: ["g"] }))
          yield* names.write(aliased(1))
          yield* names.write(aliased(2).map((record) => ({ ...record, hasSameKeys: true })))
          const found = SWORMS.map((sworm) =>
            Effect.forEach([...NAMES, "none"], (name) => names.withAlias(sworm, `>${name}`), {
              concurrency: "unbounded"
            })
          )
          const [own, others] = yield* Effect.all(found, { concurrency: "unbounded" })
          assert.deepStrictEqual(own, [...aliased(2), undefined])
          assert.deepStrictEqual(new Set(others), new Set([undefined]))
          assert.lengthOf(yield* names.list("S", { group: "g", limit: 100 }), NAMES.length)
        })
    )

    given("is created once, however many programs start at the same time", (open) =>
      Effect.gen(function* () {
        const stores = yield* Effect.all(Array.from({ length: 6 }, () => open), { concurrency: "unbounded" })
        assert.strictEqual(new Set(stores.map(({ names }) => names.id)).size, 1)
        yield* stores[0]!.snapshots.put("S", "a", Uint8Array.of(1))
        assert.deepStrictEqual(yield* stores[5]!.snapshots.get("S", "a"), Uint8Array.of(1))
      }))

    given(
      "accepts each revision of a name once, however many write at the same time",
      (open) =>
        Effect.gen(function* () {
          const stores = [yield* open, yield* open, yield* open]
          const names = Array.from({ length: 20 }, (_, at) => `n${at}`)
          const accepted = new Map<string, number>()
          const writeAll = ({ names: store }: Stores, order: ReadonlyArray<string>) =>
            Effect.gen(function* () {
              for (let round = 0; round < 5; round++) {
                const found = yield* store.read("S", order)
                const records = order.map((name, at) => nameOf(name, (found[at]?.revision ?? 0) + 1, { groups: ["g"] }))
                for (const [at, isWritten] of (yield* store.write(records)).entries()) {
                  const key = `${order[at]} ${records[at]!.revision}`
                  if (isWritten) accepted.set(key, (accepted.get(key) ?? 0) + 1)
                }
              }
            })
          // in opposite orders, by which locks could wait for each other
          const writers = stores.flatMap((store) => [writeAll(store, names), writeAll(store, names.toReversed())])
          yield* Effect.all(writers, { concurrency: "unbounded" })
          assert.deepStrictEqual([...new Set(accepted.values())], [1])
          const last = yield* stores[0]!.names.list("S", { group: "g", limit: 100 })
          assert.strictEqual(last.reduce((sum, { revision }) => sum + revision, 0), accepted.size)
        })
    )

    given(
      "accepts one of two instances with the same version, and no lower version",
      (open) =>
        Effect.gen(function* () {
          const stores = [yield* open, yield* open]
          const names = Array.from({ length: 20 }, (_, at) => `n${at}`)
          const put = (store: number, name: string, version: number) =>
            stores[store]!.snapshots.commit({
              sworm: "S",
              name,
              version,
              id: `${store}.${version}`,
              over: undefined,
              data: Uint8Array.of(store),
              items: []
            })
          const both = (name: string) => Effect.all([put(0, name, 2), put(1, name, 2)], { concurrency: "unbounded" })
          const results = yield* Effect.forEach(names, both, { concurrency: "unbounded" })
          for (const [at, [first, second]] of results.entries()) {
            assert.notStrictEqual(first, second)
            assert.deepStrictEqual(yield* stores[0]!.snapshots.get("S", names[at]!), Uint8Array.of(first ? 0 : 1))
          }
          const fence = (version: number) => (name: string) => stores[0]!.snapshots.fence("S", name, version)
          yield* Effect.forEach(names, fence(2), { concurrency: "unbounded" })
          for (const [at, [first]] of results.entries()) assert.isFalse(yield* put(first ? 1 : 0, names[at]!, 2))
          yield* Effect.forEach(names, fence(3), { concurrency: "unbounded" })
          const late = yield* Effect.forEach(names, both, { concurrency: "unbounded" })
          assert.deepStrictEqual([...new Set(late.flat())], [false])
        })
    )
  })
}
