// Ended names of a lost node cause no writes, and are deleted with the node's section.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import type { Conformance } from "@sworm/sworm/testing"
import { waitUntil } from "../cluster/wait.ts"
import { itVirtual } from "../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Note = Process.make("Note", { protocol: [Rpc.make("Read")] })
class Notes extends Sworm.Service<Notes>()("Notes", { processes: [Note], redistribution: "passive" }) {}
const NoteLayer = Notes.toLayer(Note, { init: () => Effect.void, handlers: { Read: () => Effect.void } })

const hosting = Effect.fnUntraced(function* (harness: Conformance.Harness, id: string) {
  const node = yield* harness.start({ id, seeds: [] })
  const app = Notes.layer.pipe(Layer.provide(NoteLayer), Layer.provide(Layer.succeedContext(node.services)))
  const { move } = Context.get(node.services, Handoff.Handoff)
  return { ...Context.get(yield* Layer.build(Layer.fresh(app)), Notes), move }
})

const NAMES = Array.from({ length: 200 }, (_, at) => `note ${at}`)

describe("deleted processes", () => {
  itVirtual("don't hold up renewals or repeated changes of other names", () =>
    Effect.gen(function* () {
      const etcd = yield* Etcd.EtcdMemory.make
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
      assert.deepStrictEqual((yield* onB.members("all")).map(({ name }) => name), [kept])
    }).pipe(Effect.scoped))

  itVirtual(
    "cause no writes after their node is gone, and its entries are dropped after tombAge",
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
