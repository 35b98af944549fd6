// Nightly only.
// Runs the rooms of examples/room-recipes.
import { assert } from "@effect/vitest"
import { Memory, SnapshotStore, SwormError } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { Context, Effect, Exit, Layer, Scope, Stream } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { serverOf, until, Wire } from "../web/virtual/wire.ts"
import { allowAll } from "./chat.ts"
import * as Remote from "@sworm/sworm/remote"
import type * as Room from "@sworm/sworm/room"
import * as Web from "@sworm/sworm/web"
import * as assistant from "../../../examples/room-recipes/assistant.ts"
import * as assistantServer from "../../../examples/room-recipes/assistantServer.ts"
import * as quiz from "../../../examples/room-recipes/quiz.ts"

/** The exports of all recipes, without types, so that one harness can serve each room by its name. */
const recipes = Object.assign({}, ...Array.of<object>(assistant, assistantServer, quiz))

type Calls = Record<"Ask" | "Stop" | "Answer" | "Reveal", (payload?: object) => Effect.Effect<void, unknown>>
type Joined = Room.JoinedRoom<unknown, unknown, never, never, Calls, unknown>
interface RecipeSworm {
  register(name: string, type: unknown, args: object): Effect.Effect<void>
  client(type: unknown, name: string): Calls
}

/** Serves a recipe's room. `deploy` starts a second node, and shuts the first one down. */
const serveRecipe = Effect.fnUntraced(
  function* (type: string, sworm: string, services: Layer.Layer<never> = Layer.empty) {
    const [api, service] = [recipes[`${type}Api`], recipes[sworm]]
    const shared = yield* Layer.build(
      Layer.mergeAll(VirtualNetwork.layer(), SnapshotStore.layerMemory)
    )
    const database = { isDown: false, writtenBytes: 0 }
    const store = Context.get(shared, SnapshotStore.SnapshotStore)
    const { commit } = store
    const commitUnlessDown: typeof commit = (row) =>
      Effect.suspend(() => {
        if (database.isDown) return Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is down" }))
        database.writtenBytes += JSON.stringify(row).length
        return commit(row)
      })
    Object.assign(store, { commit: commitUnlessDown })
    const start = Effect.fnUntraced(function* (id: string) {
      const node = yield* (service.layer as Layer.Layer<never>).pipe(
        Layer.provide(recipes[`${type}Layer`] as Layer.Layer<never>),
        Layer.provide([services, Memory.layerNode({ id, seeds: ["old"] })]),
        Layer.fresh,
        Layer.build,
        Effect.provideContext(shared)
      )
      const routes = Web.layer(service, api, { path: "/rooms", allow: allowAll }) as Layer.Layer<never>
      return {
        sworm: Context.getUnsafe(node, service) as RecipeSworm,
        server: yield* Effect.provideContext(serverOf(routes), node)
      }
    })
    const oldScope = yield* Scope.fork(yield* Effect.scope)
    const old = yield* Scope.provide(start("old"), oldScope)
    yield* old.sworm.register("r", recipes[type], {})
    const wire = yield* Wire.make(old.server)
    const connect = Remote.connect(api, wire.options("websocket")) as unknown as Effect.Effect<
      { join(name: string, payload?: object): Effect.Effect<Joined, unknown, Scope.Scope> }
    >
    return {
      database,
      wire,
      backend: old.sworm.client(recipes[type], "r"),
      join: (payload?: object) => Effect.flatMap(connect, (client) => client.join("r", payload)),
      deploy: Effect.gen(function* () {
        wire.server = (yield* start("new")).server
        yield* old.server.leave
        yield* Scope.close(oldScope, Exit.void)
      })
    }
  }
)

// ---- a streamed answer

const TOKENS = Array.from({ length: 200 }, (_, at) => at)
/** If the prompt is a number, the answer has that many parts, each of which the room stores. */
const PART = "x".repeat(200)
/** Each call of the model has its own words, so that a mixture of two calls is visible. */
const answerOf = (call: number) => TOKENS.map((at) => `${call}.${at} `)

const serveAssistant = Effect.gen(function* () {
  const model = { calls: 0, running: 0 }
  const generate = (lines: ReadonlyArray<string>) => {
    model.running++
    const parts = Number(lines.at(-1))
    if (parts > 0) {
      return Stream.ensuring(
        Stream.fromIterable(Array(parts).fill(PART)),
        Effect.sync(() => model.running--)
      )
    }
    const tokens = Stream.tap(Stream.rechunk(Stream.fromIterable(answerOf(++model.calls)), 1), () => Effect.sleep(500))
    const ending = {
      hang: Stream.never,
      linger: Stream.ensuring(Stream.never, Effect.sleep("3 seconds")),
      fail: Stream.fail("overloaded"),
      throw: Stream.die("status 400")
    }[lines.at(-1)!]
    return Stream.ensuring(
      ending ? Stream.concat(Stream.take(tokens, 2), ending) : tokens,
      Effect.sync(() => model.running--)
    )
  }
  const served = yield* serveRecipe("Assistant", "Assistants", Layer.succeed(recipes.Model)(generate))
  const openTab = Effect.gen(function* () {
    const { call, signals, updates } = yield* served.join()
    const tab = { call, lines: [] as Array<string>, draft: "", drafts: new Set<string>() }
    const listener = recipes.showing((talk: object) => tab.drafts.add(Object.assign(tab, talk).draft))
    const showUpdates = Stream.map(
      updates,
      (update) => update._tag === "Event" ? listener.event(update.event) : listener.snapshot(update.state)
    )
    for (const shown of [showUpdates, Stream.map(signals, listener.signal)]) {
      yield* Effect.forkScoped(Stream.runDrain(shown))
    }
    yield* until(() => tab.drafts.size > 0)
    return tab
  })
  return { ...served, model, openTab }
})

