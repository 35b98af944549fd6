// A commit that was under way when its process crashed, or its node was lost, brings no timer of its own.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Account, AccountCluster } from "./accounts.ts"
import { add, type Call, die, NAME, openLists, type Step, WRITE_MS } from "./lists.ts"

it.each([true, false])(
  "a crash while a stream commits keeps the stream's timer and state change together (strict backend: %s)",
  async (isStrict) => {
    const { burst, cluster, jobOf, List, turn } = await openLists({ snapshot: "eachCall", isStrict })
    const arm: Step = (self, sworm) =>
      Effect.all([add("armed")(self, sworm), self.timers.after("Do", 3000, jobOf(add("fired"))), Effect.never])
    const flow: Call = (sworm) => Stream.runDrain(sworm.client(List, NAME).Flow(jobOf(arm)))
    await burst("a", flow, (sworm) => Effect.delay(turn(die)(sworm), WRITE_MS / 4))
    await cluster.pass(5000)
    assert.deepStrictEqual(await burst("a", turn()), ["armed fired"])
  }
)

const holders = ["has written the row", "has registered the name", "has got the name by a move"]

describe.each(holders)(
  "a turn that reached a replica but not the store, and was then retried (its node %s),",
  (holder) => {
    it.each(["runs", "is lost"])("is not applied a second time by a merge (the next instance %s)", async (fate) => {
      const isMoved = holder.endsWith("move")
      const books = await new AccountCluster({ merges: true }).open(Account, isMoved ? ["b"] : ["a", "b"])
      const { cluster, stores } = books
      const steps = ["after 1000 +rang"]
      const before = holder.includes("registered") ? [] : ["before"]
      if (before.length > 0) await books.done("b", "+before")
      if (isMoved) {
        cluster.start("a")
        await cluster.world.timeline.pass(cluster.nowMs + 10_000, () => cluster.running("a").length > 0)
      }
      stores.cut.add("all")
      cluster.begin("a", (bank) => books.client(bank).Pay({ steps }))
      await cluster.pass(100)
      cluster.world.crash("a")
      cluster.world.hold("b", true)
      stores.cut.clear()
      cluster.start("c")
      await cluster.pass(20_000)
      await cluster.get("c", (bank) => books.client(bank).Pay({ steps }))
      await cluster.pass(2000)
      if (fate === "is lost") cluster.world.crash("c")
      cluster.world.hold("b", false)
      await cluster.pass(20_000)
      assert.deepStrictEqual(await books.lines("b"), [...before, "rang"])
    })
  }
)
