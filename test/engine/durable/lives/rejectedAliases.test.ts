// A strict backend undoes a claim whose alias it refuses. The claim before it lacks the timers that only the row has.
import { assert, describe, it } from "@effect/vitest"
import { decodeName, encodeName, type NameRecord } from "../../../../src/membership/strict/keyLayout.ts"
import type { Step, Transaction } from "../../../../src/membership/strict/sharedStore.ts"
import { DOG, openWatchdog } from "./watchdogs.ts"

const ALIAS = "rex@b"

/** The backend refuses the alias for a while, since a killed node has held that name there. */
const open = async () => {
  const dog = await openWatchdog("strict")
  const { cluster, Dog } = dog
  // the first commit writes its timers into the claim, too
  await dog.set("watch", 60_000)
  await cluster.pass(100)
  await dog.set("early", 15_000)
  const { stores, running } = cluster.world
  const steps: Array<Step> = []
  stores.observe(({ args, method }) => void (method === "txn" && steps.push(...(args[0] as Transaction).then)))
  await cluster.get("b", (dogs) => dogs.register("other@b", Dog, {}))
  const held = steps.flatMap((step) => "put" in step && /n\/.*other@b$/s.test(step.put) ? step : [])[0]!
  const value = encodeName({ ...decodeName(held.value as Uint8Array), isNew: true } as NameRecord)
  const then = [{ put: held.put.replace("other@b", ALIAS), value }]
  await cluster.get("b", () => stores.of(running.at(-1)!.machine).strict.txn({ when: [], then }))
  cluster.world.crash("b")
  await cluster.pass(3000)
  return { ...dog, aliasing: cluster.begin("a", (dogs) => dogs.alias(ALIAS, DOG)) }
}

describe("an alias whose first write is rejected", () => {
  it("doesn't change the timers of its process", async () => {
    const { barks, cluster, shown } = await open()
    await cluster.pass(11_000)
    // Inspection reads the timers of the claim, whereas those of the image fire.
    assert.deepStrictEqual(await shown(), ["early", "watch"])
    await cluster.pass(2000)
    assert.deepStrictEqual(barks, ["early 15000"])
  })

  it("exists once it is acknowledged, although timers have changed meanwhile", async () => {
    const { aliasing, cluster, set } = await open()
    cluster.world.stores.change({ delay: { minMs: 100, maxMs: 100 } }, { store: "strict" })
    await cluster.until("the alias is on its way to the backend", () => cluster.whereis("a", ALIAS) === "a")
    await set("watch", 90_000)
    const { _tag } = await cluster.ended(aliasing)
    assert.deepStrictEqual([_tag, cluster.whereis("a", ALIAS)], ["Success", "a"])
  })
})
