// A node that starts with the id of a running one: its reports, and that it joins once the other has ended.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { waitUntil } from "../../cluster/wait.ts"
import { Counter, start } from "./support.ts"

describe("a second node with the id of a running one", () => {
  it.live("isn't ready and says why, and the first continues", () =>
    Effect.gen(function* () {
      const other = yield* start({ id: "other" })
      const ending = yield* Scope.make()
      const first = yield* Scope.provide(start({ id: "one", join: [other.nodeAddress] }), ending)
      const second = yield* start({ id: "one", join: [other.nodeAddress], comesIn: false })
      const says = (path: string, words: RegExp) =>
        Effect.flatMap(second.ask(path), (response) => Effect.promise(async () => words.test(await response.text())))
      yield* waitUntil("it knows why", says("/ready", /another node runs as .*one/))
      assert.strictEqual((yield* second.ask("/ready")).status, 503)
      assert.isTrue(yield* says("/doctor", /stays outside its cluster: another node runs as/))
      assert.strictEqual((yield* first.ask("/ready")).status, 200)
      yield* first.counters.register("counter", Counter, {})
      yield* Scope.close(ending, Exit.void)
      yield* waitUntil("it is ready", Effect.map(second.ask("/ready"), ({ status }) => status === 200))
      assert.strictEqual(yield* second.counters.client(Counter, "counter").Get(), 0)
    }))
})
