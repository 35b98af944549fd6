/**
 * H22: as long as a process keeps its state, it handles the casts of each node in the order in which they were sent,
 * and none twice.
 */
import type { Oracle } from "../oracle.ts"
import type { Checker } from "./checker.ts"

/**
 * Returns a cast that was handled before this message, although it is the same one or was sent later; else `undefined`.
 */
const wrongBefore = ({ casts }: Oracle, message: number, before: ReadonlyArray<number>): number | undefined => {
  const cast = casts.get(message)
  if (cast === undefined) return undefined
  return before.find((other) => {
    const earlier = casts.get(other)
    if (earlier === undefined || earlier.from !== cast.from) return false
    return other === message || (cast.ended !== undefined && cast.ended < earlier.begun)
  })
}

export const casts: Checker = {
  name: "casts",
  end: (_, oracle, judge) =>
    oracle.executions.filter(({ message }) => oracle.casts.has(message)).flatMap((execution) => {
      const { history, message, name, node, sworm } = execution
      const other = wrongBefore(oracle, message, history.slice(0, -1))
      const violations = other === undefined
        ? []
        : [`cast order: ${message} to ${sworm}/${name} at ${node}, after ${other}`]
      return judge({ unit: "casts", id: execution, violations })
    })
}
