// Ended names of a lost node cause no writes, and are deleted with the node's section.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import type { Conformance } from "@sworm/sworm/testing"
import { waitUntil } from "../cluster/wait.ts"
import { itVirtual } from "../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Note = Process.make("Note", { protocol: [Rpc.make("Read")] })
class Notes extends Sworm.Service<Notes>()("Notes", { processes: [Note] }) {}
const NoteLayer = Notes.toLayer(Note, { init: () => Effect.void, handlers: { Read: () => Effect.void } })

const hosting = Effect.fnUntraced(function* (harness: Conformance.Harness, id: string) {
  const node = yield* harness.start({ id, seeds: [] })
  const app = Notes.layer.pipe(Layer.provide(NoteLayer), Layer.provide(Layer.succeedContext(node.services)))
  return Context.get(yield* Layer.build(Layer.fresh(app)), Notes)
})

const NAMES = Array.from({ length: 200 }, (_, at) => `note ${at}`)

describe("names that have ended", () => {
  itVirtual(
    "cause no writes by others if their node is gone, whose section is dropped after tombAge",
    () =>
      Effect.gen(function* () {
        const etcd = yield* Etcd.EtcdMemory.make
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
        assert.isEmpty(yield* others.registered)
        // the name is free again
        assert.strictEqual((yield* others.register(NAMES[0]!, Note, {})).node, "b")
      }).pipe(Effect.scoped)
  )
})
