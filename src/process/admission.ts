/**
 * Decides what becomes of a message that reaches a process. Its handler runs immediately if no message runs or waits;
 * otherwise it goes into the mailbox.
 *
 * Faults:
 * - A closed process, or one whose node has lost the quorum, fails calls with `Stopped`; one that pauses, with `Crashed`.
 * - A call to a process that waits for the caller, directly or through others, would be a deadlock: it fails with
 *   `Reentrant`. A process declared `reentrant` handles it while its own handler waits.
 */
import { attemptOfSend, type Probation } from "./attempts.ts"
import { isStackDeep } from "./callStack.ts"
import { callError, type Envelope, isRead } from "./envelope.ts"
import type { Followers } from "./followers.ts"
import type { ProcessHandlers } from "./handlers.ts"
import type { Mailbox } from "./mailbox.ts"
import { beginTiming, refuse } from "./replies.ts"
import { shedsForStore, type StoringProcess } from "./shedding.ts"
import type { WaitGraph } from "./waitGraph.ts"
import type { Lifecycle } from "./lifecycle.ts"

interface AdmittingProcess extends StoringProcess {
  readonly probation: Probation | undefined
  readonly handlers: Pick<ProcessHandlers, "begin" | "beginNested" | "hasBegunAny" | "mayBegin" | "mayRead" | "read">
  readonly mailbox: Pick<Mailbox, "add" | "addAndPump" | "queued">
  readonly followers: Pick<Followers, "show">
  readonly lifecycle: StoringProcess["lifecycle"] & Pick<Lifecycle<never>, "refusal">
  readonly existing: { readonly waits: WaitGraph | undefined }
}

/** The process whose messages `gather` is queueing. */
let gathering: AdmittingProcess | undefined

export const admit = (process: AdmittingProcess, envelope: Envelope): void => {
  const { message } = envelope
  if (message.isOfSends === true && holdsBack(process, envelope)) return
  if (message.untimed! > 0) message.untimed!--
  else beginTiming(process, envelope)
  if (!process.mayHandle(envelope)) return refuse(process, envelope)
  if (process.workload.store.isSlow && shedsForStore(process, envelope)) return
  const { handlers, status, waiting } = process
  if (message.view !== undefined) return process.followers.show(envelope, message.view)
  if (gathering === process && process.isMovable) return process.mailbox.add(envelope)
  if (isRead(envelope)) {
    const isServing = status === "running" && !process.isStopDue
    if (isServing && (handlers.mayRead || isCycle(process, envelope))) return handlers.read(envelope)
  }
  if (status === "running" && handlers.mayBegin(waiting === 0 ? envelope : process.mailbox.queued[0])) {
    const isNext = !isStackDeep() && waiting === 0 && !isRead(envelope)
    return isNext ? handlers.begin(envelope) : process.mailbox.addAndPump(envelope)
  }
  if (status === "closed") return envelope.answer(callError(process, "Stopped", ""))
  const refusal = process.lifecycle.refusal
  if (refusal !== undefined) return envelope.answer(refusal)
  if (isCycle(process, envelope)) return reenter(process, envelope)
  process.mailbox.add(envelope)
  if (process.status === "passive" && process.waiting > 0) process.lifecycle.wake()
}

/** Receives several messages, and handles none before all are queued: one may clear the timer that sent another. */
export const gather = (process: AdmittingProcess, receive: () => void): void => {
  gathering = process
  try {
    receive()
  } finally {
    gathering = undefined
  }
  if (process.status === "passive" && process.waiting > 0) process.lifecycle.wake()
  else process.pump()
}

const isCycle = ({ existing }: AdmittingProcess, envelope: Envelope): boolean =>
  existing.waits?.isCycle(envelope) === true

const reenter = (process: AdmittingProcess, envelope: Envelope): void => {
  // a reentrant call would commit half of a send
  const isReentrant = process.options.reentrant && process.atHand?.message.isOfSends !== true
  if (isReentrant && process.isResident) {
    return process.handlers.beginNested(envelope, process.isAtomic ? process.existing.waits!.allWaiting : undefined)
  }
  const how = `fork the call${
    process.options.reentrant ? ", or use cast" : ", use cast, or declare its type `reentrant`"
  }`
  envelope.answer(callError(process, "Reentrant", `it waits for its own caller: ${how}`))
}

/** Whether a probation has taken this send, to deliver or answer it later. */
const holdsBack = (process: AdmittingProcess, envelope: Envelope): boolean => {
  if (process.probation === undefined || envelope.isAdmitted === true || !process.isServing) return false
  const attempt = attemptOfSend(process, envelope, (envelope) => admit(process, envelope))
  if (attempt !== undefined) process.probation.attempt(attempt)
  return attempt !== undefined
}
