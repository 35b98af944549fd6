/** Holds the messages of processes while their node checks its lease after a step of the wall clock. */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import type { ProcessOwner } from "../process/localProcess.ts"

export const makeLeaseWait = ({ parts: { authority, fork } }: Core): ProcessOwner["awaitLease"] => {
  const resumesByProcess = new Map<object, () => void>()
  const resumeAll = (): void => {
    const resumes = [...resumesByProcess.values()]
    resumesByProcess.clear()
    for (const resume of resumes) resume()
  }
  return (process, resume) => {
    const check = authority?.leaseCheck?.()
    if (check === undefined) return false
    const isFirst = resumesByProcess.size === 0
    resumesByProcess.set(process, resume)
    if (isFirst) fork(Effect.map(check, resumeAll))
    return true
  }
}
