/** Cases about linked processes, which restart together and fail permanently together, on whichever nodes they run. */
import { Effect } from "effect"
import { check, equal, eventuallyEqual, eventuallyThat, fails } from "./assertions.ts"
import { namesIn } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import {
  awaitFoundOnNode,
  countOf,
  crash,
  group,
  holderOf,
  makeProbeSworm,
  namesOf,
  Probe,
  type ProbeFixture,
  type ProbesClient
} from "./probeFixture.ts"

const define = group("links")

/** Without snapshots, a restart shows in the state, and a process can fail permanently. */
const LinkSworm = makeProbeSworm("Linked", { restartLimit: { max: 10, within: "1 minute" }, snapshot: false })

/**
 * Registers a probe process for each name, links the processes, and sets each count to 5. A restart resets the count to
 * 0.
 */
const registerLinked = (
  fixture: ProbeFixture,
  clients: ReadonlyArray<ProbesClient>,
  strategy: "one_for_all" | "rest_for_one",
  names: ReadonlyArray<string>
) =>
  Effect.gen(function* () {
    const client = clients[0]!
    for (const name of names) {
      yield* client.register(name, Probe, { start: 0 })
      yield* clientAt(clients, name).client(Probe, name).Add({ by: 5 })
    }
    yield* client.link({ strategy, names })
    // A link is replicated as part of each process's claim, so the case waits until all nodes have the claims.
    for (const name of names) yield* awaitFoundOnNode(clients, name, nodeOf(name))
    for (const name of names) yield* equal(yield* countOf(fixture, client, name), 5, `"${name}" at first`)
  })

/** Returns the id of the node on which a name such as `x@b` is placed, which is the letter after the `@`. */
const nodeOf = (name: string): string => name.slice(name.indexOf("@") + 1, name.indexOf("@") + 2)
const clientAt = (clients: ReadonlyArray<ProbesClient>, name: string): ProbesClient =>
  clients["abc".indexOf(nodeOf(name))]!

/**
 * Waits until each process has started the given number of times. Asserts that only restarted processes have lost their
 * state.
 */
const awaitStartCounts = (fixture: ProbeFixture, client: ProbesClient, startCounts: Readonly<Record<string, number>>) =>
  Effect.gen(function* () {
    for (const [name, count] of Object.entries(startCounts)) yield* fixture.eventLog.awaitCount("serves", name, count)
    for (const [name, count] of Object.entries(startCounts)) {
      yield* equal(fixture.eventLog.count("acquired", name), count, `starts of "${name}"`)
      yield* equal(yield* countOf(fixture, client, name), count > 1 ? 0 : 5, `the state of "${name}"`)
    }
  })

