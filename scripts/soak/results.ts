// Turns what a soak test prints into a one-line summary.

type Report = Readonly<Record<string, unknown>>

/** The counts of a report that the summary shows, in this order. */
const counts = [
  ...["worlds", "runs", "walks", "checks", "operations", "restarts", "calls", "acknowledged", "handled"],
  ...[
    "deposits",
    "timers",
    "transfers",
    "sends",
    "messages",
    "workflows",
    "lines",
    "edits",
    "returns",
    "retried",
    "suspect",
    "dead",
    "failed"
  ]
]

const grouped = (text: string): string => text.replace(/\d{4,}/g, (digits) => Number(digits).toLocaleString("en-US"))

const listed = (report: Report): string =>
  counts.filter((name) => typeof report[name] === "number").map((name) => `${report[name]} ${name}`).join(", ")

/** The model prints a report for each world. */
const summed = (worlds: ReadonlyArray<Report>): Report => {
  const sum = (name: string): number => worlds.reduce((all, world) => all + Number(world[name]), 0)
  const failed = worlds.filter(({ violation }) => violation !== undefined).length
  return { worlds: worlds.length, walks: sum("walks"), checks: sum("checks"), failed }
}

/** Compares failovers with their goal. Their times are in bench/README.md, from the benchmark. */
const againstGoal = (report: Report): string => {
  const { goal_ms, ms, runs } = report as { goal_ms: number; ms: { lastAnswered: { max: number } }; runs: number }
  const longest = ms.lastAnswered.max
  return `${runs} runs, ${longest <= goal_ms ? "all within" : `the longest ${longest} ms, above`} ${goal_ms} ms`
}

/** The result in a few words, from the standard output of a part. */
export const resultOf = (stdout: string): string => {
  const lines = stdout.trimEnd().split("\n")
  const last = lines.at(-1) ?? ""
  if (!last.startsWith("{")) return grouped(last)
  const report = JSON.parse(last) as Report
  if ("goal_ms" in report) return grouped(againstGoal(report))
  if ("walks" in report) return grouped(listed(summed(lines.map((line) => JSON.parse(line) as Report))))
  return grouped(listed({ ...report, ...report["changes"] as Report | undefined }))
}
