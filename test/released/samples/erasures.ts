/** Processes whose records show their deletion, while their rows still have their states because the erasure has failed. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Buffer } from "node:buffer"
import assert from "node:assert/strict"
import { Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { becomes } from "../../cluster/wait.ts"
import { WITH_DURABLE_NAMES } from "../kinds.ts"
import { defineSample, failureOf } from "../sample.ts"

const Diary = Process.make("Diary", {
  state: Schema.Array(Schema.String),
  snapshot: "eachCall",
  protocol: [Rpc.make("Note", { payload: { line: Schema.String }, success: Schema.Array(Schema.String) })]
})
class Diaries extends Sworm.Service<Diaries>()("Diaries", { processes: [Diary], ...WITH_DURABLE_NAMES }) {}

/** Today's code registers the first name again, and leaves the second one alone. */
const DELETED = ["reused", "abandoned"] as const

const note = (name: string, line: string) => Diaries.use((diaries) => diaries.client(Diary, name).Note({ line }))

const hasSecret = (name: string) =>
  SnapshotStore.SnapshotStore.use((store) =>
    Effect.map(store.get("Diaries", name), (bytes) => Buffer.from(bytes ?? []).includes("a secret"))
  )

let areWritesBlocked = false

/** Wraps the store's methods, so that the writer can make the writes to the rows of diaries hang. */
const wrapStore = SnapshotStore.SnapshotStore.useSync((store) => {
  for (const [owner, method] of [[store, "put"], [store, "remove"], [Reflect.get(store, "fenced"), "put"]] as const) {
    const methods = owner as unknown as Record<string, (...args: Array<unknown>) => Effect.Effect<unknown>>
    const write = methods[method]!
    methods[method] = (...args) => areWritesBlocked && args[0] === "Diaries" ? Effect.never : write(...args)
  }
})

export const sample = defineSample({
  layer: ({ node }) =>
    Layer.provide(
      Diaries.layer,
      Diaries.toLayer(Diary, {
        init: () => Effect.succeed([]),
        handlers: { Note: ({ line }, { state }) => Ref.updateAndGet(state, (lines) => [...lines, line]) }
      })
    ).pipe(Layer.provide(node === "old" ? Layer.effectDiscard(wrapStore) : Layer.empty)),
  *write() {
    const diaries = yield* Diaries
    // Only old builds run this step, and they list names with `stored`.
    const storedCount = Stream.runCount((diaries as unknown as { stored: typeof diaries.list }).stored())
    for (const name of DELETED) yield* Effect.andThen(diaries.register(name, Diary, {}), note(name, "a secret"))
    yield* becomes("the records are stored", storedCount, DELETED.length)
    areWritesBlocked = true
    for (const name of DELETED) yield* Effect.forkScoped(Effect.ignore(diaries.unregister(name)))
    yield* becomes("the records show the deletions", storedCount, 0)
    for (const name of DELETED) assert.ok(yield* hasSecret(name))
  },
  *read(scene) {
    for (const name of DELETED) assert.equal(yield* failureOf(note(name, "too late")), "NotRegistered")
    yield* (yield* Diaries).register("reused", Diary, {})
    assert.deepEqual(yield* note("reused", "anew"), ["anew"])
    // The records of earlier releases don't say that their erasure is unfinished.
    if (!scene.isSince("7753f74")) return
    yield* becomes("the erasure is finished", hasSecret("abandoned"), false)
    const records = (yield* SnapshotStore.SnapshotStore).names.read("Diaries", ["abandoned"])
    yield* becomes("the record is no longer due", Effect.map(records, ([record]) => record!.dueMs), undefined)
  }
})
