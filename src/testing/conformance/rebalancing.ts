/** Cases about which processes move when nodes join and leave, and which stay. */
import { Effect, Option, Stream } from "effect"
import * as Placement from "../../Placement.ts"
import { check, equal, eventuallyThat, fails } from "./assertions.ts"
import { numbered, type TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import {
  awaitFoundOnNode,
  awaitHostCount,
  group,
  makeProbeSworm,
  Probe,
  type ProbeFixture,
  type ProbesClient
} from "./probeFixture.ts"

const define = group("redistribution")

const PreferLocalSworm = makeProbeSworm("StickyLocal", { placement: Placement.preferLocal() })
const RandomSworm = makeProbeSworm("Chance", { placement: Placement.random })
const NoRebalancingSworm = makeProbeSworm("Passive", { redistribution: "passive" })
const RebalancingSworm = makeProbeSworm("Active")

const register = (client: ProbesClient, name: string) => client.register(name, Probe, { start: 1 })

const MarkerSworm = makeProbeSworm("Marker")

/**
 * Waits until each of `nodes` has rebalanced after `joinedNode` has joined. The function starts a marker process on
 * each node, with a name that prefers `joinedNode`, and waits until all markers have moved there.
 */
const awaitRebalancing = Effect.fnUntraced(
  function* (fixture: ProbeFixture, nodes: ReadonlyArray<TestNode>, joinedNode: TestNode) {
    const clients = yield* Effect.forEach(nodes, (node) => fixture.host(node, MarkerSworm))
    yield* awaitHostCount(clients, nodes.length)
    const names = nodes.map(({ id }) => `marker@${joinedNode.id},${id}`)
    for (const [i, name] of names.entries()) yield* register(clients[i]!, name)
    yield* fixture.host(joinedNode, MarkerSworm)
    for (const name of names) yield* awaitFoundOnNode(clients, name, joinedNode.id)
  }
)

const awaitCordonSeen = (nodes: ReadonlyArray<TestNode>, node: string, cordoned: boolean) =>
  Effect.forEach(nodes, ({ id, membership }) =>
    eventuallyThat(
      membership.members,
      (all) => all.some((member) => member.id === node && member.cordoned === cordoned),
      `"${id}" knows whether "${node}" is cordoned`
    ), { discard: true })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "[D17] [P100] sticky and passive placements leave processes where they are when a node joins",
    function* ([a, b], fixture) {
      const initialPlacements: Array<readonly [ProbesClient, string, string, number]> = []
      const sworms = [PreferLocalSworm, RandomSworm, NoRebalancingSworm]
      for (const sworm of sworms) {
        const clients = yield* fixture.hostAll([a, b], sworm)
        for (const [i, name] of numbered(12, (i) => `p${i}@c,${"ab"[i % 2]}`).entries()) {
          const { epoch, node } = yield* register(clients[i % 2]!, name)
          yield* awaitFoundOnNode(clients, name, node)
          initialPlacements.push([clients[0], name, node, epoch])
        }
      }
      const c = yield* fixture.cluster.start("c")
      for (const sworm of sworms) yield* fixture.host(c, sworm)
      yield* awaitRebalancing(fixture, [a, b], c)
      for (const [client, name, node, epoch] of initialPlacements) {
        const found = Option.getOrUndefined(yield* client.running().whereis(name))
        yield* equal([found?.node, found?.epoch], [node, epoch], `where "${name}" is, at which epoch`)
      }
    }
  ),

  define(
    2,
    "[P100] [D17] active redistribution moves to a joining node the processes that belong there, and no others",
    function* ([a, b], fixture) {
      const clients = yield* fixture.hostAll([a, b], RebalancingSworm)
      const names = [
        ...numbered(8, (i) => `goes${i}@c,${"ab"[i % 2]}`),
        ...numbered(8, (i) => `stays${i}@${"ab"[i % 2]}`)
      ]
      const refsBefore = yield* Effect.forEach(names, (name) => register(clients[0], name))
      const c = yield* fixture.cluster.start("c")
      const onC = yield* fixture.host(c, RebalancingSworm)
      for (const { epoch, name, node } of refsBefore) {
        yield* awaitFoundOnNode([...clients, onC], name, name.startsWith("goes") ? "c" : node)
        const currentEpoch = Option.getOrThrow(yield* onC.running().whereis(name)).epoch
        yield* check(name.startsWith("goes") ? currentEpoch > epoch : currentEpoch === epoch, `the epoch of "${name}"`)
      }
    }
  ),

  define(
    3,
    "[P100] [D17] passive redistribution still takes over the processes of a killed node",
    function* ([a, b, c], fixture) {
      const [onA, onB, onC] = yield* fixture.hostAll([a, b, c], NoRebalancingSworm)
      const names = numbered(12, (i) => `p${i}@${"abc"[i % 3]},a`)
      for (const name of names) {
        const { node } = yield* register(onC, name)
        yield* awaitFoundOnNode([onA, onB], name, node)
      }
      yield* c.kill
      for (const name of names) {
        yield* awaitFoundOnNode([onA, onB], name, name.includes("@c") ? "a" : name.split(/[@,]/)[1])
      }
    },
    { needs: ["kill"] }
  ),

  define(2, "[P84] an adopted name isn't moved to a node that joins", function* ([a, b], fixture) {
    const clients = yield* fixture.hostAll([a, b], RebalancingSworm)
    const ref = yield* clients[0].adopt("by hand@c,b")
    yield* awaitFoundOnNode(clients, "by hand@c,b", "a")
    const { status, why } = yield* clients[1].explain("by hand@c,b")
    yield* equal(status, "adopted", why)
    const c = yield* fixture.cluster.start("c")
    const onC = yield* fixture.host(c, RebalancingSworm)
    yield* awaitRebalancing(fixture, [a, b], c)
    for (const client of [...clients, onC]) {
      yield* eventuallyThat(
        client.running().whereis("by hand@c,b"),
        (found) => Option.isSome(found) && found.value.node === "a" && found.value.epoch === ref.epoch,
        "it is where it was"
      )
    }
  }),

  define(
    3,
    "[D21] a node that only uses a sworm never gets its processes, even when the hosts leave",
    function* ([a, b, c], fixture) {
      const [onA] = yield* fixture.hostAll([a, b], RebalancingSworm)
      const onC = yield* fixture.use(c, RebalancingSworm)
      yield* awaitHostCount([onC], 2)
      const names = numbered(12, (i) => `p${i}@c,${"ab"[i % 2]}`)
      for (const [i, name] of names.entries()) {
        yield* equal((yield* register([onA, onC][i % 2]!, name)).node, "ab"[i % 2], `where "${name}" runs`)
      }
      yield* b.stop
      for (const name of names) yield* awaitFoundOnNode([onC], name, "a")
      yield* a.stop
      for (const name of names) yield* awaitFoundOnNode([onC], name, undefined)
      yield* equal((yield* onC.which("c")).length, 0, "processes of c")
      yield* fails(register(onC, "new"), { _tag: "Unavailable" }, "a registration, with no host left")
    }
  ),

  define(
    3,
    "a cordoned node keeps its processes, gets no new ones, and gets its share once it is uncordoned",
    function* (nodes, fixture) {
      const [a, b, c] = nodes
      const clients = yield* fixture.hostAll([a, b, c], RebalancingSworm)
      const existingRef = yield* register(clients[0], "kept@c,a")
      yield* equal(existingRef.node, "c", "where it runs at first")
      yield* a.handoff.cordon("c")
      yield* awaitCordonSeen(nodes, "c", true)
      const names = numbered(8, (i) => `p${i}@c,${"ab"[i % 2]}`)
      for (const [i, name] of names.entries()) yield* register(clients[i % 3]!, name)
      for (const name of ["kept@c,a", ...names]) {
        yield* awaitFoundOnNode(clients, name, name.startsWith("kept") ? "c" : name.split(",")[1])
      }
      yield* b.handoff.uncordon("c")
      yield* awaitCordonSeen(nodes, "c", false)
      for (const name of ["kept@c,a", ...names]) yield* awaitFoundOnNode(clients, name, "c")
      yield* equal(
        Option.getOrThrow(yield* clients[2].running().whereis("kept@c,a")).epoch,
        existingRef.epoch,
        "the epoch of what was kept"
      )
    }
  ),

  define(
    3,
    "a node that another one drains hands everything to nodes that aren't cordoned",
    function* (nodes, fixture) {
      const [a, b, c] = nodes
      const clients = yield* fixture.hostAll([a, b, c], RebalancingSworm)
      const names = numbered(12, (i) => `p${i}@c,b,a`)
      for (const name of names) yield* register(clients[0], name)
      yield* b.handoff.cordon()
      yield* awaitCordonSeen(nodes, "b", true)
      const progress = Option.getOrThrow(yield* Stream.runLast(a.handoff.drain({ node: "c" })))
      yield* equal(
        [progress.node, progress.moved, progress.left, progress.isFinal],
        ["c", 12, 0, true],
        "node, moved, left, final"
      )
      for (const name of names) yield* awaitFoundOnNode(clients, name, "a")
    }
  )
]
