/** Summarizes the findings of `/doctor` as one line about the health of the cluster. */
import type { Finding } from "./doctorFinding.ts"
import type { ClusterHealth } from "./responses.ts"

/** The subjects of findings in order of importance. Problems that stop processes come first. */
const SUBJECT_ORDER: ReadonlyArray<Finding["of"]> = [
  "cluster",
  "store",
  "processes",
  "load",
  "network",
  "clocks",
  "settings",
  "log"
]

const rank = ({ isCritical, of }: Finding): number =>
  (isCritical === true ? 0 : SUBJECT_ORDER.length) + SUBJECT_ORDER.indexOf(of)

/** Returns the level and the text of the worst problem, together with all problems in order of importance. */
export const clusterHealthOf = (allFindings: ReadonlyArray<Finding>): ClusterHealth => {
  const findings = allFindings.filter(({ isWell }) => !isWell).toSorted((a, b) => rank(a) - rank(b))
  const [worst] = findings
  if (worst === undefined) return { level: "ok", text: "All is well", findings }
  // A logged warning may describe a problem that has already ended, so it doesn't lower the level.
  if (worst.of === "log") return { level: "ok", text: "All is well, with warnings in the log", findings }
  const otherCount = findings.length - 1
  const suffix = otherCount === 0 ? "" : `, and ${otherCount} more ${otherCount === 1 ? "problem" : "problems"}`
  return { level: worst.isCritical === true ? "critical" : "warning", text: `${worst.text}${suffix}`, findings }
}
