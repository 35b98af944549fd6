// On gossip, a failure ends only the copy that has failed, while `unregister` and `self.stop` hold everywhere.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Placement } from "@sworm/sworm"
import { allAt, Feed, type FeedCluster, NAMES, startFeeds as startWithDefaults } from "../feeds.ts"

const same = assert.deepStrictEqual

/** Only a process without snapshots is deleted by its restart limit. */
const startFeeds: typeof startWithDefaults = (options, ...others) =>
  startWithDefaults({ snapshot: false, ...options }, ...others)

const split = async ({ cluster }: FeedCluster): Promise<void> => {
  await cluster.part(["a", "b"], ["c"])
  await cluster.until("both sides run all names", () => cluster.running().length === 2 * NAMES.length)
}

const endOn =
  (how: "failingOn" | "finishingOn") => async ({ cluster, conditions }: FeedCluster, ...ids: Array<string>) => {
    conditions[how] = ids
    await cluster.until("all names have ended there", () => !NAMES.some((name) => cluster.isRegistered(ids[0]!, name)))
    conditions[how] = []
  }
const failOn = endOn("failingOn")
const finishOn = endOn("finishingOn")

const meet = ({ cluster }: FeedCluster): Promise<void> => {
  cluster.world.network.heal()
  return cluster.pass(20_000)
}

/** Heals the split, and checks that the copies on the side of this node keep counting. */
const assertContinues = async (feeds: FeedCluster, id: string): Promise<void> => {
  const before = await feeds.add(id)
  await meet(feeds)
  same(await feeds.add("b"), before.map((count) => count + 1))
  assert.lengthOf(feeds.cluster.running(), NAMES.length)
}

const afterFailureOnC = async (...options: Parameters<typeof startFeeds>): Promise<FeedCluster> => {
  const feeds = await startFeeds(...options)
  await split(feeds)
  await failOn(feeds, "c")
  return feeds
}

describe("an instance whose counterpart across a partition has failed permanently", () => {
  it.for(
    [
      ["after a restart limit", {}],
      ["after the crash of a temporary process", { restart: "temporary" }],
      ["with the default snapshots", { restart: "temporary", snapshot: undefined, placement: Placement.keepAll() }]
    ] as const
  )("keeps running with its state after the partition heals (%s)", async ([, options]) => {
    const feeds = await afterFailureOnC(options)
    await assertContinues(feeds, "a")
    same(await feeds.cluster.get("c", ({ givenUp }) => givenUp), [])
  })

  it("also survives such a failure in a second partition, even on the smaller side", async () => {
    const feeds = await afterFailureOnC()
    await assertContinues(feeds, "a")
    await split(feeds)
    await failOn(feeds, "a", "b")
    await assertContinues(feeds, "c")
  })

  it("continues if the failing node was evicted, and rejoins", async () => {
    const feeds = await afterFailureOnC({}, { settings: { forgetAfter: "30 seconds" } })
    await feeds.cluster.pass(60_000)
    await assertContinues(feeds, "a")
  })

  it("continues if the free name was adopted and released on the other side", async () => {
    const feeds = await afterFailureOnC()
    await feeds.each("c", (client, name) => Effect.scoped(client.adopt(name)))
    await assertContinues(feeds, "a")
  })

  it("keeps its state if the name was registered again on the other side", async () => {
    const feeds = await afterFailureOnC()
    await feeds.register("c")
    await assertContinues(feeds, "a")
  })

  it("neither ends nor restarts the processes that are linked to it", async () => {
    const feeds = await startFeeds()
    await feeds.cluster.get("a", (client) => client.link({ strategy: "one_for_all", names: NAMES }))
    await split(feeds)
    await feeds.cluster.pass(10_000)
    await failOn(feeds, "c")
    await assertContinues(feeds, "a")
  })

  it("never appears as deleted to watches, monitors and callers", async () => {
    const { cluster, record } = await afterFailureOnC()
    const watched = record("b", (feeds) => feeds.watch("everything"))
    const monitored = NAMES.map((name) => record("b", (feeds) => feeds.monitor(name)))
    const callers = NAMES.map((name) =>
      cluster.begin("b", (feeds) => Effect.forever(Effect.delay(feeds.client(Feed, name).Add(), 5)))
    )
    await cluster.heal()
    await cluster.pass(2000)
    same([...new Set(watched.map(({ _tag }) => _tag))], ["Present", "Updated"])
    same(monitored.flat().filter(({ _tag }) => _tag === "Down"), [])
    same(callers.flatMap(({ exit }) => exit ?? []), [])
  })

  describe.each(["init", "stop"] as const)("and that is in a move which waits for its %s hook", (step) => {
    it.for([1, 2, 3])("continues with its state (seed %i)", async (seed) => {
      const feeds = await afterFailureOnC({}, { seed, settings: { redialInterval: "200 millis" } })
      const { add, cluster, conditions, heldBy } = feeds
      const before = await add("a")
      conditions.slowStep = step
      const moves = heldBy("a").map((name) => cluster.moving(name, "b", "a"))
      await cluster.pass(100)
      conditions.slowStep = undefined
      await cluster.heal()
      assert.isTrue(moves.some(({ exit }) => exit === undefined), "the failure arrives during a move")
      await meet(feeds)
      same(await add("c"), before.map((count) => count + 1))
    })
  })
})

describe("a process is deleted on both sides of a partition", () => {
  const scenarios: Readonly<Record<string, (feeds: FeedCluster) => Promise<unknown>>> = {
    "it is unregistered on the smaller side": ({ unregister }) => unregister("c"),
    "it finishes on the smaller side": (feeds) => finishOn(feeds, "c"),
    "it finishes on the larger side": (feeds) => finishOn(feeds, "a", "b"),
    "one instance fails, and the other finishes": async (feeds) => {
      await failOn(feeds, "c")
      await finishOn(feeds, "a", "b")
    },
    "both instances fail": async (feeds) => {
      await failOn(feeds, "c")
      await failOn(feeds, "a", "b")
    },
    "one instance fails, and the node of the other dies": async (feeds) => {
      await failOn(feeds, "a", "b")
      feeds.cluster.world.crash("c")
    },
    "it fails, and is then registered and unregistered on that side": async (feeds) => {
      await failOn(feeds, "c")
      await feeds.register("c")
      await feeds.unregister("c")
    },
    "it is unregistered after it has continued": async (feeds) => {
      await failOn(feeds, "c")
      await assertContinues(feeds, "a")
      await feeds.unregister("c")
    },
    "a third side has unregistered it, and returns after it has continued": async (feeds) => {
      const { cluster } = feeds
      await cluster.part(["a"], ["b"])
      await failOn(feeds, "c")
      await feeds.unregister("b")
      cluster.world.network.heal()
      cluster.world.network.partition(["b"], ["a", "c"])
      await cluster.pass(15_000)
      same(cluster.names("c"), NAMES)
    }
  }

  it.for(Object.entries(scenarios))("in this scenario: %s", async ([, play]) => {
    const feeds = await startFeeds()
    await split(feeds)
    await play(feeds)
    await meet(feeds)
    same(feeds.cluster.running(), [])
    await feeds.register("a")
    same(await feeds.add("b"), allAt(1))
  })
})
