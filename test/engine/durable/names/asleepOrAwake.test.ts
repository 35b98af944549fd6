// An alias stays taken while its process sleeps. The other functions are in `asleepOrAwake.long.test.ts`.
import { assert, describe, it } from "@effect/vitest"
import { failureOf } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { openDesksOn, prepare } from "./desks.ts"

describe.each(["gossip", "strict"])("on %s, a sleeping process", { timeout: TIMEOUT_MS }, (backend) => {
  it("keeps its alias, which no other process can take", async () => {
    const { asleep, cluster } = await openDesksOn(backend)
    await cluster.get("a", prepare("ada"))
    await asleep()
    assert.strictEqual(failureOf(await cluster.ask("b", (desks) => desks.alias("ada", "other ada@a"))), "NameTaken")
  })
})
