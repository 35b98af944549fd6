/**
 * Cases about the metadata of processes, a sworm's shared values (`putMeta`), the leases of names, and sworms with
 * schemas for their keys and metadata.
 */
import { Clock, Effect, Exit, Option, Ref, Scope, Stream } from "effect"
import { check, equal, eventually, eventuallyEqual, eventuallyThat, fails, show } from "./assertions.ts"
import { groupHosting } from "./caseGroups.ts"
import { awaitResolvedOnAllNodes, group, metadataOf, type TestNode, whereis } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Room, Rooms, roomsLayer } from "./roomFixture.ts"
import { Counter } from "./sworms.ts"

const define = group("metadata")
const rooms = groupHosting("metadata", () => roomsLayer)

const readSwormValue = (node: TestNode, key: string): Effect.Effect<unknown> =>
  Effect.map(node.workers.meta(key), Option.getOrUndefined)

/**
 * The time at which a name's lease was last renewed, and the longest gap between two renewals, both in milliseconds.
 */
interface RenewalTimes {
  readonly last: number
  readonly longest: number
}

/** Renews the lease of `name` every 50 ms until the effect is interrupted, and records the times in `renewals`. */
const renewForever = (node: TestNode, name: string, renewals: Ref.Ref<RenewalTimes>): Effect.Effect<never, unknown> =>
  Effect.forever(Effect.gen(function* () {
    yield* Effect.sleep(50)
    yield* node.workers.renew(name)
    const now = yield* Clock.currentTimeMillis
    yield* Ref.update(renewals, ({ last, longest }) => ({ last: now, longest: Math.max(longest, now - last) }))
  }))

