// A registration on a strict backend outlasts a short outage of the store, but not its node's lease and as long again.
import { expect, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { makeLists } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

const LEASE_MS = 6000

const registerDuringOutage = async () => {
  const { engineCluster, List } = makeLists({ snapshot: "none" })
  const cluster = engineCluster({ strict: () => ({ leaseTtl: LEASE_MS }) })
  await cluster.form("a")
  cluster.world.stores.change({ away: "refusing" }, { store: "strict" })
  const sinceMs = cluster.nowMs
  const registration = cluster.begin("a", (lists) => lists.register("list@a", List, {}))
  return { cluster, elapsedMs: () => cluster.nowMs - sinceMs, registration }
}

it("a registration fails once its node has had no lease for as long as a lease lasts", async () => {
  const { cluster, elapsedMs, registration } = await registerDuringOutage()
  const error = Effect.runSync(Effect.flip(await cluster.ended(registration)))
  expect(error).toMatchObject({ _tag: "Unavailable", detail: expect.stringMatching(/no lease in .* for 6 seconds/) })
  expect(elapsedMs()).toBeGreaterThan(LEASE_MS)
  expect(elapsedMs()).toBeLessThanOrEqual(2 * LEASE_MS)
}, TIMEOUT_MS)

it("a registration succeeds if its node gets a new lease before that", async () => {
  const { cluster, registration } = await registerDuringOutage()
  await cluster.pass(1.2 * LEASE_MS)
  expect(registration.exit).toBeUndefined()
  cluster.world.stores.heal()
  expect(Exit.isSuccess(await cluster.ended(registration))).toBe(true)
}, TIMEOUT_MS)
