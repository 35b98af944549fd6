// A listing of stored names on etcd skips hundreds of deleted names.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { inOrder, Lot, namesOf, onEtcd } from "./storedFixtures.ts"

describe("on a strict backend", () => {
  itVirtual("a page is complete although 850 deleted names precede it", () =>
    Effect.gen(function* () {
      const { lots, stored } = yield* (yield* onEtcd)("a")
      const names = Array.from({ length: 900 }, (_, at) => `lot ${String(at * 7 % 900).padStart(3, "0")}`)
      yield* lots.registerAll(Lot, names.map((name) => ({ name, args: {} })))
      const all = inOrder(names)
      assert.deepStrictEqual(yield* namesOf(lots.list()), all)
      yield* lots.unregisterAll(all.slice(0, 850))
      assert.deepStrictEqual((yield* stored.page("Lots")).map(({ name }) => name), all.slice(850))
    }))
})
