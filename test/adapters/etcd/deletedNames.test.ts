// Deleted names don't delay the other work of a node on etcd.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { hosting, NAMES, Note } from "./deletedNamesFixtures.ts"
import { harnessOn } from "./nodes.ts"

describe("deleted processes", () => {
  itVirtual("don't hold up renewals or repeated changes of other names", () =>
    Effect.gen(function* () {
      const etcd = yield* EtcdMemory.make
      const harness = yield* harnessOn((name) => etcd.client({ name }))
      const onA = yield* hosting(harness, "a")
      const onB = yield* hosting(harness, "b")
      yield* waitUntil("both host it", Effect.map(onA.explain("any"), ({ candidates }) => candidates.length === 2))
      const refs = yield* Effect.forEach(
        NAMES.slice(0, 20),
        (name) => onA.register(name, Note, {}, { lease: "1 hour" })
      )
      const [kept, moved] = refs.filter(({ node }) => node === "a").map(({ name }) => name)
      yield* onA.join("all", kept!)
      // the last write of "a" is then a tombstone that ends nothing
      yield* onA.unregister(moved!)
      yield* onA.register(moved!, Note, {})
      yield* onA.move("Notes", moved!, "b")
      for (let second = 0; second < 10; second++) {
        for (const notes of [onA, onB]) yield* Effect.andThen(notes.renew(kept!), notes.join("all", kept!))
        yield* Effect.sleep("1 second")
      }
      assert.deepStrictEqual((yield* onB.running().members("all")).map(({ name }) => name), [kept])
    }).pipe(Effect.scoped))
})
