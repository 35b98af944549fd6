// Nightly only.
// Short scripts for situations that few seeds reach, and the determinism of pages in browsers.
import { assert, it } from "@effect/vitest"
import { type ClientKind, type Operation, planOf, SEATS } from "./plan.ts"
import { simulate } from "./simulate.ts"

const assertPasses = async (client: ClientKind, steps: Readonly<Record<number, Operation>>): Promise<void> => {
  const { seed, setup } = planOf(2)
  const script = Object.entries(steps).map(([atMs, operation]) => ({ atMs: Number(atMs), node: "a", operation }))
  const clients = Array.from({ length: SEATS }, () => client)
  assert.deepStrictEqual((await simulate({ seed, setup: { ...setup, clients }, script })).violations, [])
}

it("a seed with cookies and shared streams has the same history if another seed has run first", async () => {
  const plan = planOf(12)
  assert.includeMembers([...plan.setup.clients], ["socket with cookie", "http with cookie"])
  const { hash } = await simulate(plan)
  await simulate(planOf(10))
  assert.strictEqual((await simulate(plan)).hash, hash)
})

it("a page whose cookie is renewed while its first request waits for the room joins with the new cookie", () =>
  assertPasses("socket with cookie", {
    1000: { kind: "stallHost", forMs: 3000 },
    1100: { kind: "reload", seat: 1 },
    1200: { kind: "renewLogin", seat: 1 },
    5000: { kind: "mood", seat: 1 }
  }))

it("a presence that is set while `allow` fails arrives once `allow` works again", () =>
  assertPasses("script", {
    1000: { kind: "failCheck", check: "allow", forMs: 500 },
    1100: { kind: "mood", seat: 1 }
  }))