const LEASE_MS = 3000

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[P26] [P35] [P43] metadata can be replaced from any node, and updated only on the holder's",
    function* (nodes) {
      const [a, b, c] = nodes
      const ref = yield* a.workers.register("about@b", Counter, { start: 0 }, { metadata: { version: 1 } })
      for (const [i, node] of nodes.entries()) {
        const nextMetadata = { version: i + 2, by: node.id }
        yield* node.workers.setMetadata("about@b", nextMetadata)
        yield* equal<unknown>(
          yield* metadataOf(node, "about@b"),
          nextMetadata,
          "what the node that set it knows right after"
        )
        for (const other of nodes) {
          yield* eventuallyEqual(metadataOf(other, "about@b"), nextMetadata, `seen by ${other.id}`)
        }
      }
      yield* b.workers.setMetadata("about@b", 0)
      const increment = (data: unknown): number => Number(data) + 1
      const updates = Effect.forEach(Array.from({ length: 50 }), () => b.workers.updateMetadata("about@b", increment), {
        concurrency: "unbounded"
      })
      yield* equal<unknown>((yield* updates).toSorted((x, y) => Number(x) - Number(y))[49], 50, "the last new value")
      for (const node of nodes) yield* eventuallyEqual(metadataOf(node, "about@b"), 50, `all updates, on ${node.id}`)
      for (const node of [a, c]) {
        yield* fails(node.workers.updateMetadata("about@b", increment), { _tag: "NotOwner", ref }, `on ${node.id}`)
      }
      for (const change of [a.workers.setMetadata("nobody", 1), b.workers.updateMetadata("nobody", increment)]) {
        yield* fails<unknown, unknown, never>(change, { _tag: "NotRegistered", name: "nobody" }, "of nobody")
      }
      const throwingUpdateExit = yield* Effect.exit(b.workers.updateMetadata("about@b", () => {
        throw new Error("no update")
      }))
      yield* check(
        Exit.hasDies(throwingUpdateExit),
        `an update that throws is a defect of its caller: ${show(throwingUpdateExit)}`
      )
      yield* fails(a.workers.setMetadata("about@b", () => 1), { _tag: "InvalidInput" }, "what is no data")
      for (const node of nodes) yield* equal(yield* metadataOf(node, "about@b"), 50, "after what was refused")
      yield* equal(yield* a.counter("about@b").Get(), 0, "it goes on")
    }
  ),

  define(2, "[P39] setting metadata replaces them, and setting the same again notifies no watcher", function* ([a, b]) {
    yield* a.workers.register("told@b", Counter, { start: 0 }, { metadata: { n: 0 } })
    yield* eventuallyEqual(metadataOf(b, "told@b"), { n: 0 }, "b knows it")
    const events: Array<unknown> = []
    yield* Effect.forkScoped(Stream.runForEach(b.workers.watch({ name: "told@b" }), (event) =>
      Effect.sync(() => {
        events.push(event._tag === "Updated" ? event.entry.metadata : event._tag)
      })))
    yield* eventually(Effect.sync(() => events.length === 1), "the watch begins")
    for (const n of [0, 0, 1, 1, 1, 2]) {
      yield* a.workers.setMetadata("told@b", { n })
      yield* eventuallyEqual(metadataOf(b, "told@b"), { n }, "b knows the next")
    }
    yield* eventually(Effect.sync(() => events.length >= 3), "the changes are told")
    yield* equal<unknown>(events, ["Present", { n: 1 }, { n: 2 }], "what was told")
  }),

  define(3, "[P29] a value of the sworm can be set, read, replaced and deleted from every node", function* (nodes) {
    const [a, b, c] = nodes
    for (const node of nodes) yield* equal(yield* readSwormValue(node, "limit"), undefined, "before it is put")
    yield* a.workers.putMeta("limit", { max: 1 })
    yield* equal<unknown>(yield* readSwormValue(a, "limit"), { max: 1 }, "right after, where it was put")
    for (const node of nodes) yield* eventuallyEqual(readSwormValue(node, "limit"), { max: 1 }, `put, on ${node.id}`)
    yield* c.workers.putMeta("limit", [2])
    for (const node of nodes) {
      yield* eventuallyEqual(readSwormValue(node, "limit"), [2], `replaced by another, on ${node.id}`)
    }
    yield* equal(yield* Effect.map(a.settled.meta("limit"), Option.isNone), true, "another sworm's")
    yield* b.workers.deleteMeta("limit")
    yield* b.workers.deleteMeta("never put")
    for (const node of nodes) yield* eventuallyEqual(readSwormValue(node, "limit"), undefined, `deleted, on ${node.id}`)
    yield* a.workers.putMeta("limit", 3)
    for (const node of nodes) yield* eventuallyEqual(readSwormValue(node, "limit"), 3, `put again, on ${node.id}`)
    yield* fails(a.workers.putMeta("", 1), { _tag: "InvalidInput" }, "an empty key")
    yield* fails(a.workers.putMeta("limit", undefined), { _tag: "InvalidInput" }, "no value")
    yield* Effect.forEach(nodes, ({ id, workers }) => workers.putMeta("raced", id), { concurrency: "unbounded" })
    const last = Effect.forEach(nodes, (node) => readSwormValue(node, "raced"))
    yield* eventuallyThat(last, ([x, y, z]) => x !== undefined && x === y && y === z, "all agree on a race")
  }),

  define(1, "[P29] a value of the sworm is known to a node that joins later", function* ([a], cluster) {
    yield* a.workers.putMeta("early", 1)
    const b = yield* cluster.start("b")
    yield* eventuallyEqual(readSwormValue(b, "early"), 1, "on the new node")
  }),

  define(
    2,
    "[P44] a registration ends on all nodes if its lease isn't renewed, and continues if it is",
    function* ([a, b]) {
      const lease = `${LEASE_MS} millis` as const
      const renewals = yield* Ref.make<RenewalTimes>({ last: yield* Clock.currentTimeMillis, longest: 0 })
      const renewedRef = yield* a.workers.register("kept@b", Counter, { start: 3 }, { lease })
      yield* Effect.forkScoped(renewForever(a, "kept@b", renewals))
      const scope = yield* Scope.make()
      yield* Scope.provide(b.workers.adopt("by hand", { lease }), scope)
      for (const home of ["a", "b"]) yield* a.workers.register(`left@${home}`, Counter, { start: 0 }, { lease })
      for (const name of ["left@a", "left@b", "by hand"]) {
        yield* awaitResolvedOnAllNodes([a, b], name, undefined)
        yield* fails(a.workers.renew(name), { _tag: "NotRegistered", name }, "what has ended is not renewed")
      }
      yield* a.workers.register("left@a", Counter, { start: 0 })
      yield* a.workers.renew("left@a")
      const [found, state] = [yield* whereis(a, "kept@b"), yield* Effect.exit(b.counter("kept@b").Get())]
      const { last, longest } = yield* Ref.get(renewals)
      const longestGapMs = Math.max(longest, (yield* Clock.currentTimeMillis) - last)
      // The case checks that the renewed process has survived only if all renewals were timely. If a slow machine has
      // delayed a renewal, the lease may rightly have expired.
      if (longestGapMs < LEASE_MS / 2) {
        yield* equal(found, renewedRef, "what was renewed")
        yield* equal(state, Exit.succeed(3), "its state")
      }
      yield* Scope.close(scope, Exit.void)
    },
    { needs: ["reliable"] }
  ),

  rooms.define(
    2,
    "keys that follow a schema: equal keys are one name on every node, and refs lead back to keys",
    function* ([a, b], cluster) {
      const [onA, onB] = [rooms.on(a, Rooms), rooms.on(b, Rooms)]
      const key = { floor: 2, door: 'blue "one"' }
      const reorderedKey = { door: 'blue "one"', floor: 2 }
      const ref = yield* onA.register(key, Room, {})
      yield* fails(onB.register(reorderedKey, Room, {}), { _tag: "NameTaken", ref }, "the same key, in another order")
      yield* equal(yield* cluster.retry(onB.client(Room, reorderedKey).Enter({ who: "ann" })), 1, "a call")
      for (const rooms of [onA, onB]) {
        yield* eventuallyEqual(rooms.running().whereis(reorderedKey), Option.some(ref), "whereis")
        yield* equal(yield* rooms.keyOf(ref), key, "the key of the ref")
        yield* equal(yield* rooms.running().whereis({ ...key, floor: 3 }), Option.none(), "another key")
      }
      yield* equal(yield* cluster.retry(onA.client(Room, key).Name()), ref.name, "the name that the process sees")
      yield* fails(onA.register({ ...key, floor: 0.5 }, Room, {}), { _tag: "InvalidInput" }, "a key that does not fit")
      yield* fails(onA.keyOf({ name: "no key" }), { _tag: "InvalidInput" }, "a name that stands for no key")
      yield* onB.alias({ floor: 0, door: "front" }, key)
      yield* equal(yield* onB.running().whereis({ floor: 0, door: "front" }), Option.some(ref), "an alias by key")
      yield* onB.unregister(reorderedKey)
      yield* eventuallyEqual(onA.running().whereis(key), Option.none(), "unregistered by key")
    }
  ),

  rooms.define(
    2,
    "metadata that follows a schema is decoded on every node; what does not fit is refused",
    function* ([a, b]) {
      const [onA, onB] = [rooms.on(a, Rooms), rooms.on(b, Rooms)]
      const key = { floor: 1, door: "red" }
      const sampleMetadata = { seats: 4, since: new Date("2024-02-29T12:00:00.000Z") }
      yield* onA.register(key, Room, {}, { metadata: sampleMetadata })
      for (const rooms of [onA, onB]) {
        const readMetadata = Effect.map(rooms.running().entry(key), (entry) => Option.getOrUndefined(entry)?.metadata)
        yield* eventuallyThat(
          readMetadata,
          (data) => data?.since.getTime() === sampleMetadata.since.getTime(),
          "a date, decoded"
        )
        const largeRooms = yield* rooms.running().select({ where: ({ metadata }) => (metadata?.seats ?? 0) > 3 })
        yield* equal(largeRooms.length, 1, "a predicate over what was decoded")
      }
      const invalidMetadata = { seats: 0.5, since: sampleMetadata.since }
      yield* fails(onA.setMetadata(key, invalidMetadata), { _tag: "InvalidInput" }, "setMetadata")
      yield* fails(
        onA.register({ ...key, floor: 2 }, Room, {}, { metadata: invalidMetadata }),
        { _tag: "InvalidInput" },
        "register"
      )
      const hostClient = (yield* Effect.map(onA.running().whereis(key), Option.getOrThrow)).node === "a" ? onA : onB
      yield* fails(hostClient.updateMetadata(key, () => invalidMetadata), { _tag: "InvalidInput" }, "updateMetadata")
      const nextMetadata = yield* hostClient.updateMetadata(key, (old) => ({ ...old!, seats: old!.seats + 1 }))
      yield* equal(
        [nextMetadata.seats, nextMetadata.since.getTime()],
        [5, sampleMetadata.since.getTime()],
        "the new value"
      )
    }
  )
]
