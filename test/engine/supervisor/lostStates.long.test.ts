// A state that a living node has survives an outage. Whenever a running process does lose its state, an event and the log say so.
import { assert, describe, it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { allAt, type FeedCluster, NAMES, startFeeds } from "../feeds.ts"

const strict = () => ({})

/** Begins to record what a node reports about states. */
const reportsOn = ({ cluster, record }: FeedCluster, id: string) => {
  const events = record(id, (feeds) => feeds.events)
  const { warnings } = cluster.world.nodes.get(id)!.machine
  return {
    names: (tag: "StateLost" | "StateDropped") => events.flatMap((event) => event._tag === tag ? [event.ref.name] : []),
    log: () => warnings.join("\n")
  }
}

describe("an event and the log report the lost state of a process", () => {
  it("whose other instance has stopped itself behind a partition", async () => {
    const feeds = await startFeeds({ placement: Placement.keepAll() })
    const { cluster, conditions } = feeds
    await cluster.part(["a", "b"], ["c"])
    conditions.finishingOn = ["c"]
    await cluster.pass(15_000)
    const [held, reports] = [feeds.heldBy("a"), reportsOn(feeds, "a")]
    await cluster.heal()
    await cluster.pass(2000)
    assert.sameMembers(reports.names("StateDropped"), held)
    assert.include(reports.log(), "has dropped a state: its name has ended on another node")
  })

  it("whose node loses its quorum while the other side takes over", async () => {
    const feeds = await startFeeds({ placement: Placement.quorum(2), durable: undefined, snapshot: false })
    const [held, reports] = [feeds.heldBy("c"), reportsOn(feeds, "c")]
    await feeds.cluster.part(["a", "b"], ["c"])
    await feeds.cluster.untilLasting(
      "the others run all",
      () => feeds.cluster.running("a", "b").length === NAMES.length
    )
    await feeds.cluster.heal()
    await feeds.cluster.until("the losses are reported", () => reports.names("StateLost").length > 0)
    assert.sameMembers(reports.names("StateLost"), held)
    assert.include(reports.log(), "has lost its state: its sworm has lost its quorum")
  })

  it("whose node leaves during an outage of a strict backend, and reaches no other node", async () => {
    const feeds = await startFeeds({ durable: undefined, snapshot: false }, { strict })
    const [held, reports] = [feeds.heldBy("c"), reportsOn(feeds, "c")]
    feeds.cluster.world.stores.change({ away: "refusing" }, { store: "strict" })
    feeds.cluster.world.network.partition(["a", "b"], ["c"])
    await feeds.cluster.pass(8000)
    await feeds.cluster.leave("c")
    assert.include(reports.log(), "has lost its state")
    assert.sameMembers(reports.names("StateLost"), held)
  })

  it("but not after an ordinary leave or unregister", async () => {
    const feeds = await startFeeds()
    const all = [..."abc"].map((id) => reportsOn(feeds, id))
    await feeds.cluster.leave("c")
    await feeds.unregister("a")
    await feeds.cluster.pass(2000)
    for (const { log, names } of all) {
      assert.isEmpty([...names("StateLost"), ...names("StateDropped")])
      assert.notInclude(log(), "state")
    }
  })
})

describe.each([1, 2, 3])(
  "a state with replicas and no store survives an outage of a strict backend (seed %i)",
  (seed) => {
    it.for(
      [
        ["in which no node is lost", undefined],
        ["at whose beginning its holder dies", 0],
        ["in which its holder dies without a lease", 7000]
      ] as const
    )("in this case: an outage %s", async ([, crashAtMs]) => {
      const { add, cluster, heldBy } = await startFeeds({ snapshot: "eachCall" }, { seed, strict })
      assert.isNotEmpty(heldBy("c"))
      cluster.world.stores.change({ away: "refusing" }, { store: "strict" })
      await cluster.pass(crashAtMs ?? 0)
      if (crashAtMs !== undefined) cluster.world.crash("c")
      await cluster.pass(8000)
      cluster.world.stores.heal()
      await cluster.untilLasting("all run again", () => cluster.running().length === NAMES.length)
      assert.deepStrictEqual(await add("a"), allAt(2))
    })
  }
)
