/** The terms in which the rules are written. */
import type { Run, Span, Step } from "../history.ts"
import * as P from "../program.ts"

type Faults = ReadonlyArray<P.FaultKind>

export const KILLS: Faults = ["kill", "killAll"]
/** Faults during which two instances of a process can run. */
export const ISOLATING: Faults = ["partition", "offline", "stall"]
/** Faults that keep a node from writing to the database. */
export const STORE_OUTAGES: Faults = ["databaseOutage", "offline", "stall"]
/** Faults that can cut a node off from its processes, the other nodes or the database without warning. */
export const ROUGH: Faults = [...KILLS, ...ISOLATING, "databaseOutage", "lostWrites"]
/** Faults that stop nodes gracefully. */
export const STOPPING: Faults = ["restartNode", "restartAll", ...P.DEPLOYS]
export const DISTURBING: Faults = [...ROUGH, ...STOPPING]

export type Period = Pick<Span, "startMs" | "endMs">

export const overlap = (a: Span, b: Span): boolean => a.id < b.end && b.id < a.end
export const intersect = (a: Period, b: Period): boolean => a.startMs <= b.endMs && b.startMs <= a.endMs
export const since = (startMs: number): Period => ({ startMs, endMs: Infinity })
export const extended = ({ endMs, startMs }: Period, byMs: number): Period => ({ startMs, endMs: endMs + byMs })
export const lengthOf = ({ endMs, startMs }: Period): number => endMs - startMs

/** Whether code has reached its end, with a result or with the declared error. */
export const isComplete = ({ outcome }: Span): boolean => outcome === "ok" || outcome === "failed"
export const is = (step: Step, ...kinds: ReadonlyArray<P.OperationKind>): boolean => kinds.includes(step.operation.kind)
export const isStart = ({ place }: Run): boolean => place === "acquire" || place === "init"
export const lifeOf = (step: Step): number => step.run.state.life
/** Whether a step continues although its code is interrupted. */
export const resists = (step: Step): boolean => step.isFinalizer || is(step, "uninterruptible")

/** The longest part of a period that none of the other periods covers. */
export const longestGapMs = (period: Period, covered: ReadonlyArray<Period>): number => {
  let [fromMs, longestMs] = [period.startMs, 0]
  for (
    const { endMs, startMs } of covered.filter((one) => intersect(one, period)).sort((a, b) => a.startMs - b.startMs)
  ) {
    longestMs = Math.max(longestMs, startMs - fromMs)
    fromMs = Math.max(fromMs, endMs)
  }
  return Math.max(longestMs, period.endMs - fromMs)
}
