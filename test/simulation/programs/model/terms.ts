/** The terms in which the rules are written. */
import type { Span, Step } from "../history.ts"
import * as P from "../program.ts"

/** Faults that can cut a node off from its processes, the other nodes or the database without warning. */
export const ROUGH: ReadonlyArray<P.FaultKind> = [
  "kill",
  "databaseOutage",
  "partition",
  "offline",
  "stall",
  "lostWrites"
]
/** Faults during which two instances of a process can run. */
export const ISOLATING: ReadonlyArray<P.FaultKind> = ["partition", "offline", "stall"]
/** Faults that stop nodes gracefully. */
export const STOPPING: ReadonlyArray<P.FaultKind> = ["restartNode", "restartAll", ...P.DEPLOYS]

export const overlap = (a: Span, b: Span): boolean => a.id < b.end && b.id < a.end
/** Whether code has reached its end, with a result or with the declared error. */
export const isComplete = ({ outcome }: Span): boolean => outcome === "ok" || outcome === "failed"
export const is = (step: Step, ...kinds: ReadonlyArray<P.OperationKind>): boolean => kinds.includes(step.operation.kind)
export const lifeOf = (step: Step): number => step.run.state.life
