/** The contract of stores that refuse writes of earlier copies. */
import { assert, describe } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { Fenced, type Process } from "@sworm/sworm"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { itVirtual } from "../../../support/virtualTime.ts"

type Store = Fenced.FencedStore

const token = (epoch: number, node = "a", boot = 1): Process.FencingToken => ({ epoch, node, boot })

interface Write {
  readonly key: string
  readonly written: Fenced.Written
}

/** Random writes of holders that don't know each other; some leave the value unchanged. */
const anyWrites = (seed: number, length: number): ReadonlyArray<Write> => {
  const random = seededRandom(seed)
  const pick = (below: number): number => Math.floor(random() * below)
  return Array.from({ length }, (_, n) => ({
    key: `s/one${pick(2)}/`,
    written: {
      token: token(1 + pick(5), "ab"[pick(2)], 1 + pick(2)),
      ...pick(4) > 0 ? { value: { n, text: `v${n}` } } : {}
    }
  }))
}

const SEEDS = Array.from({ length: 20 }, (_, n) => n + 1)

/** `test` defines each test; a store on a server needs real time. */
export const fencedStore = (
  where: string,
  make: Effect.Effect<Store, unknown, Scope.Scope>,
  test: typeof itVirtual = itVirtual
): void => {
  describe(`a fenced store, ${where}`, () => {
    const given = (text: string, run: (store: Store) => Effect.Effect<void, Fenced.FencedStoreError>) =>
      test(text, () => Effect.scoped(Effect.flatMap(make, run)))

    given("is empty at first, and accepts the first write with any fencing token", (store) =>
      Effect.gen(function* () {
        assert.isUndefined(yield* store.read("k"))
        const written = { token: token(7), value: [1, "two", null, { three: 3.5 }] }
        assert.deepStrictEqual(yield* store.write("k", written), written)
        assert.deepStrictEqual(yield* store.read("k"), written)
        assert.isUndefined(yield* store.read("K"))
      }))

    given(
      "accepts a write with a later epoch or from the same instance, and rejects an earlier epoch with the stored token",
      (store) =>
        Effect.gen(function* () {
          yield* store.write("k", { token: token(1, "b"), value: 1 })
          yield* store.write("k", { token: token(3, "a"), value: 2 })
          const last = { token: token(3, "a"), value: 3 }
          assert.deepStrictEqual(yield* store.write("k", last), last)
          for (const refused of [token(2, "c"), token(1, "b"), token(3, "b"), token(3, "a", 2), token(0)]) {
            assert.deepStrictEqual(yield* store.write("k", { token: refused, value: 9 }), last)
            assert.deepStrictEqual(yield* store.write("k", { token: refused }), last)
          }
          assert.deepStrictEqual(yield* store.read("k"), last)
          yield* store.write("other", { token: token(1), value: 1 })
        })
    )

    given(
      "stores only the token if a write has no value, which keeps the value and locks earlier instances out",
      (store) =>
        Effect.gen(function* () {
          assert.isUndefined((yield* store.write("k", { token: token(1) })).value)
          assert.isUndefined((yield* store.read("k"))?.value)
          assert.deepStrictEqual((yield* store.read("k"))?.token, token(1))
          yield* store.write("k", { token: token(1), value: 0 })
          assert.deepStrictEqual(yield* store.write("k", { token: token(2, "b") }), { token: token(2, "b"), value: 0 })
          assert.deepStrictEqual((yield* store.write("k", { token: token(1), value: 9 })).token, token(2, "b"))
          assert.deepStrictEqual(yield* store.read("k"), { token: token(2, "b"), value: 0 })
          yield* store.write("k", { token: token(2, "b"), value: null })
          assert.deepStrictEqual((yield* store.read("k"))?.value, null)
        })
    )

    given("stores large epochs and boot numbers without losing precision", (store) =>
      Effect.gen(function* () {
        const large = { token: { epoch: 4_102_444_800_001, node: "ü\"'; --", boot: Number.MAX_SAFE_INTEGER }, value: 1 }
        yield* store.write("k", large)
        assert.deepStrictEqual(yield* store.read("k"), large)
      }))

    for (const seed of SEEDS) {
      given(
        `accepts exactly those sequential writes that the rule mayReplace allows (seed ${seed})`,
        (store) =>
          Effect.gen(function* () {
            const expected = new Map<string, Fenced.Written>()
            for (const { key, written } of anyWrites(seed, 60)) {
              const before = expected.get(key)
              if (Fenced.mayReplace(written.token, before?.token)) {
                expected.set(key, { token: written.token, value: written.value ?? before?.value })
              }
              const after = yield* store.write(key, written)
              assert.deepStrictEqual([after.token, after.value], [expected.get(key)!.token, expected.get(key)!.value])
            }
            for (const [key, { token, value }] of expected) {
              const found = (yield* store.read(key))!
              assert.deepStrictEqual([found.token, found.value], [token, value])
            }
          })
      )

      given(
        `never lets a write with a lower epoch replace one with a higher epoch, in any order (seed ${seed})`,
        (store) =>
          Effect.gen(function* () {
            const writes = anyWrites(seed + 1000, 60)
            const done: Array<Write & { readonly isTaken: boolean }> = []
            yield* Effect.forEach(
              writes,
              ({ key, written }) =>
                Effect.map(
                  store.write(key, written),
                  (after) => void done.push({ key, written, isTaken: Fenced.isSame(after.token, written.token) })
                ),
              { concurrency: "unbounded" }
            )
            assert.lengthOf(done, writes.length)
            for (
              const key of new Set(writes.map((write) => write.key))
            ) {
              const all = done.filter((write) => write.key === key)
              const highest = Math.max(...all.map(({ written }) => written.token.epoch))
              const stands = (yield* store.read(key))!
              assert.strictEqual(stands.token.epoch, highest)
              const holders = new Map<number, Process.FencingToken>()
              for (const { written: { token } } of all.filter(({ isTaken }) => isTaken)) {
                const holder = holders.get(token.epoch) ?? token
                assert.isTrue(Fenced.isSame(holder, token), `epoch ${token.epoch} of two holders`)
                holders.set(token.epoch, holder)
              }
              const values = all.filter(({ isTaken, written }) => isTaken && written.value !== undefined)
              assert.include(
                [undefined, ...values.map(({ written }) => JSON.stringify(written.value))],
                JSON.stringify(stands.value)
              )
            }
          })
      )
    }
  })
}
