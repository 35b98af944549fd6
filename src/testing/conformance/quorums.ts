/**
 * Cases about sworms that require a quorum of nodes, and about `explain`, which reports where a process runs and why.
 */
import { Effect, Option } from "effect"
import * as Placement from "../../Placement.ts"
import { callFails, check, equal, eventually, eventuallyEqual, eventuallySucceeds, fails } from "./assertions.ts"
import { namesIn } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import {
  awaitFoundOnNode,
  countOf,
  group,
  makeProbeSworm,
  namesOf,
  preferredNodesPlacement,
  Probe,
  type ProbesClient
} from "./probeFixture.ts"

const define = group("quorums")

const QuorumOfThreeSworm = makeProbeSworm("Three", { placement: Placement.quorum(3, preferredNodesPlacement) })
const QuorumOfTwoSworm = makeProbeSworm("Two", { placement: Placement.quorum(2, preferredNodesPlacement) })
const NoRebalancingSworm = makeProbeSworm("SettledProbes", { redistribution: "passive" })

const awaitNames = (clients: ReadonlyArray<ProbesClient>, names: ReadonlyArray<string>) =>
  Effect.forEach(clients, (client) => eventuallyEqual(namesOf(client), [...names].sort(), "names"), { discard: true })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "[P87] [P88] [P99] register fails with Unavailable below the quorum, without effect, and succeeds from then on",
    function* ([a, b], fixture) {
      const clients = yield* fixture.hostAll([a, b], QuorumOfThreeSworm)
      for (const client of clients) {
        const error = yield* fails(
          client.register("one@a", Probe, { start: 0 }),
          { _tag: "Unavailable" },
          "without a quorum"
        )
        yield* check(error._tag === "Unavailable" && error.detail.includes("quorum is 3"), error.message)
        yield* equal(Option.isNone(yield* client.running().whereis("one@a")), true, "whereis")
        yield* equal(yield* namesOf(client), [], "names")
        yield* equal((yield* client.explain("one@a")).status, "not registered", "what is told of it")
      }
      const c = yield* fixture.cluster.start("c")
      const onC = yield* fixture.host(c, QuorumOfThreeSworm)
      const register = onC.register("one@a", Probe, { start: 5 })
      yield* eventuallySucceeds(register, "it starts")
      yield* awaitFoundOnNode([...clients, onC], "one@a", "a")
      yield* equal(yield* countOf(fixture, clients[1], "one@a"), 5, "its state")
    }
  ),

  define(
    3,
    "[P89] all processes end when the quorum is lost, and start again with metadata, groups and timers when it returns",
    function* ([a, b, c], fixture) {
      const clients = yield* fixture.hostAll([a, b, c], QuorumOfThreeSworm)
      const [onA, onB] = clients
      const names = ["one@a", "two@b", "three@c", "four@c,a"]
      for (const [i, name] of names.entries()) {
        yield* clients[i % 3]!.register(name, Probe, { start: i }, { metadata: { i } })
        yield* onA.join("all", name)
      }
      yield* onA.client(Probe, "one@a").Every({ id: "tick", millis: 20, what: "tick" })
      yield* awaitNames(clients, names)
      yield* c.stop
      yield* awaitNames([onA, onB], [])
      for (const name of names) yield* fixture.eventLog.awaitCount("released", name, 1)
      for (const client of [onA, onB]) {
        yield* equal((yield* client.which()).length, 0, "processes")
        for (const name of names) {
          const { status, why } = yield* client.explain(name)
          yield* equal(status, "waiting", `what is told of "${name}": ${why}`)
          yield* check(why.includes("quorum is 3"), why)
        }
        yield* callFails(
          client.client(Probe, "one@a", { timeout: "100 millis" }).Get(),
          "Timeout",
          "a call meanwhile waits"
        )
        yield* fails(client.register("one@a", Probe, { start: 0 }), { _tag: "NameTaken" }, "its name meanwhile")
      }
      const tickCount = fixture.eventLog.count("heard", "one@a")
      const restartedNode = yield* fixture.cluster.start("c")
      const restartedClient = yield* fixture.host(restartedNode, QuorumOfThreeSworm)
      const allClients = [onA, onB, restartedClient]
      yield* awaitNames(allClients, names)
      for (const [i, name] of names.entries()) {
        yield* awaitFoundOnNode(allClients, name, name.includes("@c") ? "c" : name.at(-1))
        yield* equal(yield* countOf(fixture, onB, name), i, `the state of "${name}"`)
        yield* equal(Option.getOrThrow(yield* onB.running().entry(name)).metadata, { i }, `the metadata of "${name}"`)
      }
      yield* eventuallyEqual(namesIn(restartedClient.running().members("all")), [...names].sort(), "the group")
      yield* eventually(Effect.sync(() => fixture.eventLog.count("heard", "one@a") > tickCount), "its timer goes on")
    }
  ),

  define(3, "[P89] the quorum is lost with a killed node, and regained with another", function* ([a, b, c], fixture) {
    const [onA, onB] = yield* fixture.hostAll([a, b, c], QuorumOfThreeSworm)
    const names = ["one@a", "two@b", "three@c"]
    for (const name of names) yield* onA.register(name, Probe, { start: 4 })
    yield* awaitNames([onB], names)
    yield* c.kill
    yield* awaitNames([onA, onB], [])
    for (const name of ["one@a", "two@b"]) yield* fixture.eventLog.awaitCount("released", name, 1)
    const d = yield* fixture.cluster.start("d")
    const onD = yield* fixture.host(d, QuorumOfThreeSworm)
    yield* awaitNames([onA, onB, onD], names)
    for (const name of names) yield* equal(yield* countOf(fixture, onD, name), 4, `"${name}"`)
  }, { needs: ["kill"] }),

  define(
    2,
    "the quorum isn't lost when an additional node joins and leaves",
    function* ([a, b], fixture) {
      const clients = yield* fixture.hostAll([a, b], QuorumOfTwoSworm)
      yield* clients[0].register("one@a", Probe, { start: 4 })
      const c = yield* fixture.cluster.start("c")
      yield* fixture.host(c, QuorumOfTwoSworm)
      yield* clients[0].register("two@c,b", Probe, { start: 4 })
      yield* c.stop
      yield* awaitFoundOnNode(clients, "two@c,b", "b")
      yield* equal(fixture.eventLog.count("acquired", "one@a"), 1, "starts of the other")
    },
    // The case needs a reliable network, because lost frames can make a node seem dead for a moment, and the sworm
    // would then lose its quorum.
    { needs: ["reliable"] }
  ),

  define(2, "explain shows where a name is and why, which node decides, and its history", function* ([a, b], fixture) {
    const clients = yield* fixture.hostAll([a, b], NoRebalancingSworm)
    const [onA, onB] = clients
    for (const client of clients) {
      const { candidates, history, holder, home, status } = yield* client.explain("nobody@b")
      yield* equal([status, holder, home, history.length], ["not registered", undefined, undefined, 0], "of nobody")
      yield* equal(candidates.map(({ node }) => node), ["a", "b"], "the candidates")
    }
    const ref = yield* onA.register("told@b", Probe, { start: 0 })
    yield* awaitFoundOnNode(clients, "told@b", "b")
    const explanations = yield* Effect.forEach(clients, (client) => client.explain("told@b"))
    for (const { aliveSince, candidates, history, holder, home, pendingMove, placement, status, why } of explanations) {
      yield* equal([holder, home, status, pendingMove], [ref, "b", "running", undefined] as const, "where it is")
      yield* equal(placement, "conformance/preferred", "its placement")
      yield* check(why.includes(`chooses "b"`), why)
      yield* eventually(
        Effect.succeed(candidates.some(({ load, node }) => node === "b" && load === 1)),
        "the load of b"
      )
      // The check ignores "registered" entries. The history has such an entry before the start only if the registration
      // took more than a second.
      const starts = history.filter(({ what }) => what !== "registered")
      yield* check(starts.length === 1 && starts[0]!.what.includes(`started on "b"`), "its history")
      yield* check(aliveSince! > 0, "since when")
    }
    yield* equal(explanations[0]!.registrar, explanations[1]!.registrar, "the registrar, asked from both")
    yield* check(["a", "b"].includes(explanations[0]!.registrar!), "the registrar")
    const movedRef = yield* b.handoff.move("conformance/SettledProbes", "told@b", "a")
    yield* awaitFoundOnNode(clients, "told@b", "a")
    for (const client of clients) {
      const { aliveSince, history, holder, home, pendingMove, status, why } = yield* client.explain("told@b")
      yield* equal([holder, home, status], [movedRef, "b", "running"] as const, "after a move")
      yield* check(why.includes("passive"), why)
      yield* equal(aliveSince, explanations[0]!.aliveSince, "its state is unbroken")
      yield* check(history.at(-1)!.what.includes(`moved from "b" to "a"`), "its history")
      yield* check(pendingMove === undefined || pendingMove === "b", "where it would go")
    }
    yield* onB.unregister("told@b")
    yield* awaitFoundOnNode(clients, "told@b", undefined)
    for (const client of clients) {
      const { history, status } = yield* client.explain("told@b")
      yield* equal(status, "not registered", "once it has ended")
      yield* check(history.at(-1)!.what.includes("Unregistered"), "the end of its history")
    }
  }, { needs: ["reliable"] })
]
