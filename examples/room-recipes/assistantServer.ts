/** Implements the assistant. README.md explains the design. */
import { Context, Effect, Latch, Layer, Ref, Stream } from "effect"
import { Collection, Process, Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import { apply, Assistant, Change, type Talk } from "./assistant.ts"

// Wrap your provider's client, for example with `Stream.fromAsyncIterable`.
export class Model extends Context.Service<
  Model,
  (lines: ReadonlyArray<string>) => Stream.Stream<string, unknown>
>()("Model") {}

export class Assistants extends Sworm.Service<Assistants>()("Assistants", {
  processes: [Assistant],
  durable: true
}) {}

type Self<Held = Latch.Latch> = Sworm.SelfOf<typeof Assistant, Held>

// A string in the state would be written again with every change.
const changes = Collection.of(Assistant, "changes", Change, { keys: "integer" })
const empty: Talk = { lines: [], draft: "", status: "idle" }

const record = Effect.fnUntraced(function* (self: Self, change: Change) {
  const old = yield* Ref.get(self.state)
  const { status } = apply({ ...empty, status: old.status }, change)
  yield* Ref.set(self.state, { status, count: old.count + 1 })
  yield* changes.set(self, old.count, change)
  yield* Assistant.emit(self, change)
  if (change._tag === "Text") return
  yield* Process.markBusy(self, status !== "idle")
  yield* self.held.open
})

// A talk consists of up to ten prompts with their answers. To fit into a
// snapshot, it goes back about 1,000 changes, but at least to the last prompt.
const load = Effect.fnUntraced(function* (self: Self<unknown>) {
  const all: Array<Change> = []
  let page = yield* changes.list(self, { reverse: true, limit: 100 })
  while (true) {
    all.push(...page.entries.map(({ value }) => value))
    const prompts = all.filter(({ _tag }) => _tag === "Asked").length
    if (!page.next || prompts >= (all.length < 1000 ? 10 : 1)) break
    page = yield* changes.list(self, page.next)
  }
  return all.reduceRight(apply, empty)
})

// The state is read in a commit, since a turn that has opened the latch may
// still be rolled back.
const waitWhile = Effect.fnUntraced(
  function* (self: Self, status: Talk["status"]) {
    const read = Effect.andThen(self.held.close, Ref.get(self.state))
    while (true) {
      const state = yield* Process.commit(self, read)
      if (state.status !== status) return state.status
      yield* self.held.await
    }
  }
)

const answer = Effect.fnUntraced(function* (self: Self) {
  const [model, { lines }] = [yield* Model, yield* load(self)]
  let [draft, savedLength] = ["", 0]
  const save = Effect.gen(function* () {
    const [at, text] = [savedLength, draft.slice(savedLength)]
    yield* Process.commit(self, record(self, { _tag: "Text", at, text }))
    savedLength = draft.length
  })
  yield* save // discards the draft of an interrupted attempt
  yield* Stream.suspend(() => model(lines)).pipe(
    Stream.timeoutOrElse({
      duration: "5 minutes",
      orElse: () => Stream.fail("The model is silent")
    }),
    // A defect would restart `run`, which would call the model again and again.
    Stream.tapCause(Effect.logWarning),
    Stream.catchCause(() => Stream.make("[The model has failed.]")),
    Stream.runForEach(Effect.fnUntraced(function* (text) {
      yield* Assistant.signal(self, { _tag: "Text", at: draft.length, text })
      draft += text
      if (draft.length - savedLength >= 200) yield* save
    })),
    Effect.raceFirst(waitWhile(self, "answering"))
  )
  yield* save
})

// Provide a layer of `Model` to this layer.
export const AssistantLayer = Assistants.toLayer(
  Assistant,
  () => Latch.make(),
  {
    init: () => Effect.succeed({ status: empty.status, count: 0 }),
    run: Effect.fnUntraced(function* (self) {
      while (true) {
        const status = yield* waitWhile(self, "idle")
        if (status === "answering") yield* answer(self)
        const { length } = (yield* load(self)).draft
        yield* Process.commit(self, record(self, { _tag: "Answered", length }))
      }
    }),
    handlers: {
      ...Room.handlers(Assistant, { snapshot: (_, self) => load(self) }),
      Ask: Effect.fnUntraced(function* ({ prompt }, self) {
        const { status } = yield* Ref.get(self.state)
        if (status !== "idle") return yield* Effect.fail("Busy" as const)
        yield* record(self, { _tag: "Asked", prompt })
      }),
      Stop: (_, self) => record(self, { _tag: "Stopped" })
    }
  }
).pipe(Layer.provide(Room.layer))
