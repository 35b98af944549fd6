/** A copy handles the calls of its own node in the order in which they were made. */
import type { Copy } from "../oracle.ts"
import type { Checker } from "./checker.ts"

export const mailbox: Checker = {
  name: "mailbox",
  end: (_, { executions, looped }, judge) => {
    const latest = new Map<Copy, number>()
    return executions.flatMap(({ atMs, message, name, node }) => {
      const copy = looped.get(message)
      // a call that has outlived its copy was sent again
      if (copy?.node !== node || atMs > (copy.endedMs ?? Infinity)) return []
      const before = latest.get(copy) ?? message
      latest.set(copy, Math.max(before, message))
      const violations = before > message ? [`overtaken: ${message} to ${name} at ${node}, by ${before}`] : []
      return judge({ unit: "calls", id: message, violations })
    })
  }
}
