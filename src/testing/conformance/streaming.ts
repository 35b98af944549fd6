/**
 * Cases about streamed responses. A stream must arrive completely and in order, must slow down for a slow reader, and
 * must end when either the reader or the process stops.
 */
import { Deferred, Effect, Fiber, Option, Stream } from "effect"
import { callFails, check, equal, eventually, eventuallyEqual, fails, forkNow } from "./assertions.ts"
import { groupHosting } from "./caseGroups.ts"
import type { CaseBody, TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Produced, Source, Sources, sourcesLayer } from "./streamFixture.ts"

const { define, on } = groupHosting("streaming", () => sourcesLayer)

const longTimeoutOptions = { timeout: "15 seconds" } as const

const sourceClientOnNode = (node: TestNode, name: string) => on(node, Sources).client(Source, name, longTimeoutOptions)

/**
 * Returns a case that registers a `Source` process on each of two nodes, and runs `body` twice for each process: with
 * the process's own node as the reader, and with the other node.
 */
const forEachReader = (body: (reader: TestNode, name: string) => Effect.fn.Return<void, unknown>): CaseBody =>
  function* ([a, b]) {
    for (const home of [a, b]) {
      const name = `source@${home.id}`
      yield* on(a, Sources).register(name, Source, {})
      for (const reader of [a, b]) yield* body(reader, name)
    }
  }

