// Two running nodes can't connect, as behind a firewall: the log and `sworm doctor` name the address.
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { Membership } from "@sworm/sworm"
import { diagnose } from "../../../adapters/observe/doctor.ts"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { Stage, thingsOf } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const ADDRESS = VirtualNetwork.addressOf("b")

/** The problems that `sworm doctor` finds with members and connections. */
const doctor = Effect.gen(function* () {
  const membership = yield* Membership.Membership
  const members = yield* membership.members
  const conditions = yield* nodeInternalsOf(membership)!.conditionsWithProblems
  const self = members.find(({ id }) => id === "a")!
  return diagnose({ self, members, conditions, differences: [], warnings: [], nowMs: 0 })
    .filter(({ isWell, of }) => !isWell && (of === "network" || of === "cluster"))
    .map(({ advice, text }) => `${text}: ${advice}`).join("\n")
})

describe.each(["gossip", "strict"])("on %s", (backend) => {
  it.each([["without a relay", ["a", "b"]], ["with a relay", ["a", "b", "c"]]])(
    "a node whose address can't be reached is reported in the log (%s)",
    async (_, ids) => {
      const strict = () => backend === "strict" ? {} : undefined
      const cluster = new EngineCluster(thingsOf(new Stage()), { strict, silenceTimeoutMs: 4000 })
      await cluster.form(...ids)
      const lines = () => cluster.world.nodes.get("a")!.machine.warnings.filter((line) => line.includes(ADDRESS))
      cluster.world.network.partition(["a"], ["b"])
      await cluster.pass(60_000)
      expect(lines().at(-1)).toMatch(ids.includes("c") ? /^Cannot reach .*"c" relays/ : /^Cannot reach .*\(Timeout\)/)
      const logged = lines().length
      await cluster.pass(60_000)
      expect(lines()).toHaveLength(logged)
      expect(await cluster.get("a", () => doctor)).toContain(ADDRESS)

      await cluster.heal()
      await cluster.pass(120_000)
      expect(await cluster.get("a", () => doctor)).toBe("")
    }
  )
})
