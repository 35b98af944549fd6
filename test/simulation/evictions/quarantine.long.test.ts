// Nightly only.
// Early eviction lets a deadly process reach its next node sooner.
import { assert, it } from "@effect/vitest"
import { Cluster } from "./cluster.ts"
import { inject } from "./faults.ts"
import { add } from "./program.ts"

it.each(
  [
    ["a single node", "kill", { kernels: ["a"] }],
    ["free ports", "kill", { kernels: ["abc"] }],
    ["last frames", "exit", { kernels: ["a", "b", "c"] }],
    ["suspicion", "kill", { kernels: ["a", "b", "c"], suspicious: "abc" }]
  ] as const
)("a process that kills its node is quarantined: %s", async (_, kind, setup) => {
  const cluster = new Cluster(1, setup)
  await cluster.form()
  cluster.onHolding = ({ name, run, use }) => {
    if (name === "deadly" && use === "run") {
      run.machine.later(100, () => inject(cluster, run.node, { kind, forMs: 1000 }))
    }
  }
  cluster.world.run("a", add("deadly", "first"))
  await cluster.pass(120_000)
  const log = cluster.runs.flatMap(({ machine }) => machine.warnings).join("\n")
  assert.deepStrictEqual([...new Set(log.match(/\w+(?=" of "Accounts" is in quarantine)/g))], ["deadly"])
  assert.isAtMost(cluster.faults.length, 6)
  assert.lengthOf(cluster.evictions, cluster.faults.length)
})
