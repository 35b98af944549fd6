/** Cases about placements. */
import { Effect, Option } from "effect"
import * as Placement from "../../Placement.ts"
import { check, equal, eventuallyEqual, eventuallySucceeds, eventuallyThat, fails } from "./assertions.ts"
import { numbered } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import {
  awaitFoundOnNode,
  countOf,
  group,
  holderOf,
  makeProbeSworm,
  namesOf,
  preferredNodesPlacement,
  Probe,
  probe,
  type ProbesClient,
  withRetries
} from "./probeFixture.ts"

const define = group("placements")

const register = (client: ProbesClient, name: string) => client.register(name, Probe, { start: 1 })

/**
 * Registers the names through each of three clients in turn, and returns the id of the node on which each process runs.
 */
const registerAndGetNodes = (clients: ReadonlyArray<ProbesClient>, names: ReadonlyArray<string>, concurrency: number) =>
  Effect.forEach(names, (name, i) => Effect.map(register(clients[i % 3]!, name), ({ node }) => node), { concurrency })

/**
 * Registers the names one by one, and waits after each registration until all nodes know of it. Returns the id of the
 * node on which each process runs.
 */
const registerInTurn = (clients: ReadonlyArray<ProbesClient>, names: ReadonlyArray<string>) =>
  Effect.forEach(names, (name, i) =>
    Effect.gen(function* () {
      const { node } = yield* register(clients[i % clients.length]!, name)
      yield* awaitFoundOnNode(clients, name, node)
      return node
    }))

const countByNode = (nodes: ReadonlyArray<string>): Record<string, number> => {
  const counts: Record<string, number> = {}
  for (const node of nodes) counts[node] = (counts[node] ?? 0) + 1
  return counts
}

const processCountsOf = (client: ProbesClient) =>
  Effect.map(
    client.countChildren,
    (counts) => Object.fromEntries([...counts].filter(([, n]) => n > 0).sort()) as Record<string, number>
  )

