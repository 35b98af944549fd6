// A slow call holds back no response but its own.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Desk, openDesks } from "../durable/names/desks.ts"
import { Stores } from "../durable/names/rooms.ts"

const open = async (slow: string) => {
  const stores = new Stores()
  const { asleep, cluster } = await openDesks({}, stores)
  for (const name of ["ada@a", "bo@a"]) await cluster.get("web", (desks) => desks.register(name, Desk, {}))
  await cluster.get("web", (desks) => desks.alias("ada", "ada@a"))
  await asleep()
  await cluster.get("web", (desks) => desks.client(Desk, slow).Add())
  const hanging = cluster.begin("web", (desks) => desks.client(Desk, slow, { timeout: "1 minute" }).Hang())
  const add = (name: string, times: number) =>
    cluster.get("web", (desks) => Effect.replicateEffect(desks.client(Desk, name).Add(), times))
  return { add, hanging, stores, cluster }
}

describe("while a slow call is unanswered", () => {
  it.each(["bo@a", "ada@a"])("snapshots don't grow with the number of later calls (slow call to %s)", async (slow) => {
    const { add, hanging, stores } = await open(slow)
    const bytesAfter = async (calls: number): Promise<number> => {
      await add("ada@a", calls)
      return Effect.runSync(stores.snapshots.get("Desks", "ada@a"))!.byteLength
    }
    const few = await bytesAfter(20)
    assert.isAtMost(await bytesAfter(180), few + 16)
    assert.isUndefined(hanging.exit)
  })

  it("a call by an alias that needs a look-up runs once, although later calls use the process's name", async () => {
    const { add, cluster } = await open("bo@a")
    await add("bo@a", 20)
    const byAlias = cluster.begin("web", (desks) => desks.client(Desk, "ada").Add())
    await add("ada@a", 20)
    assert.isTrue(Exit.isSuccess(await cluster.ended(byAlias)))
    assert.deepStrictEqual(await add("ada", 1), [22])
  })
})

it("a slow read that wakes its process holds up no other call", async () => {
  const { asleep, cluster } = await openDesks()
  await cluster.get("web", (desks) => desks.register("ada@a", Desk, {}))
  await asleep()
  cluster.begin("web", (desks) => desks.client(Desk, "ada@a", { timeout: "1 minute" }).Hang())
  await cluster.until("it is awake", () => cluster.running("a").length === 1)
  assert.strictEqual(await cluster.get("web", (desks) => desks.client(Desk, "ada@a").Add()), 1)
})
