/** Summarizes the findings of `/doctor` as one line about the health of the cluster. */
import type { Finding } from "./doctorFinding.ts"
import type { ClusterHealth } from "./responses.ts"

/** The subjects of findings in order of importance. Problems that stop processes come first. */
const SUBJECT_ORDER: ReadonlyArray<Finding["of"]> = [
  "cluster",
  "store",
  "processes",
  "states",
  "load",
  "network",
  "clocks",
  "settings",
  "log"
]

/** A critical condition means that processes don't run, which is worse than any dead node that has caused it. */
const severityOf = ({ condition, isCritical }: Finding): number =>
  isCritical !== true ? 0 : condition === undefined ? 1 : 2

const byImportance = (a: Finding, b: Finding): number =>
  severityOf(b) - severityOf(a) || SUBJECT_ORDER.indexOf(a.of) - SUBJECT_ORDER.indexOf(b.of)

/** Returns the level and the text of the worst problem, together with all problems in order of importance. */
export const clusterHealthOf = (allFindings: ReadonlyArray<Finding>): ClusterHealth => {
  const findings = allFindings.filter(({ isWell, loggedMs }) => !isWell && loggedMs === undefined).sort(byImportance)
  const pastWarnings = allFindings
    .flatMap(({ loggedMs, text }) => loggedMs === undefined ? [] : [{ atMs: loggedMs, text }])
    .sort((a, b) => b.atMs - a.atMs)
  const lists = { findings, pastWarnings }
  const [worst] = findings
  if (worst === undefined) return { level: "ok", text: "All is well", ...lists }
  // A likely mistake in the program lasts as long as the program runs, so it doesn't lower the level.
  if (worst.of === "log") return { level: "ok", text: "All is well, with warnings in the log", ...lists }
  const otherCount = findings.length - 1
  const others = otherCount === 1 ? "is 1 more problem" : `are ${otherCount} more problems`
  const suffix = otherCount === 0 ? "" : `. There ${others}`
  return { level: worst.isCritical === true ? "critical" : "warning", text: `${worst.text}${suffix}`, ...lists }
}
