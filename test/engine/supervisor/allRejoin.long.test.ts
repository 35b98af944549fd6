// Nightly only.
// PROTOCOL R11: three nodes that were each alone meet at once, and each yields to another.
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Supervisor } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const ids = ["a", "b", "c"]
const names = ids.map((id) => `one@${id}`)

/** Returns the names that run in the end, and the nodes that have rejoined. */
const history = async (seed: number) => {
  const settings = { maxTombs: 1, tombAge: "1 second", onReturn: "stop" } as const
  const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { placement: steerOnAllSides }), { seed, settings })
  const returned = new Set<string>()
  /** Ends names, whose tombstones make a node evict dead ones. */
  const churn = (id: string) =>
    cluster.get(id, (things) =>
      Effect.forEach([1, 2, 3, 4], (n) => {
        const name = `${n} at ${cluster.nowMs}@${id}`
        return Effect.andThen(things.register(name, Thing, { start: 0 }), things.unregister(name))
      }))
  await cluster.form(...ids)
  for (const name of names) await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
  for (const id of ids) {
    cluster.begin(
      id,
      () =>
        Effect.flatMap(
          Supervisor.Supervisor,
          ({ events }) =>
            Stream.runForEach(events, ({ _tag }) => Effect.sync(() => _tag === "Returned" && returned.add(id)))
        )
    )
  }
  // "a" is the smaller side, and evicts nobody
  await cluster.part(["a"], ["b", "c"])
  await churn("b")
  await cluster.pass(10_000)
  await cluster.part(["b"], ["c"])
  for (const id of ["b", "c"]) await churn(id)
  await cluster.pass(10_000 + seed * 137 % 2000)
  await cluster.heal()
  await cluster.pass(5000)
  return { running: cluster.running().map((one) => one.split(" on ")[0]), returned: [...returned].sort() }
}

// all nodes rejoin in about one history in thirty
const seeds = [206, ...Array.from({ length: 200 }, (_, index) => 1 + index)]

it("no name is lost if all three nodes rejoin after an eviction and their `onReturn` is `stop`", async () => {
  for (const seed of seeds) {
    const { returned, running } = await history(seed)
    assert.deepStrictEqual(running, names, `seed ${seed}`)
    if (returned.length === ids.length) return
  }
  assert.fail("all nodes have rejoined in none of these histories")
}, TIMEOUT_MS)
