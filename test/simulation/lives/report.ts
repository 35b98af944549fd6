/** Formats findings, and the history that leads to them. */
import { about, type Call, type Content, type Finding, type History } from "./history.ts"

/** The number of lines that a story has before its finding. */
const STORY_LINES = 40

const ms = (time: number): string => time === Infinity ? "" : time.toFixed()
const contentOf = ({ life, log }: Content): string => `life ${life} [${log}]`
const kindOf = ({ kind, replaces }: Call): string => replaces === true ? `${kind} replacing` : kind

const answerOf = ({ holder, notes, outcome, seen, socket }: Call): string => {
  if (seen !== undefined) return `${contentOf(seen)}${seen.marks.length > 0 ? ` marks ${seen.marks}` : ""}`
  if (socket !== undefined) return `socket ${socket}`
  if (notes !== undefined) return `[${notes}]`
  return holder === undefined ? outcome : `${outcome} on ${holder}`
}

const lineOf = (one: Finding["at"]): string =>
  "kind" in one
    ? `${ms(one.fromMs)}..${ms(one.toMs)} ${one.node}: ${kindOf(one)} ${one.name} ${one.id} -> ${answerOf(one)}`
    : "entries" in one
    ? `${ms(one.atMs)} ${one.node}: commits ${one.name}`
    : `${ms(one.atMs)} ${one.node}: a timer of life ${one.setIn} of ${one.name} fires in life ${one.firedIn}`

/** A line for each call, end, timer and fault that has begun by a time, in that order. */
export const linesOf = ({ calls, endings, faults, firings }: History, untilMs = Infinity): ReadonlyArray<string> =>
  [
    ...calls.map((call) => ({ atMs: call.fromMs, line: lineOf(call) })),
    ...firings.map((firing) => ({ atMs: firing.atMs, line: lineOf(firing) })),
    ...endings.map(({ atMs, by, content, name, node }) => ({
      atMs,
      line: `${ms(atMs)} ${node}: ${by === "run" ? by : `handler ${by}`} ends ${name} at ${contentOf(content)}`
    })),
    ...faults.map(({ atMs, forMs, kind, node }) => ({ atMs, line: `${ms(atMs)} ${node}: FAULT ${kind} ${forMs}` }))
  ].filter(({ atMs }) => atMs <= untilMs).sort((a, b) => a.atMs - b.atMs).map(({ line }) => line)

export const violationOf = ({ at, kind, why }: Finding): string => `${kind}: ${why}: ${lineOf(at)}`

/** The setup, and the history of a finding's name up to it. */
export const storyOf = (history: History, { at, provenMs = 0 }: Finding): string => {
  const lines = linesOf(about(history, at.name), Math.max(provenMs, "kind" in at ? at.toMs : at.atMs))
  const found = lines.indexOf(lineOf(at))
  const marked = lines.map((line, index) => `${index === found ? "  > " : "    "}${line}`)
  return [`    ${JSON.stringify(history.setup)}`, ...marked.slice(Math.max(0, found - STORY_LINES))].join("\n")
}
