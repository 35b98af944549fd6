// Nightly only.
// Each condition shows in the log, `status`, `doctor`, the dashboard and the metrics of every node, and then goes away.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Scope } from "effect"
import { Handoff, Placement } from "@sworm/sworm"
import { type ConditionName, CONDITIONS } from "../../../adapters/observe/conditions.ts"
import { ROLLBACK_TTL_MS } from "../../../src/node/eventReporter.ts"
import { billing, MemoryTable } from "../projection/billing.ts"
import { makeLists } from "../../engine/appendOnlyLists.ts"
import { atOnce, inside, namesOf } from "../../engine/load/plant.ts"
import { countersOf } from "../../support/counters.ts"
import { forget } from "../../support/operator.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { add, type Backend, Cart, cart, CartInbox, Carts, program, Refund, WatchedCluster } from "./watchedCluster.ts"

interface Case {
  readonly condition: ConditionName
  readonly by: string
  readonly backend?: Backend
  readonly cause: (cluster: WatchedCluster) => unknown
  /** What the operator does once the code and the stores are repaired. */
  readonly remedy?: (cluster: WatchedCluster) => unknown
}

const withMajority = countersOf({ durable: false, placement: Placement.keepMajority() })
const onHighestId = Placement.make("highest-id", (_, hosts) => hosts.toSorted((a, b) => a.id < b.id ? 1 : -1)[0])
const lists = makeLists({ placement: Placement.keepMajority(onHighestId) })
const bug = () => Effect.die("a bug")
const addToAll = (count: number) => Effect.forEach(namesOf(count), (name) => Effect.exit(add(name)), atOnce)
const restart = (cluster: WatchedCluster) => cluster.get(Effect.flatMap(inside, (node) => node.restart("Carts", "one")))
const setTimer = (cluster: WatchedCluster, tag: "Plan" | "Repeat") =>
  cluster.get(Effect.flatMap(cart("one"), (one) => one[tag]()))
const hostProjection = (cluster: WatchedCluster, table: MemoryTable) =>
  cluster.get(Layer.buildWithScope(billing.writingTo(table), Scope.makeUnsafe()))
const moveAll = Effect.flatMap(
  Handoff.Handoff,
  (handoff) => Effect.forEach(namesOf(12), (name) => Effect.exit(handoff.move("Carts", name, "c")))
)

/** Lets the node "a" host the inbox from now on, and stores messages for the cart "one". */
const storeMessages = (cluster: WatchedCluster, count: number) =>
  cluster.get(Effect.flatMap(
    Layer.buildWithScope(CartInbox.layer, Scope.makeUnsafe()),
    (inbox) =>
      Effect.provide(
        Effect.forEach(namesOf(count), (id) => CartInbox.send("one", "Add", undefined, { id, start: {} })),
        inbox
      )
  ))

