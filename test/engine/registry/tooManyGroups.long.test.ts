// Nightly only.
// The size limit of a process's groups and names, which are always sent together.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { Stage, startCluster, Thing, thingsOf, until } from "../support.ts"

describe("a process", () => {
  itVirtual("can have many groups and aliases, and exceeding the limit fails without further effect", () => {
    const test = Effect.gen(function* () {
      const { a, b } = yield* startCluster(thingsOf(new Stage()), ["a", "b"])
      yield* a.things.register("one@a", Thing, { start: 1 })
      const long = (i: number): string => `${i}-`.padEnd(512, "x")
      const fill = (add: (text: string) => Effect.Effect<unknown, unknown>) =>
        Effect.gen(function* () {
          for (let i = 0;; i++) {
            const exit = yield* Effect.exit(add(long(i)))
            if (exit._tag === "Success") continue
            assert.match(String(exit.cause), /InvalidInput.*all together may take \d+ bytes/)
            return i
          }
        })
      assert.isAbove(yield* fill((group) => a.things.join(group, "one@a")), 400)
      assert.isAbove(yield* fill((alias) => a.things.alias(alias, "one@a")), 200)
      yield* until("b knows all", Effect.map(b.things.running().members(long(400)), (members) => members.length === 1))
      yield* a.things.register("two@a", Thing, { start: 2 })
      assert.strictEqual(yield* b.things.client(Thing, "two@a").Get(), 2)
    })
    return Effect.scoped(test)
  })
})
