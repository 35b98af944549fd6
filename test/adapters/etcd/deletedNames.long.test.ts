// The cost of deleted names in etcd after their node is gone.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { hosting, NAMES, Note } from "./deletedNamesFixtures.ts"
import { harnessOn } from "./nodes.ts"

describe("deleted processes", () => {
  itVirtual(
    "cause no writes after their node is gone, and its entries are dropped after tombAge",
    () =>
      Effect.gen(function* () {
        const etcd = yield* EtcdMemory.make
        const written: Array<string> = []
        const harness = yield* harnessOn(
          (name) =>
            Effect.map(etcd.client({ name }), (client): Etcd.EtcdClient => ({
              ...client,
              txn: (transaction) => {
                for (const step of transaction.then ?? []) if ("put" in step) written.push(step.put)
                return client.txn(transaction)
              }
            })),
          // with a long lease, since a busy machine may delay its renewals
          { syncInterval: "50 millis", tombAge: "2 seconds", leaseTtl: "20 seconds" }
        )
        const outside = yield* etcd.client({ name: "outside" })
        const entries = Effect.map(
          outside.range({ prefix: "sworm/default/s/" }, { keysOnly: true }),
          ({ kvs }) => kvs.filter(({ key }) => key.includes("note "))
        )
        const others = yield* hosting(harness, "b")
        yield* Effect.scoped(Effect.gen(function* () {
          const notes = yield* hosting(harness, "a")
          yield* Effect.forEach(NAMES, (name) => notes.register(name, Note, {}), { concurrency: 50 })
          yield* Effect.forEach(NAMES, (name) => notes.unregister(name), { concurrency: 50 })
        }))
        written.length = 0
        assert.isAtLeast((yield* entries).length, NAMES.length / 4)
        yield* waitUntil("they are gone", Effect.map(entries, (all) => all.length === 0))
        assert.deepStrictEqual(written.filter((key) => key.includes("note ")), [])
        assert.isEmpty(yield* others.running().registered)
        // the name is free again
        assert.strictEqual((yield* others.register(NAMES[0]!, Note, {})).node, "b")
      }).pipe(Effect.scoped)
  )
})