itVirtual(
  "Each token of an AI answer reaches all tabs, and a tab that reloads catches up during the answer",
  () =>
    Effect.gen(function* () {
      const { model, openTab, wire } = yield* serveAssistant
      const others = [yield* openTab, yield* openTab]
      yield* Effect.scoped(Effect.gen(function* () {
        const tab = yield* openTab
        yield* tab.call.Ask({ id: "1", prompt: "why" })
        assert.strictEqual(yield* Effect.flip(tab.call.Ask({ id: "2", prompt: "how" })), "Busy")
        yield* until(() => tab.draft.includes("1.50 "))
      }))
      const reloaded = yield* openTab
      assert.include(reloaded.draft, "1.30 ")
      yield* until(() => reloaded.lines.length === 2)
      const answer = answerOf(1).join("")
      for (const { drafts } of others) assert.strictEqual(drafts.size, 1 + TOKENS.length)
      for (const { lines } of [...others, reloaded]) assert.deepStrictEqual(lines, ["why", answer])
      assert.isAbove(reloaded.drafts.size, 100)
      assert.isTrue([...reloaded.drafts].every((draft) => answer.startsWith(draft)))
      assert.deepStrictEqual(model, { calls: 1, running: 0 })
      assert.isBelow(new Set(wire.received.join().match(/\d+,"event"/g)).size, TOKENS.length / 10)
    })
)

itVirtual(
  "The `Stop` message cancels a hanging AI model and keeps its text, and a failing model is not called again",
  () =>
    Effect.gen(function* () {
      const { model, openTab } = yield* serveAssistant
      const [tab, other] = [yield* openTab, yield* openTab]
      yield* tab.call.Ask({ id: "1", prompt: "hang" })
      yield* until(() => other.draft === "1.0 1.1 ")
      yield* other.call.Stop()
      yield* until(() => tab.lines.length === 2)
      yield* other.call.Stop()
      yield* tab.call.Ask({ id: "2", prompt: "fail" })
      yield* until(() => tab.lines.length === 4)
      for (const { lines } of [tab, yield* openTab]) {
        assert.deepStrictEqual(lines, ["hang", "1.0 1.1 ", "fail", "2.0 2.1 [The model has failed.]"])
      }
      assert.deepStrictEqual(model, { calls: 2, running: 0 })
    })
)

for (const prompt of ["throw", "hang"]) {
  itVirtual(
    `If an AI model is made to ${prompt}, the answer ends and the model is not called again`,
    () =>
      Effect.gen(function* () {
        const { model, openTab } = yield* serveAssistant
        const tab = yield* openTab
        yield* tab.call.Ask({ id: "1", prompt })
        yield* until(() => tab.lines.length === 2 || model.calls > 1)
        assert.deepStrictEqual(tab.lines, [prompt, "1.0 1.1 [The model has failed.]"])
        assert.deepStrictEqual(model, { calls: 1, running: 0 })
      })
  )
}

itVirtual(
  "The writes of an AI answer grow linearly with its length, and don't grow with the conversation",
  () =>
    Effect.gen(function* () {
      const { database, openTab } = yield* serveAssistant
      const tab = yield* openTab
      const bytesFor = Effect.fnUntraced(function* (parts: number) {
        const [{ writtenBytes }, { length }] = [database, tab.lines]
        yield* tab.call.Ask({ id: String(length), prompt: String(parts) })
        yield* until(() => tab.lines.length === length + 2)
        return database.writtenBytes - writtenBytes
      })
      const short = yield* bytesFor(20)
      assert.isBelow(yield* bytesFor(200), 12 * short)
      assert.isBelow(yield* bytesFor(20), 2 * short)
      assert.deepStrictEqual((yield* openTab).lines, tab.lines)
    })
)

itVirtual(
  "After a very long AI answer, a new tab gets that whole answer and no earlier one",
  () =>
    Effect.gen(function* () {
      const { openTab } = yield* serveAssistant
      const tab = yield* openTab
      for (const [at, prompt] of ["200", "1100"].entries()) {
        yield* tab.call.Ask({ id: prompt, prompt })
        yield* until(() => tab.lines.length === 2 * at + 2)
      }
      assert.deepStrictEqual((yield* openTab).lines, ["1100", PART.repeat(1100)])
    })
)

