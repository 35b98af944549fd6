// Leases of names that run twice for a while: a renewed one continues, whatever happens to the other copy's.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Simulation } from "@sworm/sworm/testing"
import type { Claim } from "../../../src/protocol/rules/claims.ts"
import { NO_EXTRAS } from "../../../src/protocol/rules/claimExtras.ts"
import { Leases } from "../../../src/registration/leases.ts"
import { claim } from "../../protocol/support.ts"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Where a name was taken over it stays. */
const townOf = (): Town<Things> => new Town(thingsOf(new Stage(), { redistribution: "passive" }))

/** Registers it on a, with a lease, and gives it a state that its start has not. */
const leased = async (town: Town<Things>, leaseMs: number): Promise<void> => {
  await town.form("a", "b", "c")
  await town.get("b", (things) => things.register("one@a", Thing, { start: 0 }, { lease: leaseMs }))
  await town.get("b", (things) => things.client(Thing, "one@a").Add({ by: 5 }))
}

/** Renews the name on this node until that fails. */
const renewing = (town: Town<Things>, id: string): Simulation.Running<never, unknown> =>
  town.begin(id, (things) => Effect.forever(Effect.andThen(things.renew("one@a"), Effect.sleep(300))))

const state = (town: Town<Things>, id: string): Promise<number> =>
  town.get(id, (things) => things.client(Thing, "one@a").Get())

describe("the end of a lease", () => {
  const held = claim(1, ["1/1/a"], { merged: ["1@1/b"], extras: { ...NO_EXTRAS, leaseMs: 100 } })
  const changes: ReadonlyArray<readonly [what: string, after: Claim, endsAtMs: number]> = [
    ["stays the same if a claim is read again", structuredClone(held), 100],
    ["stays the same if other fields of the claim change", { ...structuredClone(held), epoch: 2, groups: ["g"] }, 100],
    ["is later if the lease's length changes", { ...held, extras: { ...NO_EXTRAS, leaseMs: 120 } }, 180],
    ["is later if another copy was merged", { ...held, merged: ["1@1/b", "1@1/c"] }, 160],
    ["is later if a different copy was merged", { ...held, merged: ["1@1/c"] }, 160]
  ]
  for (const [what, after, endsAtMs] of changes) {
    it(what, () => {
      let nowMs = 0
      const leases = new Leases(() => nowMs)
      leases.note("s", "one", held)
      nowMs = 60
      leases.note("s", "one", after)
      nowMs = endsAtMs - 1
      assert.isTrue(leases.isRenewed("s", "one"))
      nowMs = endsAtMs
      assert.isFalse(leases.isRenewed("s", "one"))
    })
  }
})

describe("a lease that is renewed in time", () => {
  it("[R3] continues on one side of a split if it has lapsed on the other", async () => {
    const town = townOf()
    await leased(town, 2000)
    const renewals = renewing(town, "b")
    await town.part(["a", "b"], ["c"])
    await town.until("the other side has taken it over", () => town.running("c").length === 1)
    await town.until("there nobody renews it", () => town.running("c").length === 0)
    await town.heal()
    await town.untilLasting(
      "all see it where it was",
      () => ["a", "b", "c"].every((id) => town.whereis(id, "one@a") === "a")
    )
    assert.isUndefined(renewals.exit, "it could be renewed all the while")
    assert.strictEqual(await state(town, "c"), 5)
  }, TIMEOUT_MS)

  it("[R3] continues if a node that was suspended finds its own copy of it lapsed", async () => {
    const town = townOf()
    await leased(town, 2000)
    town.world.hold("a", true)
    const renewals = renewing(town, "c")
    await town.until("another has taken it over", () => town.running("b", "c").length === 1)
    await town.pass(1000)
    town.world.hold("a", false)
    await town.until("they are one cluster", () => town.isTogether())
    await town.untilLasting("one copy is left", () => town.running().length === 1 && town.isAgreed())
    assert.isUndefined(renewals.exit, "it could be renewed all the while")
  }, TIMEOUT_MS)

  it("[R7] starts again when two copies have merged, since either may have been renewed", async () => {
    const town = townOf()
    const leaseMs = 30_000
    await leased(town, leaseMs)
    await town.part(["a", "b"], ["c"])
    await town.until("the other side has taken it over", () => town.running("c").length === 1)
    await town.pass(leaseMs - 6000)
    await town.get("b", (things) => things.renew("one@a"))
    await town.heal()
    await town.until("one copy is left, the one that nobody has renewed", () => town.running().join() === "one@a on c")
    await town.always("it is there", () => town.whereis("a", "one@a") === "c", leaseMs - 10_000)
    await town.until("and ends, for nobody renews it any more", () => town.running().length === 0)
  }, TIMEOUT_MS)
})

it("a lease that nobody renews ends, also on a node that is suspended again and again", async () => {
  const town = townOf()
  await leased(town, 10_000)
  for (let i = 0; i < 6; i++) {
    town.world.hold("a", true)
    await town.pass(1200)
    town.world.hold("a", false)
    await town.pass(3000)
  }
  assert.deepStrictEqual(town.running(), [])
}, TIMEOUT_MS)

it(
  "[R3] [H12] a name that was unregistered on the other side of a split ends, whether it was renewed or not",
  async () => {
    const town = townOf()
    await leased(town, 2000)
    const renewals = renewing(town, "b")
    await town.part(["a", "b"], ["c"])
    await town.until("the other side has taken it over", () => town.running("c").length === 1)
    await town.get("c", (things) => things.unregister("one@a"))
    await town.heal()
    await town.until("it has ended", () => town.running().length === 0 && town.names("b").length === 0)
    await town.until("nor can it be renewed", () => renewals.exit !== undefined)
  },
  TIMEOUT_MS
)