const cases: ReadonlyArray<Case> = [
  {
    condition: "StoreFails",
    by: "a store that refuses requests",
    cause: async (cluster) => {
      await cluster.get(add("one"))
      cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
      await cluster.get(Effect.flip(add("one")))
    }
  },
  {
    condition: "WritesLost",
    by: "a failover to a standby that lags",
    cause: async (cluster) => {
      await cluster.get(add("one"))
      await cluster.pass(5000)
      await cluster.get(add("one"))
      cluster.failOver!(1000)
    },
    remedy: (cluster) => cluster.pass(ROLLBACK_TTL_MS)
  },
  {
    condition: "LeaseLost",
    by: "an outage of an idle cluster's database",
    cause: ({ world }) => world.stores.change({ away: "silent" })
  },
  {
    condition: "QuorumLost",
    by: "dead nodes that were not replaced",
    backend: "gossip",
    cause: async (cluster) => {
      for (const id of "cde") cluster.start(id)
      await cluster.pass(5000)
      for (const id of "abcde") await cluster.get(Layer.buildWithScope(withMajority.Live, Scope.makeUnsafe()), id)
      await cluster.pass(1000)
      for (const id of "cde") cluster.world.crash(id)
      await cluster.pass(15_000)
      assert.match(await cluster.read("/doctor"), /can't reach \\"c\\", \\"d\\", \\"e\\".*confirmed as stopped/)
      assert.include(await cluster.read("/metrics"), "\nsworm_dead_voters 3\n")
    },
    remedy: (cluster) => cluster.get(Effect.forEach(["c", "d", "e"], forget))
  },
  {
    condition: "StateUnreachable",
    by: "the loss of a process's node and its replica",
    backend: "gossip",
    cause: async (cluster) => {
      for (const id of "cde") cluster.start(id)
      await cluster.pass(5000)
      const host = (id: string) => cluster.get(Layer.buildWithScope(lists.program(id), Scope.makeUnsafe()), id)
      for (const id of "abce") await host(id)
      const services = await host("d")
      await cluster.pass(2000)
      const append = lists.Lists.use((client) => client.ensure(lists.List, "one", {}).Append({ value: 1 }))
      await cluster.get(Effect.provide(append, services), "d")
      for (const id of "de") cluster.world.crash(id)
      await cluster.pass(15_000)
      assert.match(await cluster.read("/doctor"), /waits for its state on \\"d\\", \\"e\\".*sworm forget/)
    },
    remedy: (cluster) => cluster.get(Effect.forEach(["d", "e"], forget))
  },
  {
    condition: "StoreOverloaded",
    by: "more calls than the store can write",
    cause: async (cluster) => {
      await cluster.get(addToAll(60))
      cluster.world.stores.change({ capacity: { requests: 6 } }, { store: "snapshots" })
      for (let n = 0; n < 200; n++, await cluster.pass(50)) cluster.world.run("a", add(`name-${n % 60}`))
    }
  },
  {
    condition: "StateUnreadable",
    by: "a changed schema",
    cause: async (cluster) => {
      await cluster.get(add("one"))
      for (const id of "ab") cluster.world.crash(id)
      program.rejectsStates = true
      for (const id of "ab") cluster.start(id)
      await cluster.pass(15_000)
      await cluster.get(Effect.flip(add("one")))
    },
    remedy: (cluster) => cluster.get(Carts.use((carts) => carts.reset("one")))
  },
  {
    condition: "ProcessesPause",
    by: "a process that crashes again and again",
    cause: async (cluster) => {
      await cluster.get(add("one"))
      cluster.onInit = cluster.onAdd = bug
      await cluster.get(Effect.flip(add("one")))
    },
    remedy: restart
  },
  {
    condition: "Quarantine",
    by: "a timer that kills its node",
    cause: (cluster) => {
      const { world } = cluster
      cluster.onAdd = (id) => {
        world.crash(id)
        world.timeline.at(world.timeline.nowMs + 10_000, () => cluster.start(id))
        return Effect.never
      }
      return setTimer(cluster, "Plan")
    },
    remedy: restart
  },
  {
    condition: "StartsFail",
    by: "a bad deploy",
    cause: async (cluster) => {
      await cluster.get(addToAll(12))
      cluster.onInit = (id) => id === "c" ? bug() : Effect.void
      cluster.start("c")
      await cluster.pass(5000)
      await cluster.get(moveAll)
    },
    remedy: (cluster) => cluster.get(moveAll)
  },
  ...(["Plan", "Repeat"] as const).map((tag): Case => ({
    condition: "TimersFail",
    by: `a ${tag === "Plan" ? "single" : "repeated"} timer whose handler dies`,
    cause: (cluster) => {
      cluster.onAdd = bug
      return setTimer(cluster, tag)
    }
  })),
  {
    condition: "SendsWait",
    by: "a slow receiver",
    cause: async (cluster) => {
      await cluster.get(add("one"))
      cluster.onAdd = () => Effect.sleep(60_000)
      await cluster.get(Effect.flatMap(cart("sender"), (sender) => sender.Tell({ to: "one" })))
    }
  },
  {
    condition: "InboxLags",
    by: "a handler that dies",
    cause: (cluster) => {
      cluster.onAdd = bug
      return storeMessages(cluster, 1)
    }
  },
  {
    condition: "InboxLags",
    by: "a backlog",
    cause: (cluster) => {
      cluster.onAdd = () => Effect.sleep(4000)
      return storeMessages(cluster, 110)
    }
  },
  {
    condition: "DeadLetters",
    by: "a declared error",
    cause: (cluster) => {
      cluster.onAdd = () => Effect.fail("sold out")
      return storeMessages(cluster, 1)
    },
    remedy: (cluster) => cluster.get(Effect.provide(CartInbox.retry("one", "name-0"), CartInbox.layerClient))
  },
  {
    condition: "ExecutionsStuck",
    by: "a failed execution",
    cause: (cluster) => {
      cluster.onRefund = Effect.fail("declined")
      return cluster.get(Refund.execute({ key: "one" }, { discard: true }))
    },
    remedy: (cluster) => cluster.get(Effect.flatMap(Refund.executionId({ key: "one" }), (id) => Refund.resume(id)))
  },
  {
    condition: "ProjectionLags",
    by: "a table that rejects writes",
    cause: async (cluster) => {
      cluster.onRefund = Effect.fail("declined")
      const services = await hostProjection(
        cluster,
        Object.assign(new MemoryTable(), { before: () => cluster.onRefund })
      )
      await cluster.get(Effect.provide(billing.add("ada"), services))
    }
  },
  {
    condition: "UnknownRows",
    by: "a table with other data",
    cause: (cluster) => hostProjection(cluster, new MemoryTable(["foreign"])),
    remedy: (cluster) =>
      cluster.get(Effect.provide(billing.rebuild({ deleteUnknown: true }), billing.Billing.layerClient))
  },
  {
    condition: "CallsFail",
    by: "calls that time out",
    cause: (cluster) => {
      cluster.onAdd = () => Effect.sleep(23_000)
      return cluster.get(addToAll(5))
    }
  }
]

/** The metrics learn of other nodes within this time. */
const SPREAD_MS = 18_000

const inAllPlaces = async (cluster: WatchedCluster, check: (found: ReadonlyArray<string>, place: string) => void) => {
  await cluster.pass(SPREAD_MS)
  for (const id of "ab") {
    for (const [place, found] of Object.entries(await cluster.places(id))) check(found, `${place} of "${id}"`)
  }
}

describe("a condition", { timeout: TIMEOUT_MS }, () => {
  it("of each kind has a test case in this file", () => {
    assert.sameMembers([...new Set(cases.map(({ condition }) => condition))], [...CONDITIONS])
  })

  it.each(cases)(
    "is reported everywhere, and then cleared: $condition, caused by $by",
    async ({ backend, cause, condition, remedy }) => {
      program.rejectsStates = false
      const cluster = await WatchedCluster.open(backend, undefined, condition === "WritesLost")
      await cause(cluster)
      await cluster.untilLogged((logged) => logged.includes(condition))
      await inAllPlaces(cluster, (found, place) => assert.include(found, condition, place))
      cluster.onInit = cluster.onAdd = () => Effect.void
      cluster.onRefund = Effect.void
      cluster.world.stores.heal()
      await remedy?.(cluster)
      await cluster.untilLogged(({ length }) => length === 0)
      await inAllPlaces(cluster, (found, place) => assert.deepStrictEqual(found, [], place))
    }
  )

  it("is not caused by declared errors, or by names that aren't registered", async () => {
    const cluster = await WatchedCluster.open()
    cluster.onAdd = () => Effect.fail("sold out")
    await cluster.get(addToAll(10))
    await cluster.get(Carts.use((carts) => Effect.replicateEffect(Effect.flip(carts.client(Cart, "nobody").Add()), 10)))
    await inAllPlaces(cluster, (found, place) => assert.deepStrictEqual(found, [], place))
  })
})
