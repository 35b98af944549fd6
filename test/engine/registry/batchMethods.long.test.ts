// Nightly only.
// Names that arrive together are stored without an object for each. Look-ups, watches and takeovers see no difference.
import { assert, describe } from "@effect/vitest"
import { Effect, Option, Stream } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { nodeOf, Stage, startCluster, Thing, thingsOf, until } from "../support.ts"

const NAMES = Array.from({ length: 300 }, (_, at) => `${at % 10 === 0 ? "watched" : "thing"}-${at}@a`)
const WATCHED = NAMES.filter((name) => name.startsWith("watched"))

const collect = <A, E, R>(stream: Stream.Stream<A, E, R>) =>
  Effect.gen(function* () {
    const told: Array<A> = []
    yield* Effect.forkScoped(Stream.runForEach(stream, (one) => Effect.sync(() => void told.push(one))), {
      startImmediately: true
    })
    return told
  })

describe("many processes that are registered together", () => {
  itVirtual("can be counted, found, watched, called, changed and failed over", () =>
    Effect.gen(function* () {
      const { a, add, b, network } = yield* startCluster(thingsOf(new Stage()), ["a", "b"])
      const changes = yield* collect(b.registry.changes)
      const watched = yield* collect(b.things.watch({ prefix: "watched" }))
      const monitored = yield* collect(b.things.monitor("thing-7@a"))
      yield* until("the first of each stream", Effect.sync(() => watched.length > 0 && monitored.length > 0))

      yield* a.things.registerAll(
        Thing,
        NAMES.map((name, at) => ({
          name,
          args: { start: at },
          ...(at % 7 === 0 ? { metadata: { at } } : {})
        }))
      )
      for (const at of [77, 78]) yield* a.things.join("pair", NAMES[at]!)
      const late = yield* add("c")
      for (const node of [b, late]) {
        yield* until(
          `"${node.id}" knows them`,
          Effect.map(node.things.running().count("a"), (count) => count === NAMES.length)
        )
        assert.deepStrictEqual((yield* node.things.running().registered).map(({ name }) => name), [...NAMES].sort())
        assert.strictEqual(yield* nodeOf(node, NAMES[5]!), "a")
        assert.strictEqual(yield* node.things.client(Thing, NAMES[5]!).Get(), 5)
        const entry = Option.getOrThrow(yield* node.things.running().entry(NAMES[77]!))
        assert.deepStrictEqual([entry.metadata, entry.groups, entry.type], [{ at: 77 }, ["pair"], "Thing"])
        assert.deepStrictEqual((yield* node.things.running().members("pair")).map(({ name }) => name), [
          NAMES[77]!,
          NAMES[78]!
        ])
      }
      yield* until("all changes were told", Effect.sync(() => changes.length >= NAMES.length))
      assert.deepStrictEqual(changes.map(({ name }) => name).sort(), [...NAMES].sort())
      yield* until("watchers were told", Effect.sync(() => watched.length > WATCHED.length && monitored.length > 1))
      assert.deepStrictEqual(
        watched.flatMap((event) => event._tag === "Registered" ? [event.entry.ref.name] : []).sort(),
        [...WATCHED].sort()
      )
      assert.deepStrictEqual(monitored.map(({ _tag }) => _tag), ["Down", "Up"])

      // a name that changes, one that ends, and a node that dies
      yield* b.things.setMetadata(NAMES[8]!, { at: "changed" })
      yield* late.things.unregister(NAMES[9]!)
      for (const node of [b, late]) {
        yield* until(
          `"${node.id}" knows the end`,
          Effect.map(node.things.running().count("a"), (count) => count === 299)
        )
        assert.deepStrictEqual(Option.getOrThrow(yield* node.things.running().entry(NAMES[8]!)).metadata, {
          at: "changed"
        })
        assert.isTrue(Option.isNone(yield* node.things.running().whereis(NAMES[9]!)))
      }
      network.kill("a")
      for (const node of [b, late]) {
        const elsewhere = Effect.map(
          Effect.all([
            node.things.running().count("b"),
            node.things.running().count("c"),
            node.things.running().count()
          ]),
          ([onB, onC, all]) => onB + onC === 299 && all === 299
        )
        yield* until(`"${node.id}" knows who has them now`, elsewhere)
        assert.strictEqual(yield* node.things.client(Thing, NAMES[5]!).Get(), 5)
      }
    }))
})