const AllowListSworm = makeProbeSworm("Allowed", { placement: Placement.allow(["b", /^c$/]) })
const DenyListSworm = makeProbeSworm("Denied", { placement: Placement.deny(["a*"]) })
const PinnedSworm = makeProbeSworm("Pinned", {
  placement: Placement.pin((name) => name.startsWith("pinned-") ? name.slice("pinned-".length) : undefined)
})
const SpreadSworm = makeProbeSworm("Spread", {
  placement: Placement.spread({ of: (name) => ({ key: name.split("/")[0]!, index: Number(name.split("/")[1]) }) })
})
const PreferLocalSworm = makeProbeSworm("Local", { placement: Placement.preferLocal() })
const LeastLoadedSworm = makeProbeSworm("Least", { placement: Placement.leastLoaded })
const BoundedLoadsSworm = makeProbeSworm("Bounded", { placement: Placement.boundedLoads({ epsilon: 0.25 }) })
const RendezvousSworm = makeProbeSworm("Even", { placement: Placement.rendezvous })
const RingSworm = makeProbeSworm("Ring", { placement: Placement.ring() })
const WeightedSworm = makeProbeSworm("Weighted", {
  placement: Placement.weighted(({ id }) => id === "a" ? 0 : 1, "not a")
})
const RebalancingSworm = makeProbeSworm("Active")

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[P91] processes are spread over the nodes in the same way, whichever node registers them",
    function* ([a, b, c], fixture) {
      for (const sworm of [RendezvousSworm, RingSworm]) {
        const clients = yield* fixture.hostAll([a, b, c], sworm)
        const names = numbered(60)
        const homes = yield* registerAndGetNodes(clients, names, 10)
        const counts = countByNode(homes)
        yield* equal(Object.keys(counts).sort(), ["a", "b", "c"], "each node has some")
        for (const name of names) yield* clients[0].unregister(name)
        for (const client of clients) yield* eventuallyEqual(namesOf(client), [], "names")
        for (const [i, name] of names.slice(0, 20).entries()) {
          yield* equal((yield* register(clients[(i + 1) % 3]!, name)).node, homes[i], `the home of "${name}"`)
        }
      }
    }
  ),

  define(3, "[D18] [P85] allow, deny and weight 0 keep processes off nodes", function* ([a, b, c], fixture) {
    for (const sworm of [AllowListSworm, DenyListSworm, WeightedSworm]) {
      const clients = yield* fixture.hostAll([a, b, c], sworm)
      const homes = yield* registerAndGetNodes(clients, numbered(40), 10)
      yield* equal(Object.keys(countByNode(homes)).sort(), ["b", "c"], "the nodes that have some")
    }
  }),

  define(
    3,
    "a process whose last allowed node leaves waits for another, and starts there",
    function* ([a, b, c], fixture) {
      const clients = yield* fixture.hostAll([a, b, c], PinnedSworm)
      const [onA, onB] = clients
      yield* onA.register("pinned-c", Probe, { start: 6 }, { metadata: "kept" })
      yield* register(onA, "free")
      yield* awaitFoundOnNode(clients, "pinned-c", "c")
      yield* fails(register(onB, "pinned-d"), { _tag: "Unavailable" }, "one that is pinned to nobody")
      yield* c.stop
      for (const client of [onA, onB]) {
        yield* awaitFoundOnNode([client], "pinned-c", undefined)
        const { home, status, why } = yield* client.explain("pinned-c")
        yield* equal([status, home], ["waiting", undefined], `what is told of it: ${why}`)
        yield* check(why.includes("accepts none"), why)
      }
      const restartedNode = yield* fixture.cluster.start("c")
      const onC = yield* fixture.host(restartedNode, PinnedSworm)
      yield* awaitFoundOnNode([onA, onB, onC], "pinned-c", "c")
      yield* equal(yield* countOf(fixture, onA, "pinned-c"), 6, "its state")
      yield* equal(Option.getOrUndefined(yield* onA.running().entry("pinned-c"))?.metadata, "kept", "its metadata")
    }
  ),

  define(
    3,
    "[D18] spread keeps names of one key on different nodes, and starts again if there are more names",
    function* ([a, b, c], fixture) {
      const clients = yield* fixture.hostAll([a, b, c], SpreadSworm)
      for (const key of ["doc", "other", "third"]) {
        const homes = yield* registerAndGetNodes(clients, numbered(6, (i) => `${key}/${i}`), 1)
        yield* equal(countByNode(homes.slice(0, 3)), { a: 1, b: 1, c: 1 }, `the first three of "${key}"`)
        yield* equal(countByNode(homes), { a: 2, b: 2, c: 2 }, `all of "${key}"`)
      }
    }
  ),

  define(
    3,
    "preferLocal starts a process on the registering node, or elsewhere if that doesn't host it",
    function* ([a, b, c], fixture) {
      const clients = yield* fixture.hostAll([a, b], PreferLocalSworm)
      for (const [client, id] of [[clients[0], "a"], [clients[1], "b"]] as const) {
        for (const name of numbered(8, (i) => `${id}${i}`)) {
          yield* equal((yield* register(client, name)).node, id, `where "${name}" runs`)
        }
      }
      const onC = yield* fixture.use(c, PreferLocalSworm)
      yield* eventuallySucceeds(register(onC, "from c"), "a node that doesn't host it registers")
      const holder = yield* holderOf(onC, "from c")
      yield* check(holder === "a" || holder === "b", `it runs on ${holder}`)
    }
  ),

  define(3, "[D18] leastLoaded is even, and moves the surplus to a node that joins", function* ([a, b, c], fixture) {
    const [onA, onB] = yield* fixture.hostAll([a, b], LeastLoadedSworm)
    yield* registerInTurn([onA, onB], numbered(30))
    yield* eventuallyEqual(processCountsOf(onA), { a: 15, b: 15 }, "how many each has")
    for (const name of numbered(30)) yield* countOf(fixture, onA, name)
    const onC = yield* fixture.host(c, LeastLoadedSworm)
    // `leastLoaded` lets a node exceed the average load by 10%. With 30 processes on three nodes, nodes a and b may
    // therefore keep 11 each, which leaves at least 8 for node c.
    for (const client of [onA, onB, onC]) {
      yield* eventuallyThat(
        processCountsOf(client),
        (n) => n["a"]! <= 11 && n["b"]! <= 11 && (n["c"] ?? 0) >= 8,
        "c has its share"
      )
      yield* eventuallyEqual(Effect.map(client.running().registered, (refs) => refs.length), 30, "names")
    }
  }, { needs: ["reliable"] }),

  define(3, "[D18] boundedLoads gives no node more than a quarter above its share", function* ([a, b, c], fixture) {
    const clients = yield* fixture.hostAll([a, b, c], BoundedLoadsSworm)
    const counts: Record<string, number> = {}
    for (const [i, name] of numbered(36).entries()) {
      const [node] = yield* registerInTurn(clients, [name])
      counts[node!] = (counts[node!] ?? 0) + 1
      const highestCount = Math.max(...Object.values(counts))
      yield* check(highestCount <= Math.ceil(1.25 * (i + 1) / 3), `${highestCount} of ${i + 1} on one node`)
    }
    for (const client of clients) yield* eventuallyEqual(processCountsOf(client), counts, "how many each has")
  }),

  define(3, "[P109] a call reaches its process on any node, from any node", function* ([a, b, c], fixture) {
    const clients = yield* fixture.hostAll([a, b, c], RebalancingSworm)
    for (const name of ["p@a", "p@b", "p@c"]) {
      yield* register(clients[0], name)
      for (const client of clients) {
        yield* equal(
          yield* withRetries(fixture, probe(fixture, client, name).Where()),
          name.slice(2),
          `where "${name}" answers`
        )
      }
    }
  }),

  define(3, "plan shows what a change would move, and moves nothing", function* ([a, b, c], fixture) {
    const clients = yield* fixture.hostAll([a, b, c], RebalancingSworm)
    const [onA] = clients
    const names = ["one@a", "two@b,a", "three@c,b"]
    const refsBefore = yield* Effect.forEach(names, (name) => register(onA, name))
    for (const { name, node } of refsBefore) yield* awaitFoundOnNode(clients, name, node)
    const plan = (change: Parameters<typeof onA.plan>[0]) => Effect.map(onA.plan(change), Option.getOrThrow)
    yield* equal((yield* plan({})).moves, [], "without a change")
    const planWithoutNodes = yield* plan({ without: ["b", "c"] })
    yield* equal(
      [...planWithoutNodes.moves].sort((one, other) => one.name < other.name ? -1 : 1),
      [{ name: "two@b,a", from: "b", to: "a" }, { name: "three@c,b", from: "c", to: "a" }].sort((one, other) =>
        one.name < other.name ? -1 : 1
      ),
      "with two nodes less"
    )
    yield* equal([...planWithoutNodes.loads], [["a", 3]], "loads")
    const planWithOtherPlacement = yield* plan({ placement: Placement.allow(["d"]) })
    yield* equal(
      [...planWithOtherPlacement.homeless].sort(),
      [...names].sort(),
      "under a placement that accepts no node"
    )
    const planWithNewNode = yield* plan({
      placement: Placement.labels({ disk: "fast" }),
      with: [{ id: "d", labels: { disk: "fast" } }]
    })
    yield* equal(planWithNewNode.moves.map(({ to }) => to), ["d", "d", "d"], "with a node that alone fits")
    yield* equal(planWithNewNode.loads.get("d"), 3, "its load")
    const planWithQuorum = yield* plan({ placement: Placement.quorum(4, preferredNodesPlacement) })
    yield* equal(planWithQuorum.homeless.length, 3, "without a quorum")
    for (const { epoch, name, node } of refsBefore) {
      const found = Option.getOrThrow(yield* onA.running().whereis(name))
      yield* equal([found.node, found.epoch], [node, epoch], `"${name}" afterwards`)
    }
    const d = yield* fixture.cluster.start("d")
    const onD = yield* fixture.use(d, RebalancingSworm)
    yield* equal(Option.isNone(yield* onD.plan({})), true, "on a node that doesn't host the sworm")
  })
]
