// Through AsyncLocalStorage, a handler sees the context of its own caller or of its layer, and all other code the layer's.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { AsyncLocalStorage } from "node:async_hooks"
import { Collection, Handoff, Process, Sends, Sworm } from "@sworm/sworm"
import { captureContext, outsideRequests } from "../../../src/util/effect/asyncContext.ts"
import { steer } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const user = new AsyncLocalStorage<string>()
const LAYER = "the layer"

const as = <A, E, R>(who: string, effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.flatMap(
    Effect.context<R>(),
    (services) => Fiber.join(user.run(who, () => Effect.runForkWith(services)(effect)))
  )

const payload = { place: Schema.String, who: Schema.String }
const Note = Rpc.make("Note", { payload })
const Page = Process.make("Page", {
  state: Schema.Int,
  reentrant: true,
  protocol: [
    Note,
    Rpc.make("Edit", { payload }),
    Rpc.make("CallBack", { payload: { ...payload, name: Schema.String } }),
    Rpc.make("Read", { payload }).annotate(Process.Reads, true),
    Rpc.make("Watch", { payload, success: Schema.Void, stream: true }),
    Rpc.make("Crash")
  ]
})
const Guest = Process.make("Guest", { protocol: [Note] })
const lines = Collection.of(Page, "lines", Schema.String)
class Pages extends Sworm.Service<Pages>()("Pages", { processes: [Page], durable: true, placement: steer }) {}
class Guests extends Sworm.Service<Guests>()("Guests", { processes: [Guest], durable: false }) {}

/** Two nodes whose code notes each context that it should not see. */
const openPages = async (backend: string) => {
  const [places, foreign] = [new Set<string>(), new Set<string>()]
  /** Looks when it is called, when its effect begins, and when that resumes. */
  const note = ({ place, who }: { readonly place: string; readonly who?: string }): Effect.Effect<void> => {
    const look = (): void => {
      const seen = user.getStore() ?? "nothing"
      places.add(place)
      if (seen !== LAYER && seen !== who) foreign.add(`${place} sees ${seen}`)
    }
    look()
    return Effect.andThen(Effect.sync(look), Effect.delay(Effect.sync(look), 1))
  }
  const pageLayer = Pages.toLayer(Sends.from(Page, [Page]), {
    init: () => Effect.as(Effect.acquireRelease(note({ place: "init" }), () => note({ place: "finalizer" })), 0),
    run: (self) =>
      Effect.andThen(
        note({ place: "run" }),
        Effect.ignore(Process.commit(self, Effect.suspend(() => note({ place: "commit" }))))
      ),
    stop: () => note({ place: "stop" }),
    beginHandoff: ({ state }) =>
      Effect.andThen(note({ place: "beginHandoff" }), Effect.map(Ref.get(state), Handoff.resume)),
    returned: () => note({ place: "returned" }),
    handlers: {
      Note: note,
      Read: note,
      Watch: (asked, { state }) =>
        Stream.take(Stream.fromEffectRepeat(Effect.andThen(note(asked), Ref.update(state, (n) => n + 1))), 2),
      Crash: () => Effect.die("boom"),
      CallBack: ({ name, ...asked }) => Pages.use((pages) => Effect.orDie(pages.client(Page, name).Note(asked))),
      Edit: Effect.fnUntraced(function* ({ place, who }, self) {
        yield* note({ place, who })
        yield* lines.get(self, who)
        yield* note({ place: "after a read", who })
        const other = (yield* Pages).ensure(Page, "other@b", {})
        yield* Effect.orDie(other.CallBack({ place: "reentrant", who, name: self.name }))
        yield* note({ place: "after a call", who })
        yield* lines.set(self, who, "edited")
        yield* self.timers.after("Note", 0, { place: "timer", who: LAYER }, { id: who })
        yield* self.send(Page, `copy of ${who}@a`, "Note", { place: "send", who: LAYER }, { start: {} })
        yield* self.send(Page, "nobody", "Note", { place: "send", who: LAYER })
      })
    }
  })
  const guestLayer = Layer.provide(
    Guests.layer,
    Guests.toLayer(Guest, { init: () => Effect.void, handlers: { Note: note } })
  )
  const layer = Layer.effectContext(
    as(LAYER, Layer.build(Layer.merge(Layer.provide(Pages.layer, pageLayer), guestLayer)))
  )
  const cluster = new EngineCluster<Pages | Guests, Pages["Service"]>({ service: Pages as never, layer }, {
    database: true,
    strict: () => backend === "strict" ? {} : undefined
  })
  await cluster.form("a", "b")
  return { cluster, foreign, note, places }
}

const asUsers = <E, R>(request: (who: string) => Effect.Effect<unknown, E, R>) =>
  Effect.forEach(["ada", "bo", "cy"], (who) => as(who, request(who)), { concurrency: "unbounded" })

describe.each(["strict", "gossip"])("on %s, the async context of another request never reaches", (backend) => {
  it.each(["a", "b"])("the code of a process (called from node %s)", async (id) => {
    const { cluster, foreign, places } = await openPages(backend)
    const name = "page@a"
    await cluster.get(id, (pages) =>
      asUsers(Effect.fnUntraced(function* (who) {
        const page = pages.ensure(Page, name, {})
        yield* page.Edit({ place: "call", who })
        yield* pages.cast(Page, name, "Note", { place: "cast", who })
        yield* page.Read({ place: "read", who })
        yield* Stream.runDrain(page.Watch({ place: "stream", who }))
      })))
    await cluster.until("the sends are handled", () => places.has("send") && places.has("returned"))
    await cluster.pass(2000)
    // a receiver that runs already gets the send straight from its sender's commit
    await cluster.get(id, (pages) => as("ada", pages.client(Page, name).Edit({ place: "call", who: "ada" })))
    await cluster.ask(id, (pages) => as("dan", pages.client(Page, name).Crash()))
    await cluster.pass(2000)
    await cluster.get(id, () => as("eve", Handoff.Handoff.use(({ move }) => move("Pages", name, "b"))))
    await cluster.get(id, (pages) => as("fay", pages.unregister(name)))
    assert.deepStrictEqual([...foreign], [])
    assert.sameMembers([...places], [
      ...["call", "cast", "read", "stream", "reentrant", "after a read", "after a call", "timer", "send", "returned"],
      ...["init", "run", "commit", "beginHandoff", "stop", "finalizer"]
    ])
  })

  it("the handlers of an adopted name", async () => {
    const { cluster, foreign, note } = await openPages(backend)
    const guests = cluster.look("a", Guests, undefined)!
    await cluster.get("a", () =>
      Effect.scoped(Effect.andThen(
        as("dan", guests.adopt("guest", Guest, { Note: note })),
        asUsers((who) => guests.client(Guest, "guest").Note({ place: "call", who }))
      )))
    assert.deepStrictEqual([...foreign], [])
  })
})

it("a captured context is not changed by the code that runs in it", () => {
  const enter = user.run(LAYER, captureContext)
  const look = () => enter(() => user.getStore())
  enter(() => user.enterWith("ada"))
  assert.deepStrictEqual([look(), enter(() => user.run("bo", look))], [LAYER, LAYER])
})

it("shared code sees no context, neither its caller's nor one that earlier shared code has entered", () => {
  const look = () => outsideRequests(() => user.getStore())
  outsideRequests(() => user.enterWith("ada"))
  assert.deepStrictEqual(user.run("bo", () => [look(), user.getStore()]), [undefined, "bo"])
})
