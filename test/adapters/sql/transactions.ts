/** What the transactions of every store do. `suite.ts` has the other half of the suite. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { MAX_REQUEST_BYTES } from "../../../src/model/rows/pages.ts"
import { ITEMS, type ItemWrite, type RowCommit, type RowRange } from "../../../src/model/rows/transactions.ts"
import type { SnapshotStore } from "../../../src/SnapshotStore.ts"
import { nameOf, type Open, type Stores } from "./suite.ts"

export const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)
const textOf = (bytes: Uint8Array | undefined) => bytes && new TextDecoder().decode(bytes)

/** The commit `w.version`, over the one before it. Its data is its id. */
export const commitOf = (version: number, more: Partial<RowCommit> = {}): RowCommit => {
  const { id = `w.${version}` } = more
  return {
    sworm: "S",
    name: "a",
    version,
    id,
    over: version === 1 ? undefined : `w.${version - 1}`,
    data: bytesOf(id),
    items: [],
    ...more
  }
}

const itemsOf = (keys: ReadonlyArray<string>): Array<ItemWrite> => keys.map((key) => [key, bytesOf(key)])
const ALL = { sworm: ITEMS, from: "", to: undefined, limit: 5000 }

type Program = SnapshotStore & Stores

/** A commit that writes its id everywhere: to the row, a shared item, an item of its own, and the record with its alias. */
const whole = (version: number, more: Partial<RowCommit> = {}): RowCommit => {
  const { data, id, over } = commitOf(version, more)
  const items: Array<ItemWrite> = [["shared", data], [id, data], [over ?? "none", undefined]]
  return commitOf(version, {
    items,
    record: nameOf("a", version + 1, { data, aliases: [id] }),
    ...more
  })
}

const assertWhole = Effect.fnUntraced(function* (program: Program, id: string, losers: ReadonlyArray<string> = []) {
  const { names, range, snapshots } = program
  assert.strictEqual(textOf(yield* snapshots.get("S", "a")), id)
  assert.deepStrictEqual((yield* range(ALL)).map(([key, data]) => [key, textOf(data)]), [["shared", id], [id, id]])
  assert.strictEqual(textOf((yield* names.withAlias("S", id))?.data), id)
  for (const loser of losers) assert.isUndefined(yield* names.withAlias("S", loser))
})

