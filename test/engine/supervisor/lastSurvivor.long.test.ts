// [R14] A node that was wrongly declared dead takes over the names of the others when they die, however soon that is.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"

const SEEDS = Number(process.env["SWORM_SEEDS"] ?? 40)
const FROM = Number(process.env["SWORM_FROM"] ?? 1)

/** Node "a" stalls or is cut off; some time after its return all others die. Returns the names that run nowhere. */
const history = async (seed: number): Promise<ReadonlyArray<string>> => {
  const random = seededRandom(seed)
  const others = seed % 2 === 0 ? ["b"] : ["b", "c"]
  const cluster = new EngineCluster(thingsOf(new Stage(), { placement: steerOnAllSides }), {
    seed,
    weather: { delay: { minMs: 1, maxMs: 1 + 40 * random() } }
  })
  await cluster.form("a", ...others)
  const names = ["a", ...others].map((id) => `one@${id}`)
  await cluster.get("b", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
  await cluster.until("all know all", () => cluster.isAgreed())

  const isStall = random() < 0.7
  if (isStall) cluster.world.hold("a", true)
  else cluster.world.network.partition(["a"], others)
  await cluster.until("a is dead", () => others.some((other) => cluster.status(other, "a") === "dead"))
  await cluster.pass(random() < 0.5 ? 0 : 3000 * random())
  if (isStall) cluster.world.hold("a", false)
  else cluster.world.network.heal()

  await cluster.pass(random() < 0.5 ? 300 * random() : 10_000 * random())
  for (const other of others) cluster.world.crash(other)
  const missing = (): Array<string> => names.filter((name) => !cluster.running("a").includes(`${name} on a`))
  await cluster.until("a runs all", () => missing().length === 0).catch(() => {})
  return missing()
}

describe("[R14] the last node of a cluster", () => {
  it("runs all processes, although it was declared dead before the others died", async () => {
    const failed: Array<string> = []
    for (let seed = FROM; seed < FROM + SEEDS; seed++) {
      const missing = await history(seed)
      if (missing.length > 0) failed.push(`seed ${seed}: ${missing.join(", ")}`)
    }
    assert.deepStrictEqual(failed, [])
  }, TIMEOUT_MS)
})