itVirtual("After a deploy, an AI answer starts over in all tabs, and is stored once", () =>
  Effect.gen(function* () {
    const { deploy, model, openTab } = yield* serveAssistant
    const tabs = [yield* openTab, yield* openTab] as const
    yield* tabs[0].call.Ask({ id: "1", prompt: "why" })
    yield* until(() => tabs[0].draft.includes("1.50 "))
    yield* deploy
    yield* until(() => tabs.every(({ lines }) => lines.length === 2))
    const answers = [1, 2].map((call) => answerOf(call).join(""))
    for (const { drafts, lines } of [...tabs, yield* openTab]) {
      assert.deepStrictEqual(lines, ["why", answers[1]])
      assert.isTrue([...drafts].every((draft) => answers.some((answer) => answer.startsWith(draft))))
    }
    assert.isAbove(tabs[0].drafts.size, TOKENS.length)
    assert.deepStrictEqual(model, { calls: 2, running: 0 })
  }))

for (const [seconds, calls] of [[20, 1], [70, 2]] as const) {
  itVirtual(
    `After writes have failed for ${seconds} seconds, call ${calls} of the model finishes the answer`,
    () =>
      Effect.gen(function* () {
        const { database, model, openTab } = yield* serveAssistant
        const tab = yield* openTab
        yield* tab.call.Ask({ id: "1", prompt: "why" })
        yield* until(() => tab.draft.includes("1.40 "))
        database.isDown = true
        yield* Effect.sleep(seconds * 1000)
        database.isDown = false
        yield* until(() => tab.lines.length === 2)
        assert.deepStrictEqual(model, { calls, running: 0 })
        for (const { lines } of [tab, yield* openTab]) assert.deepStrictEqual(lines, ["why", answerOf(calls).join("")])
      })
  )
}

itVirtual(
  "After a deploy interrupts the cancellation of an AI answer, an open tab shows the same answer as a new tab",
  () =>
    Effect.gen(function* () {
      const { deploy, openTab } = yield* serveAssistant
      const tab = yield* openTab
      yield* tab.call.Ask({ id: "1", prompt: "linger" })
      yield* until(() => tab.draft === "1.0 1.1 ")
      yield* Effect.andThen(tab.call.Stop(), deploy)
      yield* until(() => tab.lines.length === 2)
      assert.deepStrictEqual(tab.lines, (yield* openTab).lines)
    })
)

itVirtual("An answer that outlasts idleTimeout finishes without any tab", () =>
  Effect.gen(function* () {
    const { model, openTab } = yield* serveAssistant
    yield* Effect.scoped(Effect.flatMap(openTab, ({ call }) => call.Ask({ id: "1", prompt: "why" })))
    yield* until(() => model.calls === 1 && model.running === 0)
    assert.deepStrictEqual((yield* openTab).lines, ["why", answerOf(1).join("")])
  }))

// ---- a large audience

const serveQuiz = Effect.fnUntraced(function* (count: number) {
  const served = yield* serveRecipe("Quiz", "Quizzes")
  const payloads = Array.from(
    { length: count },
    (_, at) => ({ user: `user ${at}`, team: at % 4 === 0 ? "red" : "blue" })
  )
  return { ...served, viewers: yield* Effect.forEach(payloads, served.join, { concurrency: "unbounded" }) }
})

itVirtual(
  "The deliveries of the viewer count grow linearly with the number of viewers",
  () =>
    Effect.gen(function* () {
      const deliveriesFor = Effect.fnUntraced(function* (count: number) {
        const { viewers, wire } = yield* serveQuiz(count)
        const counts = yield* Effect.forEach(viewers, ({ signals }) => Stream.runCollect(Stream.take(signals, 1)), {
          concurrency: "unbounded"
        })
        assert.deepStrictEqual(counts.flat(), Array(count).fill({ viewers: count }))
        return wire.received.join().match(/"(signal|event|peers)":/g)!.length
      }, Effect.scoped)
      assert.strictEqual(yield* deliveriesFor(100), 10 * (yield* deliveriesFor(10)))
    })
)

itVirtual(
  "Each viewer's last answer counts once, a retried Reveal skips no question, and each team sees only its own score",
  () =>
    Effect.gen(function* () {
      const { backend, viewers } = yield* serveQuiz(40)
      const answers = viewers.flatMap(({ call }) =>
        Array.from({ length: 50 }, (_, choice) => call.Answer({ question: 0, choice }))
      )
      yield* Effect.all(answers, { concurrency: "unbounded" })
      for (const question of [0, 0, 1]) yield* backend.Reveal({ question, correct: 49 })
      for (const [at, { call, value }] of viewers.entries()) {
        assert.strictEqual(yield* Effect.flip(call.Answer({ question: 0, choice: 0 })), "TooLate")
        assert.deepStrictEqual((yield* value).state, { question: 2, score: at % 4 === 0 ? 10 : 30 })
      }
    })
)