const epochOf = (client: ProbesClient, name: string) =>
  Effect.map(client.running().whereis(name), (ref) => ref._tag === "Some" ? ref.value.epoch : 0)

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "one_for_all: all processes restart on their nodes when one crashes, once for each crash",
    function* ([a, b, c], fixture) {
      const clients = yield* fixture.hostAll([a, b, c], LinkSworm)
      const names = ["one@a", "two@b", "three@c"]
      yield* registerLinked(fixture, clients, "one_for_all", names)
      for (const [round, name] of [...names, "one@a"].entries()) {
        yield* crash(clientAt(clients, name), name)
        for (const other of names) yield* fixture.eventLog.awaitCount("serves", other, round + 2)
      }
      // Each process must have started five times: once initially, and once for each of the four crashes. A higher
      // count would mean that a restart has triggered further restarts.
      for (const name of names) {
        yield* equal(fixture.eventLog.count("acquired", name), 5, `starts of "${name}"`)
        yield* awaitFoundOnNode(clients, name, nodeOf(name))
        yield* equal(yield* countOf(fixture, clients[0], name), 0, `the state of "${name}"`)
      }
    }
  ),

  define(
    3,
    "rest_for_one: processes after the crashed one restart, and those before it continue",
    function* ([a, b, c], fixture) {
      const clients = yield* fixture.hostAll([a, b, c], LinkSworm)
      yield* registerLinked(fixture, clients, "rest_for_one", ["first@a", "second@b", "third@c"])
      yield* crash(clients[1], "second@b")
      yield* awaitStartCounts(fixture, clients[0], { "first@a": 1, "second@b": 2, "third@c": 2 })
      const epochBefore = yield* epochOf(clients[0], "third@c")
      yield* crash(clients[2], "third@c")
      yield* awaitStartCounts(fixture, clients[0], { "first@a": 1, "second@b": 2, "third@c": 3 })
      // The case waits until node a has seen the new epoch of "third@c". Only then does node a treat the next crash as
      // having happened after that restart.
      yield* eventuallyThat(epochOf(clients[0], "third@c"), (epoch) => epoch > epochBefore, "a knows of it")
      yield* crash(clients[0], "first@a")
      yield* fixture.eventLog.awaitCount("serves", "first@a", 2)
      yield* awaitStartCounts(fixture, clients[0], { "first@a": 2, "second@b": 3, "third@c": 4 })
    }
  ),

  define(
    3,
    "the loss of a node counts as a failure: processes linked to its own restart",
    function* ([a, b, c], fixture) {
      const clients = yield* fixture.hostAll([a, b, c], LinkSworm)
      yield* registerLinked(fixture, clients, "rest_for_one", ["before@a", "lost@c,b", "after@b"])
      yield* registerLinked(fixture, clients, "one_for_all", ["all1@a", "all2@c,a"])
      yield* c.kill
      yield* awaitFoundOnNode([clients[0], clients[1]], "lost@c,b", "b")
      yield* awaitStartCounts(fixture, clients[0], { "before@a": 1, "lost@c,b": 2, "after@b": 2 })
      yield* awaitStartCounts(fixture, clients[0], { "all1@a": 2, "all2@c,a": 2 })
    },
    { needs: ["kill"] }
  ),

  define(2, "a move is no failure: linked processes continue", function* ([a, b], fixture) {
    const clients = yield* fixture.hostAll([a, b], LinkSworm)
    yield* registerLinked(fixture, clients, "one_for_all", ["stays@a", "moves@b,a"])
    yield* b.stop
    yield* awaitFoundOnNode([clients[0]], "moves@b,a", "a")
    yield* fixture.eventLog.awaitCount("serves", "moves@b,a", 2)
    for (const name of ["stays@a", "moves@b,a"]) {
      yield* equal(yield* clients[0].client(Probe, name).Get(), 5, `the state of "${name}"`)
    }
    yield* equal(fixture.eventLog.count("acquired", "stays@a"), 1, "starts of the one that stays")
    // The processes are still linked after the move.
    yield* crash(clients[0], "stays@a")
    yield* fixture.eventLog.awaitCount("serves", "moves@b,a", 3)
  }, { needs: ["reliable"] }),

  define(2, "restarts because of a link don't count against the restart limit", function* ([a, b], fixture) {
    const clients = yield* fixture.hostAll([a, b], LinkSworm)
    const [onA, onB] = clients
    yield* onA.register("leader@a", Probe, { start: 0 })
    yield* onA.register("follower@b", Probe, { start: 0 }, { restartLimit: { max: 1, within: "1 minute" } })
    yield* onA.link({ strategy: "rest_for_one", names: ["leader@a", "follower@b"] })
    for (let i = 1; i <= 4; i++) {
      yield* crash(onA, "leader@a")
      yield* fixture.eventLog.awaitCount("serves", "leader@a", i + 1)
      yield* fixture.eventLog.awaitCount("serves", "follower@b", i + 1)
    }
    // The restarts that the link has caused don't count against the limit of "follower@b". The process therefore
    // restarts after its own first crash, and fails permanently after its second.
    yield* crash(onB, "follower@b")
    yield* fixture.eventLog.awaitCount("serves", "follower@b", 6)
    yield* crash(onB, "follower@b")
    yield* awaitFoundOnNode(clients, "follower@b", undefined)
    yield* equal(yield* countOf(fixture, onB, "leader@a"), 0, "the leader goes on")
    yield* equal(fixture.eventLog.count("acquired", "leader@a"), 5, "starts of the leader")
  }),

  define(2, "linked processes are given up together, and each can be reset", function* ([a, b], fixture) {
    const clients = yield* fixture.hostAll([a, b], LinkSworm)
    const [onA, onB] = clients
    const noRestartOptions = { restartLimit: { max: 0, within: "1 minute" } } as const
    yield* onA.register("one@a", Probe, { start: 1 }, noRestartOptions)
    yield* onA.register("two@b", Probe, { start: 2 })
    yield* onA.register("other@b", Probe, { start: 3 })
    yield* onA.link({ strategy: "one_for_all", names: ["one@a", "two@b"] })
    yield* crash(onA, "one@a")
    for (const client of clients) {
      yield* eventuallyEqual(namesIn(client.givenUp), ["one@a", "two@b"], "given up")
      yield* eventuallyEqual(namesOf(client), ["other@b"], "those that run")
    }
    yield* fixture.eventLog.awaitCount("released", "two@b", 1)
    yield* onB.reset("two@b")
    yield* awaitFoundOnNode(clients, "two@b", "b")
    for (const client of clients) {
      yield* eventuallyEqual(namesIn(client.givenUp), ["one@a"], "given up still")
    }
    yield* onB.reset("one@a")
    yield* awaitFoundOnNode(clients, "one@a", "a")
    yield* equal(yield* countOf(fixture, onB, "one@a"), 1, "its state")
  }),

  define(
    2,
    "link fails for an unknown name, a repeated one, or one that is linked already; unlink frees them",
    function* ([a, b], fixture) {
      const clients = yield* fixture.hostAll([a, b], LinkSworm)
      const [onA, onB] = clients
      yield* registerLinked(fixture, clients, "one_for_all", ["one@a", "two@b", "three@b"])
      const linkWithUnknownName = onB.link({ strategy: "one_for_all", names: ["one@a", "nobody"] })
      yield* fails(linkWithUnknownName, { _tag: "NotRegistered", name: "nobody" }, "a name that nobody has")
      yield* fails(
        onB.link({ strategy: "one_for_all", names: ["one@a", "one@a"] }),
        { _tag: "InvalidInput" },
        "one name twice"
      )
      yield* fails(onA.unlink("nobody"), { _tag: "NotRegistered" }, "unlink of nobody")
      yield* onA.unlink("two@b")
      yield* crash(onB, "two@b")
      yield* fixture.eventLog.awaitCount("serves", "two@b", 2)
      // A new link replaces the earlier link.
      yield* onA.link({ strategy: "rest_for_one", names: ["three@b", "one@a"] })
      yield* crash(onB, "three@b")
      yield* fixture.eventLog.awaitCount("serves", "one@a", 2)
      yield* crash(onA, "one@a")
      yield* fixture.eventLog.awaitCount("serves", "one@a", 3)
      yield* equal(fixture.eventLog.count("acquired", "three@b"), 2, "starts of the one before")
      yield* equal(fixture.eventLog.count("acquired", "two@b"), 2, "starts of the one that was freed")
      yield* check((yield* holderOf(onA, "two@b")) === "b", "it runs on")
    }
  )
]
