/** Cases about passive processes, which release their resources while nobody needs them. */
import { Deferred, Effect, Fiber } from "effect"
import { check, equal, eventuallyEqual, eventuallyThat, forkNow } from "./assertions.ts"
import { numbered } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import {
  awaitFoundOnNode,
  countOf,
  crash,
  group,
  makeProbeSworm,
  Probe,
  probe,
  type ProbesClient,
  withRetries
} from "./probeFixture.ts"

const define = group("residency")

const IdleSworm = makeProbeSworm("Idle", { idleTimeout: "60 millis" })
const NoSnapshotsSworm = makeProbeSworm("IdleVolatile", { idleTimeout: "60 millis", snapshot: false })
const NoIdleTimeoutSworm = makeProbeSworm("Lasting")
const ThreeResidentsSworm = makeProbeSworm("Few", { maxResident: 3 })

const statusOnNode = (client: ProbesClient, node: string, name: string) =>
  Effect.map(client.which(node), (all) => all.find(({ ref }) => ref.name === name)?.status)

const awaitPassive = (client: ProbesClient, node: string, name: string) =>
  eventuallyThat(statusOnNode(client, node, name), (status) => status === "passive", `"${name}" is passive`)

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "an idle process releases its resources and keeps name and state; a call wakes it, which init can see",
    function* ([a, b], fixture) {
      const clients = yield* fixture.hostAll([a, b], IdleSworm)
      for (const [i, name] of ["idle@a", "idle@b"].entries()) {
        const homeClient = clients[i]!
        const ref = yield* clients[0].register(name, Probe, { start: 1 })
        yield* homeClient.join("sleepers", name)
        yield* homeClient.client(Probe, name).Add({ by: 10 })
        for (let round = 1; round <= 3; round++) {
          yield* awaitPassive(homeClient, ref.node, name)
          yield* fixture.eventLog.awaitCount("released", name, round)
          for (const client of clients) yield* awaitFoundOnNode([client], name, ref.node)
          // The rounds alternate between waking the process from its own node and from another node.
          const wakingClient = clients[(i + round) % 2]!
          yield* equal(yield* countOf(fixture, wakingClient, name), 11, "its state")
          yield* check(fixture.eventLog.count("acquired", name) > round, "it was started again")
        }
        // The checks don't depend on the number of starts, because the process may have become passive, and started
        // again, before the first call.
        const [firstDetail, ...laterDetails] = fixture.eventLog.details("acquired", name)
        yield* equal(firstDetail, "", "what init was told at first")
        yield* check(
          laterDetails.every((detail) => detail.startsWith("handoff")) && laterDetails.includes("handoff 11"),
          "and later"
        )
        yield* check(fixture.eventLog.details("stopping", name).every((reason) => reason === "Idle"), "why it stopped")
        yield* equal((yield* homeClient.running().whereis(name))._tag, "Some", "its name")
        yield* equal(yield* homeClient.client(Probe, name).Epoch(), ref.epoch, "its epoch")
      }
      yield* eventuallyEqual(
        Effect.map(clients[1].running().members("sleepers"), (refs) => refs.length),
        2,
        "the group"
      )
    }
  ),

  define(1, "[P108] the idle timeout of a registration overrides the sworm's", function* ([a], fixture) {
    const [noTimeoutClient] = yield* fixture.hostAll([a], NoIdleTimeoutSworm)
    const [idleClient] = yield* fixture.hostAll([a], IdleSworm)
    yield* noTimeoutClient.register("brief", Probe, { start: 0 }, { idleTimeout: "50 millis" })
    yield* idleClient.register("long", Probe, { start: 0 }, { idleTimeout: "1 hour" })
    yield* idleClient.register("short", Probe, { start: 0 })
    yield* awaitPassive(noTimeoutClient, "a", "brief")
    yield* awaitPassive(idleClient, "a", "short")
    yield* equal(yield* statusOnNode(idleClient, "a", "long"), "running", "the one with an hour")
  }),

  define(1, "a busy process is not idle, however long its work takes", function* ([a], fixture) {
    const gate = yield* Deferred.make<void>()
    const [client] = yield* fixture.hostAll([a], IdleSworm, { gate })
    yield* client.register("working", Probe, { start: 2 })
    yield* client.register("idle", Probe, { start: 2 })
    const blockedCall = yield* forkNow(client.client(Probe, "working", { timeout: "30 seconds" }).Wait())
    // The case waits until the process "idle" has become passive twice. By then, the process "working" has certainly
    // been busy for longer than the idle timeout.
    yield* awaitPassive(client, "a", "idle")
    yield* client.client(Probe, "idle").Add({ by: 1 })
    yield* awaitPassive(client, "a", "idle")
    yield* equal(yield* statusOnNode(client, "a", "working"), "running", "the one at work")
    yield* Deferred.succeed(gate, undefined)
    yield* Fiber.join(blockedCall)
    yield* awaitPassive(client, "a", "working")
  }),

  define(
    1,
    "the resources of a passive process are released before init acquires them again",
    function* ([a], fixture) {
      const gate = yield* Deferred.make<void>()
      const release = () => Deferred.await(gate)
      const [client] = yield* fixture.hostAll([a], IdleSworm, { release })
      yield* client.register("slow", Probe, { start: 4 }, { shutdownTimeout: "infinite" })
      yield* fixture.eventLog.awaitCount("stopped", "slow", 1)
      const call = yield* forkNow(client.client(Probe, "slow", { timeout: "30 seconds" }).Get())
      yield* equal(fixture.eventLog.count("acquired", "slow"), 1, "starts before the release")
      yield* Deferred.succeed(gate, undefined)
      yield* equal(yield* Fiber.join(call), 4, "its state")
      const [, ...laterEvents] = fixture.eventLog.of("slow").filter((line) => !line.startsWith("stop"))
      yield* equal(laterEvents.slice(0, 3), ["serves@a", "released@a", "acquired@a"], "the order")
    }
  ),

  define(3, "a passive process moves with its state, and stays passive", function* ([a, b, c], fixture) {
    const [onA, onB, onC] = yield* fixture.hostAll([a, b, c], IdleSworm)
    yield* onA.register("moved@c,b", Probe, { start: 1 })
    yield* onC.client(Probe, "moved@c,b").Add({ by: 20 })
    yield* awaitPassive(onC, "c", "moved@c,b")
    yield* c.stop
    yield* awaitFoundOnNode([onA, onB], "moved@c,b", "b")
    yield* equal(yield* countOf(fixture, onA, "moved@c,b"), 21, "its state")
    yield* equal(yield* withRetries(fixture, probe(fixture, onA, "moved@c,b").Where()), "b", "where it is")
    yield* awaitPassive(onB, "b", "moved@c,b")
  }, { needs: ["reliable"] }),

  define(
    3,
    "a passive process whose node is killed runs again elsewhere, with its state",
    function* ([a, b, c], fixture) {
      const [onA, onB, onC] = yield* fixture.hostAll([a, b, c], IdleSworm)
      yield* onA.register("lost@c,b", Probe, { start: 1 })
      yield* onC.client(Probe, "lost@c,b").Add({ by: 20 })
      yield* awaitPassive(onC, "c", "lost@c,b")
      yield* awaitFoundOnNode([onA, onB], "lost@c,b", "c")
      yield* c.kill
      yield* awaitFoundOnNode([onA, onB], "lost@c,b", "b")
      yield* equal(yield* countOf(fixture, onA, "lost@c,b"), 21, "its state")
    },
    { needs: ["kill"] }
  ),

  define(1, "a process whose init fails when it wakes restarts with its state", function* ([a], fixture) {
    let remainingFailures = 0
    const init = () => Effect.suspend(() => remainingFailures-- > 0 ? Effect.die("not now") : Effect.void)
    const [client] = yield* fixture.hostAll([a], NoSnapshotsSworm, { init })
    yield* client.register("waking", Probe, { start: 3 })
    yield* client.client(Probe, "waking").Add({ by: 1 })
    yield* awaitPassive(client, "a", "waking")
    const startsBefore = fixture.eventLog.count("acquired", "waking")
    remainingFailures = 2
    yield* equal(yield* client.client(Probe, "waking").Get(), 4, "its state")
    yield* equal(fixture.eventLog.count("acquired", "waking"), startsBefore + 3, "starts")
    // A failed `init` has kept the state, but a crash in a handler makes the process start again from its args.
    yield* crash(client, "waking")
    yield* eventuallyThat(client.client(Probe, "waking").Get(), (n) => n === 3, "it is back")
  }),

  define(
    2,
    "the least recently used processes beyond maxResident become passive, and wake when they are called",
    function* ([a, b], fixture) {
      const [onA, onB] = yield* fixture.hostAll([a, b], ThreeResidentsSworm)
      const names = numbered(6, (i) => `p${i}@b`)
      for (const name of names) {
        yield* onA.register(name, Probe, { start: 0 })
        yield* onB.client(Probe, name).Add({ by: 7 })
      }
      const listPassiveNames = Effect.map(
        onB.which("b"),
        (all) => all.filter(({ status }) => status === "passive").map(({ ref }) => ref.name)
      )
      yield* eventuallyEqual(listPassiveNames, names.slice(0, 3), "those used first are passive")
      yield* equal(yield* onB.client(Probe, "p0@b").Get(), 7, "the state of one that is woken")
      yield* eventuallyEqual(listPassiveNames, ["p1@b", "p2@b", "p3@b"], "another makes room for it")
      for (const name of names) {
        yield* awaitFoundOnNode([onA, onB], name, "b")
      }
      yield* equal((yield* onA.running().registered).length, 6, "names")
    }
  )
]
