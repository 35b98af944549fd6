// Failures that no caller sees are conditions, and end with their causes.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Latch } from "effect"
import type { ConditionName } from "../../../adapters/observe/conditions.ts"
import type { StoredParts } from "../../../src/model/rows/transactions.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { add, Cart, cart, Carts, WatchedCluster } from "./watchedCluster.ts"

const bug = () => Effect.die("a bug")

const comesAndGoes = async (cluster: WatchedCluster, condition: ConditionName, text: RegExp, repair: () => void) => {
  await cluster.untilLogged((logged) => logged.includes(condition))
  const lines = [...cluster.logs.values()].flat()
  assert.match(lines.filter((line) => line.startsWith(`Condition ${condition}:`)).join(), text)
  repair()
  await cluster.untilLogged(({ length }) => length === 0)
  assert.deepStrictEqual(cluster.logged, [])
}

/** A cluster with a sleeping name, whose timer is due later. */
const withSleeper = async (onStores?: WatchedCluster["onStores"]): Promise<WatchedCluster> => {
  const cluster = await WatchedCluster.open("strict", onStores)
  await cluster.get(Carts.use((carts) => carts.ensure(Cart, "one", {}, { idleTimeout: 1000 }).PlanAsleep()))
  await cluster.pass(30_000)
  assert.strictEqual(await cluster.get(Carts.use((carts) => carts.running().count())), 0)
  return cluster
}

describe("a condition is caused by", { timeout: TIMEOUT_MS }, () => {
  it("a process whose init dies when its timer wakes it", async () => {
    const cluster = await withSleeper()
    cluster.onInit = bug
    await comesAndGoes(
      cluster,
      "StartsFail",
      /1 name of "Carts" has not run/,
      () => cluster.onInit = () => Effect.void
    )
  })

  it("a process with a due timer and a damaged record", async () => {
    let damage = {}
    const cluster = await withSleeper(({ snapshots }) => {
      const { acquire, lookUp } = snapshots
      const damaged = <Found extends StoredParts>(found: Found): Found => ({
        ...found,
        own: found.own && { ...found.own, ...damage }
      })
      Object.assign(snapshots, {
        lookUp: (...asked: Parameters<typeof lookUp>) => Effect.map(lookUp(...asked), damaged),
        acquire: (...asked: Parameters<typeof acquire>) => Effect.map(acquire(...asked), damaged)
      })
    })
    damage = { data: Uint8Array.of(255, 1) }
    await comesAndGoes(
      cluster,
      "TimersFail",
      /"one" of "Carts" is due and can't be woken/,
      () => damage = {}
    )
  })

  it("a timer whose handler keeps failing", async () => {
    const cluster = await WatchedCluster.open()
    cluster.onAdd = () => Effect.fail("declined")
    await cluster.get(Effect.flatMap(cart("one"), (one) => one.Repeat()))
    await comesAndGoes(
      cluster,
      "TimersFail",
      /Timer "Add" of "one".*declined/,
      () => cluster.onAdd = () => Effect.void
    )
  })

  it("a timer whose handler hangs", async () => {
    const cluster = await WatchedCluster.open()
    const answer = Latch.makeUnsafe(false)
    cluster.onAdd = () => answer.await
    await cluster.get(Effect.flatMap(cart("one"), (one) => one.Repeat()))
    await cluster.pass(14.9 * 60_000)
    assert.deepStrictEqual(cluster.logged, [])
    await comesAndGoes(cluster, "TimersFail", /"one".*the handler "Add" still runs/, () => answer.openUnsafe())
  })

  it("a strict store that renews leases, but assigns no name", async () => {
    let isLocked = false
    const cluster = await WatchedCluster.open("strict", ({ strict, strict: { txn } }) => {
      const locked = Effect.fail({ reason: "Unreachable", message: "a table is locked" } as const)
      const unlessLocked: typeof txn = (request) => isLocked ? locked : txn(request)
      Object.assign(strict, { txn: unlessLocked })
    })
    isLocked = true
    cluster.world.run("a", add("one"))
    await comesAndGoes(cluster, "StoreFails", /a table is locked/, () => isLocked = false)
  })
})
