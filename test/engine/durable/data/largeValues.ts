/** Reads of more bytes than one request may bring, for any store. */
import { assert } from "@effect/vitest"
import { Effect, Option, Schema, Stream } from "effect"
import { SnapshotStore, States } from "@sworm/sworm"
import { ITEMS } from "../../../../src/model/rows/transactions.ts"
import { type Code, ONE, programOf, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual

export const large = programOf({ schema: Schema.String }, "", { schema: Schema.String })
const { fill, numbers, set, Shelf, Shelves, turn } = large

/** The 33rd of these values reaches the limit of a request. */
export const LARGE = "x".repeat(131_000)
export const fillLarge = (count: number) => Effect.forEach(upTo(count / 10), (at) => fill(upTo(10, 10 * at), LARGE))
export const look = <A>(code: Code<A, string>) => turn(code, ONE, "Look")

const keysOf = (entries: ReadonlyArray<{ readonly key: number }>) => entries.map(({ key }) => key)

export const readsAllInParts = Effect.gen(function* () {
  yield* fillLarge(70)
  for (const [limit, reverse] of [[32, false], [33, true], [1000, false], [1000, true]] as const) {
    const { entries, next } = yield* look((self) => numbers.list(self, { limit, reverse }))
    same([keysOf(entries), next !== undefined], [(reverse ? upTo(70).reverse() : upTo(70)).slice(0, limit), limit < 70])
  }
  const asked = [...upTo(75).reverse(), 3]
  same((yield* look((self) => numbers.getAll(self, asked))).map(Option.contains(LARGE)), asked.map((key) => key < 70))
  same(keysOf(yield* Stream.runCollect(States.entries(Shelves, numbers, ONE))), upTo(70))

  for (const name of "abc") yield* set(name.repeat(name === "a" ? 4_300_000 : 10), name)
  same((yield* Stream.runCollect(States.stream(Shelves, Shelf))).map(({ name }) => name), [..."abc", ONE])
  same(yield* States.check(Shelves), { states: 4, entries: 70, failures: 0, unreadable: [] })

  const { items, range } = yield* SnapshotStore.SnapshotStore
  const all = { from: "entry ", to: "entry!", limit: 1000 }
  const first = yield* range({ ...all, sworm: ITEMS })
  const last = (yield* items("Shelves", ONE, { ...all, isReversed: true })).items
  const byKeys = (yield* items("Shelves", ONE, { keys: [...last, ...first].map(([key]) => key) })).items
  const rows = yield* range({ sworm: "Shelves", from: "", to: undefined, limit: 100 })
  same([first, last, byKeys, rows].map(({ length }) => length), [33, 33, 33, 1])
})
