// The contract of snapshot stores.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, type Scope } from "effect"
import { Buffer } from "node:buffer"
import { join } from "node:path"
import { SnapshotStore, type SwormError } from "@sworm/sworm"
import * as Sql from "@sworm/sworm/sql"
import { temporary } from "../sql/suite.ts"

type Store = SnapshotStore.SnapshotStore

const storeOf = <E>(layer: Layer.Layer<Store, E>): Effect.Effect<Store, E, Scope.Scope> =>
  Effect.map(Layer.build(Layer.fresh(layer)), (context) => Context.get(context, SnapshotStore.SnapshotStore))

const stores: Readonly<Record<string, Effect.Effect<Store, SwormError.SnapshotStoreError, Scope.Scope>>> = {
  "in memory": storeOf(SnapshotStore.layerMemory),
  "in SQLite": Effect.flatMap(temporary, (directory) => storeOf(Sql.layerSqlite({ file: join(directory, "store.db") })))
}

/** Different names, many of which are equal after an encoding or a normalisation. */
const names: ReadonlyArray<string> = [
  "a",
  "A",
  "a/b",
  "a/../b",
  "a\\b",
  ".",
  "..",
  "../..",
  "/",
  "a.",
  "a ",
  " a",
  "a\nb",
  "a\0b",
  "CON",
  "nul.txt",
  "a%2Fb",
  'a:b*c?"<>|',
  "ünï/😀",
  "é",
  "e\u0301",
  "\ud800",
  "\udbff",
  "-rf",
  "x".repeat(511),
  "x".repeat(512),
  "漢".repeat(170),
  "😀".repeat(128),
  "/".repeat(512)
]

const bytes = (length: number, seed = 0): Uint8Array => new Uint8Array(length).map((_, n) => n * 31 + seed)

for (const [where, make] of Object.entries(stores)) {
  describe(`a snapshot store, ${where}`, () => {
    const given = (text: string, run: (store: Store) => Effect.Effect<void, SwormError.SnapshotStoreError>) =>
      it.live(text, () => Effect.scoped(Effect.flatMap(make, run)))

    given("is empty at first, and ignores the removal of a missing snapshot", (store) =>
      Effect.gen(function* () {
        assert.isUndefined(yield* store.get("s", "a"))
        yield* store.remove("s", "a")
        assert.isUndefined(yield* store.get("s", "a"))
      }))

    given("returns the exact bytes of the last put, until it is removed", (store) =>
      Effect.gen(function* () {
        for (const snapshot of [bytes(300), bytes(0), bytes(10, 7), bytes(2_000_000, 3), Uint8Array.of(10, 10, 123)]) {
          yield* store.put("s", "a", snapshot)
          assert.strictEqual(Buffer.compare((yield* store.get("s", "a"))!, snapshot), 0)
        }
        yield* store.remove("s", "a")
        assert.isUndefined(yield* store.get("s", "a"))
        yield* store.put("s", "a", bytes(1))
        assert.deepStrictEqual(yield* store.get("s", "a"), bytes(1))
      }))

    given("keeps all names and sworms separate, whatever their characters", (store) =>
      Effect.gen(function* () {
        const keys = names.flatMap((name) => [["s", name], [name, "s"]] as const)
        for (const [at, [sworm, name]] of keys.entries()) yield* store.put(sworm, name, bytes(20, at))
        yield* store.put("a/b", "c", bytes(1, 1))
        yield* store.put("a", "b/c", bytes(1, 2))
        yield* store.put("a\nb", "c", bytes(1, 3))
        yield* store.put("a", "b\nc", bytes(1, 4))
        for (const [at, [sworm, name]] of keys.entries()) {
          assert.deepStrictEqual(yield* store.get(sworm, name), bytes(20, at), JSON.stringify(name))
        }
        assert.deepStrictEqual(yield* store.get("a/b", "c"), bytes(1, 1))
        assert.deepStrictEqual(yield* store.get("a", "b/c"), bytes(1, 2))
        assert.deepStrictEqual(yield* store.get("a\nb", "c"), bytes(1, 3))
        assert.deepStrictEqual(yield* store.get("a", "b\nc"), bytes(1, 4))
        for (const [sworm, name] of keys) yield* store.remove(sworm, name)
        for (const [sworm, name] of keys) assert.isUndefined(yield* store.get(sworm, name), JSON.stringify(name))
        assert.deepStrictEqual(yield* store.get("a", "b/c"), bytes(1, 2))
      }))

    given(
      "keeps the last of concurrent puts, and never returns a partial snapshot",
      (store) =>
        Effect.gen(function* () {
          const puts = Array.from({ length: 50 }, (_, n) => store.put("s", "a", bytes(10_000 + n, n)))
          const whole = Effect.map(store.get("s", "a"), (found) => {
            if (found === undefined) return
            assert.deepStrictEqual(found, bytes(found.length, found.length - 10_000))
          })
          yield* Effect.all([...puts, ...Array.from({ length: 50 }, () => whole)], { concurrency: "unbounded" })
          assert.deepStrictEqual(yield* store.get("s", "a"), bytes(10_049, 49))
          yield* Effect.all([store.put("s", "a", bytes(1)), store.remove("s", "a")], { concurrency: "unbounded" })
          assert.isUndefined(yield* store.get("s", "a"))
        })
    )
  })
}
