// A lost response is requested again, and its node remembers it, whatever has happened to the process.
import { assert, it } from "@effect/vitest"
import { Exit, Option } from "effect"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const client = { timeout: "20 seconds" } as const

it("a caller learns that the process has crashed, also if it has restarted by then", async () => {
  const town = new Town<Things>(thingsOf(new Stage()))
  await town.form("a", "b")
  await town.get("a", (things) => things.register("one@a", Thing, { start: 1 }))
  await town.until("b knows it", () => town.whereis("b", "one@a") === "a")
  town.world.network.cut("a", "b")
  const calling = town.begin("b", (things) => things.client(Thing, "one@a", client).Crash({ bytes: 1 }))
  await town.pass(100)
  town.world.network.heal()
  const error = Option.getOrThrow(Exit.findErrorOption(await town.ended(calling)))
  assert.strictEqual((error as { readonly reason?: string }).reason, "Crashed")
}, TIMEOUT_MS)
