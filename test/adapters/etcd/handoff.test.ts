// Moves on the etcd backend: etcd keeps the state in case both nodes are lost.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Membership, Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import type { Conformance } from "@sworm/sworm/testing"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { inVirtualTime, itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Note = Process.make("Note", {
  args: {},
  state: Schema.String,
  protocol: [
    Rpc.make("Write", { payload: { text: Schema.String } }),
    Rpc.make("Sign", { payload: { by: Schema.String }, primaryKey: ({ by }) => by, success: Schema.String }),
    Rpc.make("Read", { success: Schema.String })
  ]
})
class Notes extends Sworm.Service<Notes>()("Notes", { processes: [Note], redistribution: "passive" }) {}
const NoteLayer = Notes.toLayer(Note, {
  init: () => Effect.succeed(""),
  handlers: {
    Write: ({ text }, { state }) => Ref.set(state, text),
    Sign: ({ by }, { state }) => Ref.updateAndGet(state, (text) => `${text}, ${by}`),
    Read: (_, { state }) => Ref.get(state)
  }
})

/** A later version of the process type, which can't read earlier states. */
const Page = Process.make("Note", { args: {}, state: Schema.Int, protocol: Note.protocol })
class Pages extends Sworm.Service<Pages>()("Notes", { processes: [Page], redistribution: "passive" }) {}
const PageLayer = Pages.toLayer(Page, {
  init: () => Effect.succeed(0),
  handlers: { Write: () => Effect.void, Sign: () => Effect.succeed(""), Read: () => Effect.succeed("afresh") }
})

const hosting = Effect.fnUntraced(function* (harness: Conformance.Harness, id: string, isLater = false) {
  const node = yield* harness.start({ id, seeds: [] })
  const services = Layer.succeedContext(node.services)
  const app = Notes.layer.pipe(Layer.provide(NoteLayer), Layer.provide(services))
  if (isLater) {
    const later = Pages.layer.pipe(Layer.provide(PageLayer), Layer.provide(services))
    const pages = Context.get(yield* Layer.build(Layer.fresh(later)), Pages)
    return { ...node, notes: pages as unknown as typeof Notes.Service }
  }
  return { ...node, notes: Context.get(yield* Layer.build(Layer.fresh(app)), Notes) }
})

/** A name that placement gives to a node. */
const registeredOn = Effect.fnUntraced(function* (notes: typeof Notes.Service, node: string) {
  for (let i = 0; i < 100; i++) {
    const ref = yield* notes.register(`note ${i}`, Note, {})
    if (ref.node === node) return ref.name
  }
  return yield* Effect.die(new Error(`none of a hundred names is given to ${node}`))
})

/** Delays responses of transactions, so that the watch reports the changes first. */
const LATE = Effect.sleep("20 millis")

const isStateOf = (operation: Etcd.Operation): boolean => "put" in operation && operation.put.includes("/x/")

