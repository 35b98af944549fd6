import { expect, it } from "@effect/vitest"
import { clusterHealthOf } from "../../../adapters/observe/clusterHealth.ts"
import type { Finding } from "../../../adapters/observe/doctorFinding.ts"

const problem = (of: Finding["of"], fields: object = {}): Finding => ({ of, text: of, isWell: false, ...fields })

it.each([
  ["ok", "All is well", [problem("store", { isWell: true })]],
  ["ok", "All is well, with warnings in the log", [problem("log")]],
  ["warning", "load", [problem("load")]],
  ["warning", "store. There are 2 more problems", [problem("log"), problem("load"), problem("store")]],
  ["ok", "All is well", [problem("log", { loggedMs: 0 })]],
  ["warning", "load", [problem("log", { loggedMs: 0 }), problem("load")]],
  ["critical", "processes. There is 1 more problem", [
    problem("cluster", { isCritical: true }),
    problem("processes", { isCritical: true, condition: "QuorumLost" })
  ]],
  ["critical", "clocks. There is 1 more problem", [problem("cluster"), problem("clocks", { isCritical: true })]]
])(
  "The worst problem decides the health: %s, %s",
  (level, text, findings) => expect(clusterHealthOf(findings)).toMatchObject({ level, text })
)
