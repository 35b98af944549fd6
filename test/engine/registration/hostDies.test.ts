// A node dies with changes that no other node has stored yet.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type ThingsClient, thingsOf, TIMEOUT_MS } from "../support.ts"

const NAMES = Array.from({ length: 8 }, (_, n) => `${n}@a`)
/** Fills a frame with a single change; the next frame waits until the last one is acknowledged. */
const metadata = "x".repeat(200_000)
/** Time after which a caller stops waiting for its change. */
const GIVEN_UP_MS = 5000

const all = <A, E>(ask: (name: string) => Effect.Effect<A, E>) =>
  Effect.forEach(NAMES, (name) => Effect.exit(ask(name)), { concurrency: "unbounded" })

const townOf = async () => {
  const town = new Town(thingsOf(new Stage()), { weather: { delay: { minMs: 10, maxMs: 12 } } })
  await town.form("a", "b", "c")
  return town
}

/** Asks on `c`, and lets `a` die meanwhile; all succeeds, and in time. */
const askAndCrash = async <E>(
  town: Awaited<ReturnType<typeof townOf>>,
  crashMs: number,
  ask: (things: ThingsClient) => Effect.Effect<ReadonlyArray<Exit.Exit<unknown, unknown>>, E>
): Promise<void> => {
  const since = town.nowMs
  const asking = town.begin("c", ask)
  await town.pass(crashMs)
  town.world.crash("a")
  const exit = await town.ended(asking)
  assert.isTrue(Exit.isSuccess(exit) && exit.value.every(Exit.isSuccess), JSON.stringify(exit))
  assert.isBelow(town.nowMs - since, GIVEN_UP_MS)
}

describe("a node that dies with changes that no other node has", () => {
  it.each([50, 90, 150])("makes registrations start elsewhere (after %i ms)", async (crashMs) => {
    const town = await townOf()
    await askAndCrash(
      town,
      crashMs,
      (things) => all((name) => things.register(name, Thing, { start: 3 }, { metadata }))
    )
    await town.until("all run once", () => town.running("b", "c").length === NAMES.length && town.isAgreed())
  }, TIMEOUT_MS)

  it("makes those of registerAll start elsewhere, too", async () => {
    const town = await townOf()
    await askAndCrash(town, 90, (things) =>
      Effect.map(
        things.registerAll(Thing, NAMES.map((name) => ({ name, args: { start: 3 }, metadata }))),
        (outcomes) => outcomes.map(({ exit }) => exit)
      ))
    await town.until("all run once", () => town.running("b", "c").length === NAMES.length && town.isAgreed())
  }, TIMEOUT_MS)

  it("makes callers repeat changes of metadata, and ends of names", async () => {
    const town = await townOf()
    await town.get("c", (things) => all((name) => things.register(name, Thing, { start: 3 })))
    const [ended, ...rest] = NAMES
    await askAndCrash(
      town,
      90,
      (things) => all((name) => name === ended ? things.unregister(name) : things.setMetadata(name, metadata))
    )
    await town.until("the others run", () => town.running("b", "c").length === rest.length && town.isAgreed())
    for (const entry of await town.get("c", (things) => things.select())) {
      assert.strictEqual(entry.metadata, metadata, entry.ref.name)
    }
    await town.always("the one stays ended", () => !town.isRegistered("c", ended!), 3000)
  }, TIMEOUT_MS)
})