/** Reads a stream in the background. Returns the fiber, and an array that collects the elements. */
const startReading = <A, E>(stream: Stream.Stream<A, E>) =>
  Effect.gen(function* () {
    const read: Array<A> = []
    const fiber = yield* forkNow(
      Effect.exit(Stream.runForEach(stream, (element) => Effect.sync(() => void read.push(element))))
    )
    return { read, fiber }
  })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "a stream arrives completely and in order, from a process on this node and on another",
    forEachReader(function* (reader, name) {
      for (const to of [1, 10, 20_000]) {
        const read = yield* Stream.runCollect(sourceClientOnNode(reader, name).Count({ to }))
        yield* equal(read.length, to, `elements of "${name}" on ${reader.id}`)
        yield* check(read.every((element, i) => element === i + 1), "their order")
      }
      const collectors = Array.from(
        { length: 10 },
        (_, i) => Stream.runCollect(sourceClientOnNode(reader, name).Count({ to: i * 100 }))
      )
      const read = yield* Effect.all(collectors.slice(1), { concurrency: "unbounded" })
      yield* equal(read.map(({ length }) => length), Array.from({ length: 9 }, (_, i) => (i + 1) * 100), "at once")
    })
  ),

  define(
    2,
    "a slow reader slows its stream down, and gets all of it",
    forEachReader(function* (reader, name) {
      const count = 1500
      const gate = yield* Deferred.make<void>()
      const source = sourceClientOnNode(reader, name)
      const countBefore = (yield* source.Tally()).produced
      const read: Array<string> = []
      const readSlowly = Stream.runForEach(source.Pages({ count, size: 8192 }), (page) => {
        read.push(page)
        return read.length === 1 ? Deferred.await(gate) : Effect.void
      })
      const fiber = yield* forkNow(readSlowly)
      yield* eventually(Effect.sync(() => read.length === 1), "the first page")
      // The reader is blocked now. The 200 calls let time pass, during which a backend without backpressure would
      // produce many more pages.
      for (let i = 0; i < 200; i++) yield* source.Tally()
      const produced = (yield* source.Tally()).produced - countBefore
      yield* check(produced < count / 3, `${produced} of ${count} pages were made for a reader that has taken one`)
      yield* Deferred.succeed(gate, undefined)
      yield* Fiber.join(fiber)
      yield* equal(read.length, count, "pages at last")
      yield* check(read.every((page, i) => page.startsWith(`${i}.`)), "their order")
    }),
    { needs: ["reliable"] }
  ),

  define(
    2,
    "a reader that stops early, or is interrupted, ends the stream at its process",
    forEachReader(function* (reader, name) {
      const source = sourceClientOnNode(reader, name)
      const countFinishedStreams = Effect.map(source.Tally(), (tally) => tally.ended)
      const countBefore = yield* countFinishedStreams
      const firstPages = yield* Stream.runCollect(Stream.take(source.Pages({ count: 1_000_000, size: 100 }), 3))
      yield* equal(firstPages.length, 3, "pages that were taken")
      yield* eventuallyEqual(countFinishedStreams, countBefore + 1, "ended by a reader's stop")
      const { fiber, read } = yield* startReading(source.Hang())
      yield* eventually(Effect.sync(() => read.length === 1), "the only element")
      yield* Fiber.interrupt(fiber)
      yield* eventuallyEqual(countFinishedStreams, countBefore + 2, "ended by an interruption")
      yield* equal((yield* Stream.runCollect(source.Count({ to: 5 }))).length, 5, "it goes on")
    }),
    { needs: ["reliable"] }
  ),

  define(
    2,
    "a stream fails with its declared error, after all elements before that",
    forEachReader(function* (reader, name) {
      const { fiber, read } = yield* startReading(sourceClientOnNode(reader, name).Refuse({ after: 300 }))
      const exit = yield* Fiber.join(fiber)
      yield* fails(exit, { _tag: "Refused", code: 300 }, `"${name}" on ${reader.id}`)
      yield* equal(read.length, 300, "elements before it")
    })
  ),

  define(
    2,
    "a stream that dies is Crashed for its reader, and its process continues",
    forEachReader(function* (reader, name) {
      const source = sourceClientOnNode(reader, name)
      const { produced } = yield* source.Tally()
      const { fiber, read } = yield* startReading(source.Break({ after: 20 }))
      yield* callFails(yield* Fiber.join(fiber), "Crashed", `"${name}" on ${reader.id}`)
      yield* equal(read.length, 20, "elements before it")
      yield* equal((yield* source.Tally()).produced, produced + 20, "the state of the process, kept")
    }),
    { needs: ["reliable"] }
  ),

  define(2, "a reader gets a typed error if the process is unregistered, stops or crashes", function* ([a, b]) {
    for (const home of ["a", "b"]) {
      const name = `ending@${home}`
      for (const reader of [a, b]) {
        for (const stopMethod of ["unregister", "Stop", "Crash"] as const) {
          const { unregister, whereisOrRegister } = on(reader, Sources)
          yield* whereisOrRegister(name, Source, {})
          const source = sourceClientOnNode(reader, name)
          const { fiber, read } = yield* startReading(source.Hang())
          yield* eventually(Effect.sync(() => read.length === 1), "the first element")
          const stopProcess: Effect.Effect<void, unknown> = stopMethod === "unregister"
            ? unregister(name)
            : stopMethod === "Stop"
            ? source.Stop()
            : source.Crash()
          yield* Effect.exit(stopProcess)
          const exit = yield* Fiber.join(fiber)
          yield* callFails(exit, "Stopped", `${stopMethod} of "${name}", read on ${reader.id}`)
          yield* Effect.ignore(unregister(name))
          // The case waits until both nodes have seen the unregistration. Otherwise `whereisOrRegister` could find the
          // deleted process in the next iteration.
          for (const node of [a, b]) {
            yield* eventuallyEqual(on(node, Sources).running().whereis(name), Option.none(), `"${name}" on ${node.id}`)
          }
        }
      }
    }
  }, { needs: ["reliable"] }),

  define(2, "a follower sees the latest state on any node, and stays with a process that moves", function* ([a, b]) {
    yield* on(a, Sources).register("followed@a", Source, {})
    const followers = yield* Effect.forEach(
      [a, b],
      (node) => startReading(on(node, Sources).follow(Produced, "followed@a"))
    )
    const awaitAllSee = (produced: number): Effect.Effect<void, unknown> =>
      eventually(
        Effect.sync(() => followers.every(({ read }) => read.at(-1)?.produced === produced)),
        `all see ${produced}`
      )
    yield* awaitAllSee(0)
    for (const [index, to] of [b, a, b].entries()) {
      yield* Stream.runDrain(sourceClientOnNode(b, "followed@a").Count({ to: 1000 }))
      yield* awaitAllSee((index + 1) * 1000)
      yield* a.handoff.move(Sources.key, "followed@a", to.id)
    }
    for (const { fiber, read } of followers) {
      yield* check(read.every(({ produced }, i) => i === 0 || produced > read[i - 1]!.produced), "it never went back")
      yield* Fiber.interrupt(fiber)
    }
  }),

  define(
    2,
    "a stream of an unknown name, or with an invalid payload, fails like a call",
    forEachReader(function* (reader, name) {
      const unknownNameCall = Stream.runDrain(sourceClientOnNode(reader, "nobody").Count({ to: 1 }))
      yield* fails(unknownNameCall, { _tag: "CallError", code: "NotRegistered", name: "nobody" }, "of nobody")
      const invalidCall = Stream.runDrain(sourceClientOnNode(reader, name).Count({ to: 0.5 }))
      yield* callFails(invalidCall, "Encoding", "what does not fit")
      const ensuredClient = on(reader, Sources).ensure(Source, `ensured-${reader.id}-${name}`, {}, longTimeoutOptions)
      yield* equal((yield* Stream.runCollect(ensuredClient.Count({ to: 3 }))).length, 3, "of one that it starts")
    })
  ),

  define(
    3,
    "[D4] a reader gets a typed error if the process's node dies, and the stream ends if the reader's node dies",
    function* ([a, b, c]) {
      yield* on(a, Sources).register("lost@c", Source, {})
      yield* on(a, Sources).register("kept@a", Source, {})
      const readerOfKilledHost = yield* startReading(sourceClientOnNode(b, "lost@c").Hang())
      const readerOnKilledNode = yield* startReading(sourceClientOnNode(c, "kept@a").Hang())
      yield* eventually(
        Effect.sync(() => readerOfKilledHost.read.length + readerOnKilledNode.read.length === 2),
        "both are read"
      )
      yield* c.kill
      yield* eventually(Effect.sync(() => readerOfKilledHost.fiber.pollUnsafe() !== undefined), "the reader is told")
      yield* callFails(yield* Fiber.join(readerOfKilledHost.fiber), "OutcomeUnknown", "the stream of a lost node")
      const countFinishedStreams = Effect.map(sourceClientOnNode(a, "kept@a").Tally(), (tally) => tally.ended)
      yield* eventuallyEqual(countFinishedStreams, 1, "the stream that nobody reads any more")
      yield* Fiber.interrupt(readerOnKilledNode.fiber)
    },
    { needs: ["kill", "reliable"] }
  )
]
