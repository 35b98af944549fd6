// A failure or an expired lease on one side of a partition ends only that side's instance, whereas a deletion ends both.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Journal, JournalCluster, type JournalOptions, NAME } from "./journals.ts"

const fragile = { restartLimit: { max: 0, within: "1 minute" } } as const

const crashOn = async (cluster: JournalCluster, node: string, name = NAME): Promise<void> => {
  await cluster.crashProcess(node, name)
  await cluster.until("the name is free on that side", () => !cluster.isRegistered(node, name))
}

describe("an instance whose counterpart has failed", () => {
  it.each<[string, JournalOptions]>([
    ["permanently", fragile],
    ["as a temporary process", { restart: "temporary" }],
    ["as a temporary process with periodic snapshots", { restart: "temporary", snapshot: { every: "1 hour" } }]
  ])("%s keeps its state, and can still be deleted", async (_, options) => {
    const cluster = await new JournalCluster(options).open("a", "b")
    await cluster.write("a", "kept")
    await cluster.split(["a"], ["b"])
    const epoch = cluster.epoch("b", NAME)!
    await crashOn(cluster, "b")
    await cluster.reunite()
    expect([await cluster.read("b"), await cluster.get("b", ({ givenUp }) => givenUp)]).toEqual([["kept"], []])
    expect(cluster.epoch("b", NAME)).toBeGreaterThan(epoch)
    await cluster.get("b", (journals) => journals.unregister(NAME))
    await cluster.reunite(0)
  })

  it("is deleted when a third side returns that has unregistered the process", async () => {
    const cluster = await new JournalCluster(fragile).open("a", "b", "c")
    await cluster.split(["a"], ["b", "c"])
    await cluster.part(["b"], ["c"])
    await cluster.until("three instances run", () => cluster.running().length === 3)
    await crashOn(cluster, "b")
    await cluster.get("c", (journals) => journals.unregister(NAME))
    cluster.world.network.heal("a", "b")
    await cluster.until("the instance on a continues", () => cluster.whereis("b", NAME) === "a")
    await cluster.reunite(0)
    expect([cluster.names("a"), cluster.losses]).toEqual([[], ["StateDropped on a"]])
  })

  it("keeps the processes that are linked to it running with their states", async () => {
    const cluster = await new JournalCluster(fragile).open("a", "b")
    const names = [NAME, "linked@a"]
    await cluster.register("a", names[1])
    await cluster.get("a", (journals) => journals.link({ strategy: "one_for_all", names }))
    for (const name of names) await cluster.write("a", "kept", name)
    await cluster.split(["a"], ["b"])
    await crashOn(cluster, "b")
    await cluster.until("both have failed on b", () => cluster.eventsOf("GivenUp").length === 2)
    await cluster.reunite(2)
    for (const name of names) expect(await cluster.read("b", name)).toEqual(["kept"])
    expect(cluster.eventsOf("GivenUp").map(({ ref }) => ref.node)).toEqual(["b", "b"])
  })
})

it.each([
  { isRenewed: true, running: [`${NAME} on a`], losses: [] },
  { isRenewed: false, running: [], losses: ["StateDropped on a"] }
])(
  "the end of a leased process on one side spares the other only if it is an expiry ($isRenewed)",
  async (expected) => {
    const cluster = new JournalCluster()
    await cluster.form("a", "b")
    await cluster.get("a", (journals) => journals.register(NAME, Journal, { lines: [] }, { lease: 1000 }))
    cluster.begin("a", (journals) => Effect.forever(Effect.delay(journals.renew(NAME), 300)))
    await cluster.split(["a"], ["b"])
    if (!expected.isRenewed) await cluster.get("b", (journals) => journals.unregister(NAME))
    await cluster.until("the name is free on b", () => !cluster.isRegistered("b", NAME))
    await cluster.reunite(expected.running.length)
    expect([cluster.running(), cluster.losses]).toEqual([expected.running, expected.losses])
  }
)
