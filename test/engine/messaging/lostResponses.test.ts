// A lost response is requested again, and its node remembers it, whatever has happened to the process.
import { assert, it } from "@effect/vitest"
import { Exit, Option } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const client = { timeout: "20 seconds" } as const

it(
  "a caller whose response was lost still learns that the process has crashed, even if it has restarted by then",
  async () => {
    const cluster = new EngineCluster<Things>(thingsOf(new Stage()))
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 1 }))
    await cluster.until("b knows it", () => cluster.whereis("b", "one@a") === "a")
    cluster.world.network.cut("a", "b")
    const calling = cluster.begin("b", (things) => things.client(Thing, "one@a", client).Crash({ bytes: 1 }))
    await cluster.pass(100)
    cluster.world.network.heal()
    const error = Option.getOrThrow(Exit.findErrorOption(await cluster.ended(calling)))
    assert.strictEqual((error as { readonly reason?: string }).reason, "Crashed")
  },
  TIMEOUT_MS
)
