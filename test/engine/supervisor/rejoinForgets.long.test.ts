// A node is unreachable for a long time while its process waits for a quorum. Each test runs with several seeds.
import { it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { churn, listen } from "../forgetful.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"
import { forget } from "../../support/operator.ts"

it.each(
  [
    ["outstays forgetAfter", { forgetAfter: "30 seconds" }, false],
    ["causes too many tombstones", { maxTombs: 0, tombAge: "5 seconds" }, false],
    ["is evicted by an operator", {}, true]
  ] as const
)(
  "[R11] a process that waits for its quorum survives if its node %s and then returns",
  async (_, settings, isEvicted) => {
    for (let seed = 1; seed <= 6; seed++) {
      const things = thingsOf(new Stage(), { placement: Placement.quorum(2) })
      const cluster = new EngineCluster<Things>(things, { seed, settings: { ...settings, onReturn: "stop" } })
      await cluster.form("a", "b")
      const names = ["one", "two", "three", "four", "five", "six"]
      for (const name of names) await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
      await churn(cluster, "a", 10)
      const evicted = listen(cluster, "a")
      cluster.world.hold("b", true)
      await cluster.until("b is dead", () => cluster.status("a", "b") === "dead")
      const isKept = () => evicted.length === 0 && cluster.status("a", "b") === "dead"
      if (isEvicted) await cluster.get("a", () => forget("b"))
      else await cluster.always("a node without the quorum evicts no other", isKept, 70_000)
      cluster.world.hold("b", false)
      await cluster.untilLasting(
        "all run again",
        () => cluster.isTogether() && cluster.running().length === names.length
      )
    }
  },
  TIMEOUT_MS
)
