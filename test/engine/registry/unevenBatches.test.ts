// A batch is acknowledged only when its slowest item would survive the loss of the node, wherever that item is in the batch.
import { Effect, Exit } from "effect"
import { describe, expect, it } from "vitest"
import { Journal, JournalCluster, NAME } from "../supervisor/journals.ts"

const SLOW_MS = 500

/** Returns a cluster with a slow network, and names whose registrar and whose processes are on "a". */
const open = async (kinds: ReadonlyArray<string>) => {
  const cluster = new JournalCluster()
  await cluster.form("a", "b")
  cluster.world.network.change({ delay: { minMs: 40, maxMs: 40 } })
  const names = kinds.map((kind, at) => cluster.nameAt("a", (n) => `${kind} ${at} ${n}@a`))
  const loseNode = async (): Promise<void> => {
    cluster.world.network.partition(["a"], ["b"])
    cluster.world.crash("a")
    await cluster.pass(60_000)
  }
  return { cluster, loseNode, names, wanted: names.map((name) => ({ name, args: { lines: [] } })) }
}

const areAllSuccesses = (results: ReadonlyArray<{ readonly exit: Exit.Exit<unknown, unknown> }>): boolean =>
  results.every(({ exit }) => Exit.isSuccess(exit))

describe.each([["fast", "slow"], ["slow", "fast"], ["fast", "slow", "fast"]].map((kinds) => ({ kinds })))(
  "$kinds",
  ({ kinds }) => {
    it.each(["registerAll", "ensureAll"] as const)(
      "every name of an acknowledged %s survives its node",
      async (method) => {
        const { cluster, loseNode, names, wanted } = await open(kinds)
        cluster.observer.onInit = (_, name) => name.startsWith("slow") ? Effect.sleep(SLOW_MS) : Effect.void
        expect(areAllSuccesses(await cluster.get("a", (journals) => journals[method](Journal, wanted)))).toBe(true)
        await loseNode()
        expect(cluster.running().toSorted()).toEqual(names.map((name) => `${name} on b`).toSorted())
      }
    )

    it("no name of an acknowledged unregisterAll returns after the loss of its node", async () => {
      const { cluster, loseNode, names, wanted } = await open(kinds)
      await cluster.register("a")
      await cluster.get("a", (journals) => journals.registerAll(Journal, wanted))
      const slowName = names.find((name) => name.startsWith("slow"))!
      cluster.beginCall("a", (journal) => journal.WriteSlowly({ line: "busy", ms: SLOW_MS }), slowName)
      await cluster.pass(10)
      expect(areAllSuccesses(await cluster.get("a", (journals) => journals.unregisterAll(names)))).toBe(true)
      await loseNode()
      expect(cluster.running()).toEqual([`${NAME} on b`])
    })
  }
)