describe("a move on etcd", () => {
  it.each([false, true])(
    "continues from the state in etcd if both its nodes are lost (the first survivor can't decode it: %s)",
    (isLater) =>
      inVirtualTime(Effect.gen(function* () {
        const etcd = yield* EtcdMemory.make
        let isKept = false
        const harness = yield* harnessOn((name) =>
          Effect.map(etcd.client({ name }), (client): Etcd.EtcdClient =>
            name !== "a"
              ? {
                ...client,
                txn: (transaction) => Effect.tap(client.txn(transaction), LATE)
              }
              : {
                ...client,
                // node a is lost right after it has stored the state: it gets no further response
                txn: (transaction) =>
                  isKept ? Effect.never : Effect.tap(client.txn(transaction), () => {
                    isKept ||= transaction.then?.some(isStateOf) === true
                    return Effect.void
                  })
              })
        )
        const [a, b, c] = yield* Effect.all([
          hosting(harness, "a"),
          hosting(harness, "b"),
          hosting(harness, "c", isLater)
        ])
        const name = yield* registeredOn(b.notes, "a")
        yield* b.notes.client(Note, name).Write({ text: "what a knew" })
        assert.strictEqual(yield* b.notes.client(Note, name).Sign({ by: "ada" }), "what a knew, ada")
        const handoff = Context.get(a.services, Handoff.Handoff)
        yield* Effect.forkScoped(Effect.exit(handoff.move("Notes", name, "b")))
        yield* waitUntil("etcd keeps its state", Effect.sync(() => isKept))
        yield* Effect.all([a.kill!, b.kill!])
        const read = c.notes.client(Note, name, { timeout: "1 second" }).Read()
        if (isLater) {
          const told = Effect.map(Effect.exit(read), String)
          yield* waitUntil("c can't", Effect.map(told, (text) => text.includes("can't be read here")))
          yield* hosting(harness, "d")
        }
        yield* waitUntil("c goes on", Effect.map(Effect.exit(read), ({ _tag }) => _tag === "Success"))
        assert.strictEqual(yield* read, "what a knew, ada")
        assert.strictEqual(yield* c.notes.client(Note, name).Sign({ by: "ada" }), "what a knew, ada")
        assert.strictEqual(yield* read, "what a knew, ada")
      }))
  )

  itVirtual("of a state that exceeds `maxKeptBytes` fails, and the process continues", () =>
    Effect.gen(function* () {
      const etcd = yield* EtcdMemory.make
      const harness = yield* harnessOn((name) => etcd.client({ name }), { maxKeptBytes: 1000 })
      const [a, b] = yield* Effect.all([hosting(harness, "a"), hosting(harness, "b")])
      const name = yield* registeredOn(b.notes, "a")
      yield* a.notes.client(Note, name).Write({ text: "x".repeat(2000) })
      const error = yield* Effect.flip(Context.get(a.services, Handoff.Handoff).move("Notes", name, "b"))
      assert.strictEqual(error._tag === "HandoffError" ? error.reason : error._tag, "StateTooLarge")
      assert.strictEqual((yield* b.notes.client(Note, name).Read()).length, 2000)
    }))

  itVirtual("that has succeeded leaves no state in etcd", () =>
    Effect.gen(function* () {
      const etcd = yield* EtcdMemory.make
      const harness = yield* harnessOn((name) => etcd.client({ name }))
      const [a, b] = yield* Effect.all([hosting(harness, "a"), hosting(harness, "b")])
      const client = yield* etcd.client()
      const name = yield* registeredOn(b.notes, "a")
      yield* a.notes.client(Note, name).Write({ text: "moved" })
      yield* a.notes.client(Note, name).Sign({ by: "ada" })
      yield* Context.get(a.services, Handoff.Handoff).move("Notes", name, "b")
      assert.strictEqual(yield* a.notes.client(Note, name).Read(), "moved, ada")
      const left = Effect.map(client.range({ prefix: "" }), ({ kvs }) => kvs.filter(({ key }) => /\/[xy]\//.test(key)))
      yield* waitUntil(
        "nothing is left",
        Effect.map(left, (keys) => keys.length === 0)
      )
    }))
})

describe("a node on etcd that is ready", () => {
  itVirtual(
    "is known to the others with its sworms, however late the watch delivers them",
    () =>
      Effect.gen(function* () {
        const etcd = yield* EtcdMemory.make
        const harness = yield* harnessOn((name) =>
          Effect.map(etcd.client({ name }), (client): Etcd.EtcdClient => ({
            ...client,
            watch: (keys, options) => Stream.tap(client.watch(keys, options), () => Effect.sleep("100 millis"))
          }))
        )
        const a = yield* hosting(harness, "a")
        const b = yield* hosting(harness, "b")
        yield* Context.get(b.services, Membership.Membership).awaitSynced
        const { candidates } = yield* a.notes.explain("nobody")
        assert.deepStrictEqual(candidates.map(({ node }) => node).sort(), ["a", "b"])
      })
  )
})