/** `make` is as for the suite of stores. Only in a SQL store do concurrent look-ups share a request. */
export const transactionSuite = (
  where: string,
  make: Effect.Effect<Open, unknown, Scope.Scope>,
  { isSql = true } = {}
): void => {
  const given = (
    text: string,
    run: (one: Program, two: Program) => Generator<Effect.Effect<unknown, unknown>, void, never>
  ) =>
    it.live(text, () =>
      Effect.scoped(Effect.gen(function* () {
        const open = Effect.map(yield* make, (stores): Program => ({ ...stores.snapshots, ...stores }))
        const [one, two] = [yield* open, yield* open]
        yield* one.names.write([nameOf("a")])
        yield* Effect.gen(() => run(one, two))
      })))

  describe(`transactions ${where}`, () => {
    given("write the row, its items and its record, or nothing", function* (one, two) {
      for (const version of [1, 2]) assert.isTrue(yield* one.commit(whole(version)))
      const refused = [
        { over: "w.1" },
        { over: undefined, version: 2 },
        { record: nameOf("a", 3) }
      ]
      for (const more of refused) assert.isFalse(yield* two.commit(whole(3, more)))
      yield* assertWhole(two, "w.2", ["w.1", "w.3"])
    })

    given("look up the same data as single reads", function* ({ lookUp, names, snapshots }) {
      const aliases = ["a", "ü\0"]
      yield* names.write([nameOf("c", 1, { aliases }), nameOf("b", 1, { aliases, groups: ["group"], dueMs: 7 })])
      yield* names.write([nameOf("ended", 1, { aliases: ["gone"], endedMs: 1 })])
      for (const name of ["a", "row"]) yield* snapshots.put("S", name, bytesOf(name))
      const compare = Effect.fnUntraced(function* (sworm: string, name: string, withRow: boolean) {
        assert.deepStrictEqual(yield* lookUp(sworm, name, withRow), {
          own: (yield* names.read(sworm, [name]))[0],
          aliased: yield* names.withAlias(sworm, name),
          row: withRow ? { data: yield* snapshots.get(sworm, name) } : undefined
        })
      })
      const all = [...aliases, "b", "group", "ended", "gone", "row", "none"].flatMap((
        name
      ) => [compare("S", name, true), compare("S", name, false), compare("T", name, true)])
      for (const concurrency of [1, all.length]) yield* Effect.all(all, { concurrency })
    })

    if (isSql) {
      given("leave out the rows that would make a look-up too large", function* ({ lookUp, snapshots }) {
        const data = new Uint8Array(MAX_REQUEST_BYTES / 8)
        yield* snapshots.put("S", "a", data)
        const many = yield* Effect.replicateEffect(lookUp("S", "a", true), 9, { concurrency: "unbounded" })
        for (const { own, row } of many) assert.deepStrictEqual([own?.name, row === undefined], ["a", true])
        assert.strictEqual((yield* lookUp("S", "a", true)).row?.data?.length, data.length)
      })
    }

    given("let one of several racing writers win", function* (one, two) {
      for (let version = 1, over: string | undefined; version <= 10; version++) {
        const ids = [..."wxyz"].map((writer) => `${writer}.${version}`)
        const race = ids.map((id, at) => [one, two][(at + version) % 2]!.commit(whole(version, { id, over })))
        const won: Array<boolean> = yield* Effect.all(race, { concurrency: "unbounded" })
        assert.lengthOf(won.filter(Boolean), 1)
        over = ids[won.indexOf(true)]!
        yield* assertWhole(one, over, ids.filter((_, at) => !won[at]))
      }
    })

    given("write a first record with its row, or neither", function* (one, two) {
      const first = commitOf(1, { name: "b", record: nameOf("b") })
      assert.isFalse(yield* one.commit({ ...first, over: "w.0" }))
      assert.deepStrictEqual(yield* two.names.read("S", ["b"]), [undefined])
      for (const program of [one, two]) assert.isTrue(yield* program.commit(first))
      assert.isFalse(yield* two.commit(commitOf(2, { name: "b", record: nameOf("b") })))
      assert.strictEqual((yield* two.names.read("S", ["b"]))[0]?.revision, 1)
    })

    given("keep the rows of a large batch apart, whatever their sizes", function* ({ commit, snapshots }) {
      const names = Array.from({ length: 40 }, (_, n) => "ü".repeat(n))
      const dataOf = (n: number, version: number) => Uint8Array.from({ length: 7 * n }, (_, at) => at * version)
      const commitAll = (more: (n: number) => Partial<RowCommit>, version: number) =>
        Effect.forEach(names, (name, n) => commit(commitOf(version, { name, data: dataOf(n, version), ...more(n) })), {
          concurrency: "unbounded"
        })
      assert.notInclude(yield* commitAll(() => ({}), 1), false)
      const written = yield* commitAll((n) => ({ over: ["w.1", undefined, "other"][n % 3], version: 2 ** 50 }), 2)
      assert.deepStrictEqual(written, names.map((_, n) => n % 3 < 2))
      for (const [n, name] of names.entries()) {
        assert.deepStrictEqual([...(yield* snapshots.get("S", name))!], [...dataOf(n, written[n] ? 2 : 1)])
      }
    })

    given("accept or reject each commit of a batch separately", function* ({ commit, range }) {
      const names = Array.from({ length: 40 }, (_, at) => `${10 + at}`)
      const all = (commits: Array<RowCommit>) => Effect.forEach(commits, commit, { concurrency: "unbounded" })
      const even = names.filter((_, at) => at % 2 === 0)
      yield* all(even.map((name) => commitOf(1, { name })))
      for (const version of [2, 3]) {
        const won = yield* all(
          names.map((name) => commitOf(version, { name, items: itemsOf(version === 2 ? [] : [name]) }))
        )
        assert.deepStrictEqual(names.filter((_, at) => won[at]), even)
      }
      assert.deepStrictEqual((yield* range(ALL)).map(([key]) => key), even)
    })

    given("are unaffected by a duplicate commit, however late", function* (one) {
      for (const version of [1, 1, 2, 2]) yield* one.commit(whole(version))
      assert.isTrue(yield* one.commit(whole(2, { record: undefined })))
      assert.isTrue(yield* one.commit(commitOf(2)))
      yield* assertWhole(one, "w.2")
      assert.isTrue(yield* one.commit(whole(3)))
      for (const late of [whole(1), whole(2), commitOf(1), commitOf(2)]) {
        assert.isFalse(yield* one.commit(late))
      }
      yield* assertWhole(one, "w.3", ["w.1", "w.2"])
    })

    given(
      "remove a row only by its id, and revive none by a late commit",
      function* ({ commit, removeRow, snapshots }) {
        yield* commit(commitOf(1))
        yield* removeRow("S", "a", "x.1")
        assert.isTrue(yield* commit(commitOf(2)))
        yield* removeRow("S", "a", "w.2")
        for (const items of [[], itemsOf(["k"])]) assert.isFalse(yield* commit(commitOf(3, { items })))
        assert.isUndefined((yield* snapshots.get("S", "a")) ?? (yield* snapshots.get(ITEMS, "k")))
      }
    )

    given("find the first sworm that has a row or a registered name", function* (program) {
      const { commit, firstSworm, snapshots } = program
      for (const sworm of ["é", "B", "removed"]) yield* commit(commitOf(1, { sworm }))
      yield* snapshots.remove("removed", "a")
      yield* snapshots.fence("fenced", "a", 1)
      // Each test begins with a registered name of "S", which has no row.
      assert.deepStrictEqual(
        yield* Effect.forEach(["\0", "B", "B\0", "t", "é\0"], (from) => firstSworm(from)),
        ["B", "B", "S", "é", undefined]
      )
    })

    given("obey fences, and reject another commit of the same version", function* ({ commit, fence }) {
      yield* commit(commitOf(1))
      yield* fence("S", "a", 5)
      for (const stale of [commitOf(2), commitOf(4, { over: undefined })]) assert.isFalse(yield* commit(stale))
      assert.isTrue(yield* commit(commitOf(5, { over: undefined })))
      assert.isFalse(yield* commit(commitOf(5, { id: "x.5", over: undefined })))
    })

    given("read and remove ranges in the order of UTF-8", function* ({ commit, items, range, removeRange, snapshots }) {
      const keys = ["A", "a", "a\0", "a%", "b", "é", "\uffff", "😀"]
      yield* commit(commitOf(1, { items: itemsOf(keys.toReversed()) }))
      yield* snapshots.fence(ITEMS, "a fence without data", 1)
      const cases: Array<[Partial<RowRange>, Array<string>]> = [
        [{}, keys],
        [{ from: "a", to: "b" }, ["a", "a\0", "a%"]],
        [{ from: "c", limit: 2 }, ["é", "\uffff"]],
        [{ to: "😀", limit: 2, isReversed: true }, ["\uffff", "é"]],
        [{ from: "b", to: "a" }, []]
      ]
      for (const [query, expected] of cases) {
        for (
          const found of [yield* range({ ...ALL, ...query }), (yield* items("S", "a", { ...ALL, ...query })).items]
        ) {
          assert.deepStrictEqual(found.map(([key, data]) => [key, textOf(data)]), expected.map((key) => [key, key]))
        }
      }
      assert.deepStrictEqual(yield* Effect.replicateEffect(removeRange({ ...ALL, from: "a", to: "b", limit: 2 }), 3), [
        "a\0",
        "a%",
        undefined
      ])
      assert.deepStrictEqual((yield* range(ALL)).map(([key]) => key), keys.toSpliced(1, 3))
      assert.lengthOf(yield* range({ ...ALL, sworm: "S" }), 1)
    })

    given("read up to 1,024 items by their keys, with the id of the row", function* ({ commit, items, range }) {
      const keys = Array.from({ length: 1500 }, (_, at) => `${1000 + at}`)
      assert.deepStrictEqual(yield* items("S", "a", { keys: ["missing"] }), { id: undefined, items: [] })
      yield* commit(commitOf(1, { items: itemsOf(keys) }))
      for (const some of [[], keys.slice(0, 2), keys.slice(0, 1023)]) {
        const found = yield* items("S", "a", { keys: [...some, "missing"] })
        assert.deepStrictEqual([found.id, found.items.map(([, data]) => textOf(data))], ["w.1", some])
      }
      assert.deepStrictEqual((yield* range({ ...ALL, isReversed: true })).map(([key]) => key), keys.toReversed())
    })
  })
}
