// Nightly only.
// Leases × who renews them × faults × backends: a renewed name keeps its state, and ends once the renewals do.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { backends, type Carts, LEASE_MS, NAME, openCarts } from "./carts.ts"

type Fault = (carts: Carts, holder: string, target: string) => Promise<unknown>

const move: Fault = ({ cluster }, holder, target) => cluster.ended(cluster.moving(NAME, target, holder))
const outage = (away: "refusing" | "silent", ms: number, during?: Fault): Fault => async (carts, ...nodes) => {
  const { cluster, stores } = carts
  stores.change({ away })
  cluster.world.timeline.at(cluster.nowMs + ms, () => stores.heal())
  await during?.(carts, ...nodes)
  await cluster.pass(ms)
}
const frozen = async ({ cluster }: Carts, id: string, during: () => Promise<unknown>): Promise<void> => {
  cluster.world.hold(id, true)
  await during()
  cluster.world.hold(id, false)
}

const faults: Record<string, Fault> = {
  "a move": move,
  "a failed move": (carts, holder, target) => frozen(carts, target, () => move(carts, holder, target)),
  "a short refusal of the store": outage("refusing", 4000),
  "a long refusal of the store": outage("refusing", 20_000),
  "a short silence of the store": outage("silent", 4000),
  "a long silence of the store": outage("silent", 20_000),
  "a move during a refusal": outage("refusing", 5000, move),
  "a move during a silence": outage("silent", 5000, move),
  "a crash during a silence": outage("silent", 5000, ({ call }, holder) => call(holder, "Crash")),
  "a freeze of its node": (carts, holder) => frozen(carts, holder, () => carts.cluster.pass(5000))
}
const losses: Record<string, Fault> = {
  "a leave": ({ cluster }, holder) => cluster.leave(holder),
  "a kill": ({ cluster }, holder) => {
    cluster.world.crash(holder)
    return cluster.pass(30_000)
  }
}

for (const backend of backends) {
  describe.each(["its holder", "another node"])(
    `on ${backend}, a name's lease that keeps being renewed (by %s)`,
    (who) => {
      it.each(Object.entries(who === "its holder" ? faults : { ...faults, ...losses }))(
        "doesn't expire during a fault: %s",
        async (_, fault) => {
          const carts = await openCarts({ backend })
          const { add, call, cluster, register, sides } = carts
          await register("a", "ada", LEASE_MS)
          await add("a", 1)
          const [holder, target] = sides()
          const third = [...cluster.ids].find((id) => id !== holder && id !== target)!
          let renews = true
          cluster.begin(
            who === "its holder" ? holder : third,
            (all) => Effect.repeat(Effect.delay(Effect.ignore(all.renew(NAME)), LEASE_MS / 3), { while: () => renews })
          )
          await cluster.pass(LEASE_MS / 2)
          await fault(carts, holder, target)
          await cluster.pass(3 * LEASE_MS)
          assert.strictEqual(await call(third, "Show"), "ada [1]")
          renews = false
          await cluster.pass(4 * LEASE_MS)
          assert.strictEqual(await call(third, "Show"), "NotRegistered")
        }
      )
    }
  )
}
