// A node dies with changes that no other node has stored yet.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type ThingsClient, thingsOf, TIMEOUT_MS } from "../support.ts"

const NAMES = Array.from({ length: 8 }, (_, n) => `${n}@a`)
/** Fills a frame with a single change; the next frame waits until the last one is acknowledged. */
const metadata = "x".repeat(200_000)
/** Time after which a caller stops waiting for its change. */
const GIVEN_UP_MS = 5000

const all = <A, E>(ask: (name: string) => Effect.Effect<A, E>) =>
  Effect.forEach(NAMES, (name) => Effect.exit(ask(name)), { concurrency: "unbounded" })

const clusterOf = async () => {
  const cluster = new EngineCluster(thingsOf(new Stage()), { weather: { delay: { minMs: 10, maxMs: 12 } } })
  await cluster.form("a", "b", "c")
  return cluster
}

/** Asks on `c`, and lets `a` die meanwhile; all succeeds, and in time. */
const askAndCrash = async <E>(
  cluster: Awaited<ReturnType<typeof clusterOf>>,
  crashMs: number,
  ask: (things: ThingsClient) => Effect.Effect<ReadonlyArray<Exit.Exit<unknown, unknown>>, E>
): Promise<void> => {
  const since = cluster.nowMs
  const asking = cluster.begin("c", ask)
  await cluster.pass(crashMs)
  cluster.world.crash("a")
  const exit = await cluster.ended(asking)
  assert.isTrue(Exit.isSuccess(exit) && exit.value.every(Exit.isSuccess), JSON.stringify(exit))
  assert.isBelow(cluster.nowMs - since, GIVEN_UP_MS)
}

describe("if a node dies before it has replicated its changes", () => {
  it.each([50, 90, 150])(
    "processes that `register` has created start on another node (the node dies after %i ms)",
    async (crashMs) => {
      const cluster = await clusterOf()
      await askAndCrash(
        cluster,
        crashMs,
        (things) => all((name) => things.register(name, Thing, { start: 3 }, { metadata }))
      )
      await cluster.until("all run once", () => cluster.running("b", "c").length === NAMES.length && cluster.isAgreed())
    },
    TIMEOUT_MS
  )

  it("processes that `registerAll` has created start on another node", async () => {
    const cluster = await clusterOf()
    await askAndCrash(cluster, 90, (things) =>
      Effect.map(
        things.registerAll(Thing, NAMES.map((name) => ({ name, args: { start: 3 }, metadata }))),
        (outcomes) => outcomes.map(({ exit }) => exit)
      ))
    await cluster.until("all run once", () => cluster.running("b", "c").length === NAMES.length && cluster.isAgreed())
  }, TIMEOUT_MS)

  it("callers retry their metadata changes and deletions", async () => {
    const cluster = await clusterOf()
    await cluster.get("c", (things) => all((name) => things.register(name, Thing, { start: 3 })))
    const [ended, ...rest] = NAMES
    await askAndCrash(
      cluster,
      90,
      (things) => all((name) => name === ended ? things.unregister(name) : things.setMetadata(name, metadata))
    )
    await cluster.until("the others run", () => cluster.running("b", "c").length === rest.length && cluster.isAgreed())
    for (const entry of await cluster.get("c", (things) => things.running().select())) {
      assert.strictEqual(entry.metadata, metadata, entry.ref.name)
    }
    await cluster.always("the one stays ended", () => !cluster.isRegistered("c", ended!), 3000)
  }, TIMEOUT_MS)
})
