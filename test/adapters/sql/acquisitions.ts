/** How every store grants names. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import type { Acquisition, FirstRecord } from "../../../src/model/rows/transactions.ts"
import type { SnapshotStore } from "../../../src/SnapshotStore.ts"
import { nameOf, type Open } from "./suite.ts"
import { bytesOf, commitOf } from "./transactions.ts"

const RESERVATION: FirstRecord = { data: bytesOf("reserved"), dueMs: undefined, atMs: 1000 }
const LIFE: FirstRecord = { data: bytesOf("life"), dueMs: 7, atMs: 1000, row: { id: "w.1", data: bytesOf("row") } }

export const wakeOf = (owner: string, more: Partial<Acquisition> = {}): Acquisition => ({
  sworm: "S",
  name: "a",
  owner,
  takesRegistered: true,
  withRow: true,
  ...more
})

export const startOf = (owner: string, more: Partial<Acquisition> = {}): Acquisition =>
  wakeOf(owner, { first: LIFE, ...more })

const recordOf = ({ names }: SnapshotStore, name = "a") => Effect.map(names.read("S", [name]), ([record]) => record)

/** `make` is as for the suite of stores. */
export const acquisitionSuite = (where: string, make: Effect.Effect<Open, unknown, Scope.Scope>): void => {
  const given = (
    text: string,
    run: (one: SnapshotStore, two: SnapshotStore) => Generator<Effect.Effect<unknown, unknown>, void, never>
  ) =>
    it.live(text, () =>
      Effect.scoped(Effect.gen(function* () {
        const open = yield* make
        const [one, two] = [yield* open, yield* open]
        yield* Effect.gen(() => run(one.snapshots, two.snapshots))
      })))

  describe(`acquisitions ${where}`, () => {
    given("insert the record and the row of a new name, which the first turn replaces", function* (one, two) {
      assert.strictEqual((yield* one.acquire(startOf("1/x"))).outcome, "registered")
      const own = nameOf("a", 1, { data: LIFE.data, dueMs: 7, owner: "1/x" })
      const parts = { own, aliased: undefined, row: { data: LIFE.row!.data } }
      assert.deepStrictEqual(yield* two.acquire(startOf("1/y")), { outcome: "refused", ...parts })
      assert.isFalse(yield* two.commit(commitOf(1, { id: "other.1" })))
      assert.isTrue(yield* one.commit(commitOf(2)))
    })

    given("write nothing for a wake of a name that is absent or deleted", function* (one) {
      const nothing = { own: undefined, aliased: undefined, row: { data: undefined } }
      assert.deepStrictEqual(yield* one.acquire(wakeOf("1/x")), { outcome: "refused", ...nothing })
      const deleted = nameOf("a", 1, { endedMs: 5 })
      yield* one.names.write([deleted])
      assert.deepStrictEqual(yield* one.acquire(wakeOf("1/x")), { outcome: "refused", ...nothing, own: deleted })
    })

    given("take a record without an owner, or of the same owner, and return it with its row", function* (one, two) {
      const asleep = nameOf("a", 1, { aliases: ["b"], groups: ["g"], dueMs: 9 })
      yield* one.commit(commitOf(1, { record: asleep }))
      for (const [revision, request] of [[2, wakeOf("1/x")], [3, startOf("1/x")]] as const) {
        const own = { ...asleep, revision, owner: "1/x" }
        const parts = { own, aliased: undefined, row: { data: bytesOf("w.1") } }
        assert.deepStrictEqual(yield* one.acquire(request), { outcome: "acquired", ...parts })
        assert.deepStrictEqual(yield* two.lookUp("S", "a", true), parts)
      }
    })

    given("replace an owner only at the revision that was read, and keep its epoch", function* (one, two) {
      yield* one.acquire(startOf("1/x"))
      yield* one.acquire(wakeOf("1/x"))
      const replacing = (revision: number) => two.acquire(wakeOf("1/y", { replaces: { revision, epoch: 50 } }))
      assert.strictEqual((yield* replacing(1)).outcome, "refused")
      assert.deepInclude((yield* replacing(2)).own, { owner: "1/y", revision: 3, replacedEpoch: 50 })
      assert.deepStrictEqual(yield* one.names.write([nameOf("a", 3, { owner: "1/x" })]), [false])
      yield* two.names.write([nameOf("a", 4)])
      assert.deepStrictEqual(yield* recordOf(one), nameOf("a", 4, { replacedEpoch: 50 }))
      assert.deepInclude((yield* one.acquire(wakeOf("1/x"))).own, { owner: "1/x", replacedEpoch: 50 })
    })

    given("reserve a free name without registering it, and no registered name", function* (one, two) {
      const reserve = (name: string) => one.acquire(wakeOf("1/x", { name, takesRegistered: false, first: RESERVATION }))
      yield* one.names.write([nameOf("deleted", 1, { endedMs: 5 }), nameOf("living")])
      for (const name of ["a", "deleted"]) {
        const { outcome, own } = yield* reserve(name)
        assert.deepStrictEqual([outcome, own?.owner, own?.endedMs], ["acquired", "1/x", RESERVATION.atMs])
        assert.deepStrictEqual(yield* recordOf(two, name), own)
        assert.strictEqual((yield* two.acquire(startOf("1/y", { name }))).outcome, "refused")
      }
      assert.strictEqual((yield* reserve("living")).outcome, "refused")
      assert.deepStrictEqual((yield* two.names.list("S", { limit: 9 })).map(({ name }) => name), ["living"])
    })

    given("register no name that is an alias, or that has a row", function* (one) {
      yield* one.names.write([nameOf("other", 1, { aliases: ["alias"] })])
      yield* one.put("S", "a", bytesOf("state"))
      const [alias, row] = [yield* one.acquire(startOf("1/x", { name: "alias" })), yield* one.acquire(startOf("1/x"))]
      assert.deepStrictEqual([alias.outcome, alias.own, alias.aliased?.name], ["refused", undefined, "other"])
      assert.deepStrictEqual([row.outcome, row.own, row.row], ["refused", undefined, { data: bytesOf("state") }])
      assert.strictEqual((yield* one.acquire(startOf("1/x", { first: RESERVATION }))).outcome, "acquired")
    })

    given("give each name to one of two racing nodes", function* (one, two) {
      const names = Array.from({ length: 100 }, (_, at) => `name ${at}`)
      yield* one.names.write(names.slice(50).map((name) => nameOf(name)))
      const race = (store: SnapshotStore, owner: string) =>
        Effect.forEach(names, (name) => store.acquire(startOf(owner, { name })), { concurrency: "unbounded" })
      const [ofX, ofY] = yield* Effect.all([race(one, "1/x"), race(two, "1/y")], { concurrency: 2 })
      for (const [at, record] of (yield* one.names.read("S", names)).entries()) {
        const winners = [["1/x", ofX[at]!], ["1/y", ofY[at]!]] as const
        assert.deepStrictEqual(
          winners.filter(([, { outcome }]) => outcome !== "refused").map(([owner]) => owner),
          [record!.owner]
        )
      }
    })

    given("return a record that is too large for a batch", function* (one) {
      const data = new Uint8Array(2 * 1024 * 1024).fill(1)
      yield* one.names.write([nameOf("a", 1, { data })])
      const { outcome, own } = yield* one.acquire(wakeOf("1/x"))
      assert.deepStrictEqual([outcome, own?.owner, own?.data.length], ["acquired", "1/x", data.length])
    })

    given("are listed by owner, without free names, and an owner can be skipped", function* ({ names }) {
      const owners = { d: "1/x", b: "1/x", a: "1/y", c: undefined }
      yield* names.write(Object.entries(owners).map(([name, owner]) => nameOf(name, 1, { owner })))
      yield* names.write([nameOf("e", 1, { owner: "1/x", endedMs: 5 }), nameOf("f", 1, { owner: "1/x", sworm: "T" })])
      const owned = (after: { owner: string; name?: string }, limit = 9) =>
        Effect.map(names.owned("S", { after, limit }), (page) => page.map(({ name, owner }) => `${owner} ${name}`))
      assert.deepStrictEqual(yield* owned({ owner: "" }), ["1/x b", "1/x d", "1/y a"])
      assert.deepStrictEqual(yield* owned({ owner: "1/x", name: "b" }, 1), ["1/x d"])
      assert.deepStrictEqual(yield* owned({ owner: "1/x" }), ["1/y a"])
    })
  })
}
