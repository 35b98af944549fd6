// Leases of names that run twice for a while: a renewed one continues, whatever happens to the other copy's.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Simulation } from "@sworm/sworm/testing"
import type { Claim } from "../../../src/protocol/rules/claims.ts"
import { NO_EXTRAS } from "../../../src/protocol/rules/claimExtras.ts"
import { Leases } from "../../../src/registry/leases.ts"
import { claim } from "../../protocol/support.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steer, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Where a name was taken over it stays. */
const clusterOf = (placement = steer): EngineCluster<Things> =>
  new EngineCluster(thingsOf(new Stage(), { placement, redistribution: "passive" }))

/** Registers it on a, with a lease, and gives it a state that its start has not. */
const leased = async (cluster: EngineCluster<Things>, leaseMs: number): Promise<void> => {
  await cluster.form("a", "b", "c")
  await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }, { lease: leaseMs }))
  await cluster.get("b", (things) => things.client(Thing, "one@a").Add({ by: 5 }))
}

/** Renews the name on this node until that fails. */
const renewing = (cluster: EngineCluster<Things>, id: string): Simulation.Running<never, unknown> =>
  cluster.begin(id, (things) => Effect.forever(Effect.andThen(things.renew("one@a"), Effect.sleep(300))))

const state = (cluster: EngineCluster<Things>, id: string): Promise<number> =>
  cluster.get(id, (things) => things.client(Thing, "one@a").Get())

describe("the expiry of a name's lease", () => {
  const held = claim(1, ["1/1/a"], { merged: ["1@1/b"], extras: { ...NO_EXTRAS, leaseMs: 100 } })
  const changes: ReadonlyArray<readonly [what: string, after: Claim, endsAtMs: number, former?: Claim]> = [
    ["is later if the backend had released the registry entry", held, 160, { ...held, mode: "released" }],
    ["is later for the next registration", { ...held, registrations: ["2/1/a", "#2"] }, 160],
    ["stays the same if the registry entry is read again", structuredClone(held), 100],
    ["stays the same if other fields of the entry change", { ...structuredClone(held), epoch: 2, groups: ["g"] }, 100],
    ["is later if the lease's length changes", { ...held, extras: { ...NO_EXTRAS, leaseMs: 120 } }, 180],
    ["is later if another instance was merged", { ...held, merged: ["1@1/b", "1@1/c"] }, 160],
    ["is later if a different instance was merged", { ...held, merged: ["1@1/c"] }, 160]
  ]
  for (const [what, after, endsAtMs, former = held] of changes) {
    it(what, () => {
      let nowMs = 0
      const leases = new Leases(() => nowMs)
      leases.onClaimChange("s", "one", held)
      nowMs = 60
      leases.onClaimChange("s", "one", after, former)
      nowMs = endsAtMs - 1
      assert.isTrue(leases.isRenewed("s", "one"))
      nowMs = endsAtMs
      assert.isFalse(leases.isRenewed("s", "one"))
    })
  }
})

describe("a name's lease that is renewed in time", () => {
  it("[R3] continues on one side of a partition if it has expired on the other", async () => {
    const cluster = clusterOf(steerOnAllSides)
    await leased(cluster, 2000)
    const renewals = renewing(cluster, "b")
    await cluster.part(["a", "b"], ["c"])
    await cluster.until("the other side has taken it over", () => cluster.running("c").length === 1)
    await cluster.until("there nobody renews it", () => cluster.running("c").length === 0)
    await cluster.heal()
    await cluster.untilLasting(
      "all see it where it was",
      () => ["a", "b", "c"].every((id) => cluster.whereis(id, "one@a") === "a")
    )
    assert.isUndefined(renewals.exit, "it could be renewed all the while")
    assert.strictEqual(await state(cluster, "c"), 5)
  }, TIMEOUT_MS)

  it("[R3] continues even if it appears expired to a node that was suspended", async () => {
    const cluster = clusterOf()
    await leased(cluster, 2000)
    cluster.world.hold("a", true)
    const renewals = renewing(cluster, "c")
    await cluster.until("another has taken it over", () => cluster.running("b", "c").length === 1)
    await cluster.pass(1000)
    cluster.world.hold("a", false)
    await cluster.until("they are one cluster", () => cluster.isTogether())
    await cluster.untilLasting("one copy is left", () => cluster.running().length === 1 && cluster.isAgreed())
    assert.isUndefined(renewals.exit, "it could be renewed all the while")
  }, TIMEOUT_MS)

  it("[R7] starts again when two instances have merged, since either may have been renewed", async () => {
    const cluster = clusterOf(steerOnAllSides)
    const leaseMs = 30_000
    await leased(cluster, leaseMs)
    await cluster.part(["a", "b"], ["c"])
    await cluster.until("the other side has taken it over", () => cluster.running("c").length === 1)
    await cluster.pass(leaseMs - 6000)
    await cluster.get("b", (things) => things.renew("one@a"))
    await cluster.heal()
    await cluster.until(
      "one copy is left, the one that nobody has renewed",
      () => cluster.running().join() === "one@a on c"
    )
    await cluster.always("it is there", () => cluster.whereis("a", "one@a") === "c", leaseMs - 10_000)
    await cluster.until("and ends, for nobody renews it any more", () => cluster.running().length === 0)
  }, TIMEOUT_MS)
})

it("a lease that nobody renews ends, also on a node that is suspended again and again", async () => {
  const cluster = clusterOf()
  await leased(cluster, 10_000)
  for (let i = 0; i < 6; i++) {
    cluster.world.hold("a", true)
    await cluster.pass(1200)
    cluster.world.hold("a", false)
    await cluster.pass(3000)
  }
  assert.deepStrictEqual(cluster.running(), [])
}, TIMEOUT_MS)

it(
  "[R3] [H12] a process that was unregistered across a partition is deleted, even if its lease was renewed",
  async () => {
    const cluster = clusterOf(steerOnAllSides)
    await leased(cluster, 2000)
    const renewals = renewing(cluster, "b")
    await cluster.part(["a", "b"], ["c"])
    await cluster.until("the other side has taken it over", () => cluster.running("c").length === 1)
    await cluster.get("c", (things) => things.unregister("one@a"))
    await cluster.heal()
    await cluster.until("it has ended", () => cluster.running().length === 0 && cluster.names("b").length === 0)
    await cluster.until("nor can it be renewed", () => renewals.exit !== undefined)
  },
  TIMEOUT_MS
)
