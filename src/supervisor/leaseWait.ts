/** Holds the messages of processes while their node checks its lease after a step of the wall clock. */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"

type WaitingProcess = Pick<LocalProcess, "processQueued">

/**
 * Returns a function that says whether the lease is being checked. If so, the process's mailbox continues after the
 * check, and then either handles or rejects its messages.
 */
export const makeLeaseWait = ({ parts: { authority, fork } }: Core): (process: WaitingProcess) => boolean => {
  const waiting = new Set<WaitingProcess>()
  const continueAll = (): void => {
    const processes = [...waiting]
    waiting.clear()
    for (const process of processes) process.processQueued()
  }
  return (process) => {
    const check = authority?.leaseCheck?.()
    if (check === undefined) return false
    const isFirst = waiting.size === 0
    waiting.add(process)
    if (isFirst) fork(Effect.map(check, continueAll))
    return true
  }
}
