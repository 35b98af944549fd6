/**
 * The mailbox of a process: a bounded FIFO queue of the messages that could not begin when they came. When a handler
 * has finished, `processQueued` begins the next one, as fast as the node's pacer allows.
 *
 * A full mailbox rejects messages, and their calls fail with `MailboxFull`. A mailbox that is too slow for a call's
 * deadline rejects that call in the same way (`loadShedding.ts`).
 */
import { Effect, Exit } from "effect"
import type { Followers } from "../followers.ts"
import { attemptOfSend, type Probation } from "../lifecycle/probation.ts"
import { LoadShedding, shedIfStoreIsSlow, type StoringProcess } from "../load/loadShedding.ts"
import type { OwnerOf } from "../owner.ts"
import { isStackDeep } from "./callStack.ts"
import { type Envelope, isRead, rejectedCall, type WaitingProcess } from "./envelope.ts"
import { ExplicitCommit, selfEnvelope } from "./explicitCommits.ts"
import type { ProcessHandlers } from "./handlers.ts"
import { mailboxLimit } from "./mailboxLimits.ts"
import { beginTiming, endTiming, rejectAsStopped } from "./replies.ts"
import type { WaitGraph } from "./waitGraph.ts"

interface QueueingProcess extends StoringProcess, WaitingProcess {
  readonly owner: Pick<OwnerOf<this>, "awaitLease" | "census" | "fork" | "sends" | "timings">
  readonly probation: Probation | undefined
  readonly handlers: ProcessHandlers
  readonly mailbox: Mailbox
  readonly followers: Followers
  readonly existing: { readonly waits: WaitGraph | undefined }
  readonly selfDeletion: { stop(): void }
}

/** The bounded queue of the messages that wait for one process. */
export class Mailbox {
  readonly #process: QueueingProcess
  #queue: Array<Envelope> = []
  /** The reads that wait for a check of the store's server. They need no room, and no other message waits for them. */
  #heldReads: Set<Envelope> | undefined
  #shedding: LoadShedding | undefined
  /**
   * Whether the next queued message is waiting for the node's pacer, which spreads work over time so that the event
   * loop isn't blocked.
   */
  #isWaitingForPacer = false

  constructor(process: QueueingProcess) {
    this.#process = process
  }

  /** The queued messages, in order. */
  get queued(): ReadonlyArray<Envelope> {
    return this.#queue
  }

  add(envelope: Envelope, extraRoom = 0): void {
    const process = this.#process
    const queue = this.#queue
    if (queue.length >= mailboxLimit(process, extraRoom)) {
      if (envelope.expectsResponse !== false) process.owner.timings.refused(envelope.message, envelope.timing)
      return envelope.answer(rejectedCall(process, "MailboxFull", `${queue.length} messages wait already`))
    }
    if (!(this.#shedding ??= new LoadShedding(process)).admits(envelope)) {
      return process.owner.timings.refused(envelope.message, envelope.timing)
    }
    envelope.isDirect &&= false
    if (queue.length === 0) process.owner.census?.note(process)
    queue.push(envelope)
    this.#shedding.added(envelope)
    envelope.from?.waits.waitFor(process)
  }

  /** Queues a message while the first queued one is about to begin. */
  addAndPump(envelope: Envelope): void {
    this.add(envelope, 1)
    // The new message has already been admitted by the node's pacer, so the first queued message begins in its place.
    // Otherwise pacing alone could fill the mailbox.
    if (this.#isWaitingForPacer && !isStackDeep() && !this.#process.isStopDue) this.#beginNext()
    queueMicrotask(() => this.processQueued())
  }

  /**
   * Queues the turn that commits a stream's changes, even if the mailbox is full, since the changes have been made
   * already. The commit overtakes the waiting messages, whose handlers may feed the stream through a bounded queue.
   * During another commit, one waiting message goes first, so that the messages don't starve. With `isFirst`, the turn
   * precedes all messages, as the turn that waits for the start of `run` must.
   */
  addCommit(envelope: Envelope, isFirst: boolean): void {
    let messagesToSkip = this.#process.currentEnvelope?.message === ExplicitCommit ? 1 : 0
    const index = isFirst
      ? 0
      : this.#queue.findIndex(({ message }) => message !== ExplicitCommit && messagesToSkip-- === 0)
    this.#process.owner.census?.note(this.#process)
    this.#queue.splice(index < 0 ? this.#queue.length : index, 0, envelope)
    this.processQueued()
  }

  /** Routes a read again after `check`, unless it is removed meanwhile. */
  holdRead(read: Envelope, check: Effect.Effect<boolean>): void {
    ;(this.#heldReads ??= new Set()).add(read)
    this.#process.owner.fork?.(Effect.map(Effect.andThen(Effect.yieldNow, check), (isConfirmed) => {
      if (this.#heldReads?.delete(read) === true) route(this.#process, read, isConfirmed)
    }))
  }

  /** Removes a message from the queue without answering it. Returns `false` if the message is not queued. */
  remove(envelope: Envelope): boolean {
    const index = this.#queue.indexOf(envelope)
    if (index >= 0) this.#queue.splice(index, 1)
    else if (this.#heldReads?.delete(envelope) !== true) return false
    if (envelope.timing !== undefined) endTiming(this.#process, envelope, envelope.timing)
    if (envelope.from?.waits.waitingFor === this.#process) envelope.from.waits.waitFor(undefined)
    return true
  }

  takeAll(): Array<Envelope> {
    const envelopes = this.#queue
    this.#queue = []
    for (const { from } of envelopes) from?.waits.waitFor(undefined)
    const heldReads = this.#heldReads
    this.#heldReads = undefined
    return heldReads === undefined ? envelopes : [...envelopes, ...heldReads]
  }

  /** Begins queued messages until a handler has to be awaited. A pending `stop` takes precedence over the messages. */
  processQueued(): void {
    while (this.#mayBeginNext) {
      if (this.#process.isStopDue) return this.#process.selfDeletion.stop()
      if (this.#queue.length === 0) return void (this.#shedding = undefined)
      if (isStackDeep()) return queueMicrotask(() => this.processQueued())
      if (this.#process.loadMonitor.pacer.isBusy) return this.#pumpAfterPacer()
      if (!this.#beginNext()) return
    }
  }

  get #mayBeginNext(): boolean {
    return this.#process.status === "running" && this.#process.handlers.mayBegin(this.#queue[0])
  }

  #pumpAfterPacer(): void {
    if (this.#isWaitingForPacer) return
    this.#isWaitingForPacer = true
    const run = (): void => {
      this.#isWaitingForPacer = false
      this.processQueued()
    }
    this.#process.loadMonitor.pacer.admitted.add({ run })
  }

  /** Begins or rejects the first queued message. Returns `false` if the message has to wait. */
  #beginNext(): boolean {
    const process = this.#process
    if (!this.#mayBeginNext || this.#queue.length === 0) return false
    const mayHandle = process.mayHandle(this.#queue[0])
    if (!mayHandle && waitsForLease(process)) return false
    if (mayHandle && process.snapshots?.row?.status === "exposed") {
      process.snapshots.row.becomeLoaded()
      process.handlers.begin(selfEnvelope(() => Exit.void, () => {}))
      return true
    }
    const envelope = this.#queue.shift()!
    this.#shedding?.begins(envelope)
    if (!mayHandle) rejectAsStopped(process, envelope)
    else if (isRead(envelope) && process.handlers.mayRead) process.handlers.read(envelope)
    else if (isRead(envelope) && envelope.hasWaitedForStore !== true) this.#storeStateForRead(envelope)
    else process.handlers.begin(envelope)
    this.#shedding?.served()
    return true
  }

  /**
   * Runs an empty turn that stores the state, before a read-only message that needs a stored state. If the read itself
   * were that turn, a slow read would block the mailbox.
   */
  #storeStateForRead(read: Envelope): void {
    read.hasWaitedForStore = true
    this.#process.owner.census?.note(this.#process)
    this.#queue.unshift(read)
    const answer: Envelope["answer"] = (exit) =>
      void (exit._tag === "Failure" && this.#process.cancel(read) && read.answer(exit))
    this.#process.handlers.begin(selfEnvelope(() => Exit.void, answer))
  }

  /**
   * Starts the queued read-only messages that have waited for a first snapshot, concurrently with the current message.
   */
  readQueued(): void {
    const process = this.#process
    if (process.status !== "running" || process.isFree || !process.mayHandle()) return
    for (const envelope of this.queued.filter(isRead)) {
      if (process.cancel(envelope)) process.handlers.read(envelope)
    }
  }
}

// ---- admission
//
// Decides what becomes of a message that reaches a process. Its handler runs immediately if no message runs or waits;
// otherwise it goes into the mailbox.
//
// Failure cases:
// - A closed process, or a process whose node has lost the quorum, fails calls with `Stopped`. A paused process fails
//   them with `Crashed`.
// - A call to a process that waits for the caller, directly or through others, would be a deadlock: it fails with
//   `Reentrant`. A process declared `reentrant` handles it while its own handler waits.

/** The process whose messages `receiveBatch` is queueing. */
let batchingProcess: QueueingProcess | undefined

/** Handles, queues or rejects a message that has reached a process. */
export const admit = (process: QueueingProcess, envelope: Envelope): void => {
  const { message } = envelope
  if (message.isStoredSendsMessage === true) {
    if (process.owner.sends?.rejectsOtherServer(process, envelope) === true || submitToProbation(process, envelope)) {
      return
    }
  }
  if (message.untimed! > 0) message.untimed!--
  else beginTiming(process, envelope)
  route(process, envelope, false)
}

const route = (process: QueueingProcess, envelope: Envelope, isChecked: boolean): void => {
  const { message } = envelope
  if (!process.mayHandle(envelope)) {
    // A view and a reentrant call bypass the mailbox, so they can't wait there.
    const mayWait = message.view === undefined && !isCycle(process, envelope) &&
      waitsForLease(process)
    return mayWait ? enqueue(process, envelope) : rejectAsStopped(process, envelope)
  }
  if (process.loadMonitor.store.isSlow && shedIfStoreIsSlow(process, envelope)) return
  const { handlers, status, waiting } = process
  if (message.view !== undefined) return process.followers.show(envelope, message.view)
  if (batchingProcess === process && process.isMovable) return process.mailbox.add(envelope)
  if (isRead(envelope)) {
    const isServing = status === "running" && !process.isStopDue
    const check = isChecked || status === "closed" ? undefined : process.snapshots?.checkRead()
    if (check !== undefined) return process.mailbox.holdRead(envelope, check)
    if (isServing && (handlers.mayRead || isCycle(process, envelope))) return handlers.read(envelope)
  }
  if (message.isStoredSendsMessage === true && (waiting > 0 || status !== "running" || !handlers.mayBegin(envelope))) {
    if (process.owner.sends?.respondWithoutTurn(process, envelope) === true) return
  }
  if (status === "running" && handlers.mayBegin(waiting === 0 ? envelope : process.mailbox.queued[0])) {
    const mayBeginNow = !isStackDeep() && waiting === 0 && !isRead(envelope) &&
      process.snapshots?.row?.status !== "exposed"
    return mayBeginNow ? handlers.begin(envelope) : process.mailbox.addAndPump(envelope)
  }
  enqueue(process, envelope)
}

/** Queues a message that can't begin now, unless the process is closed or refuses messages. */
const enqueue = (process: QueueingProcess, envelope: Envelope): void => {
  if (process.status === "closed") return envelope.answer(rejectedCall(process, "Stopped", ""))
  const refusal = process.lifecycle.refusal
  if (refusal !== undefined) return envelope.answer(refusal)
  if (isCycle(process, envelope)) return handleReentrantCall(process, envelope)
  process.mailbox.add(envelope)
  if (needsWake(process) && !waitsForLease(process)) process.lifecycle.wake()
}

const needsWake = ({ status, waiting }: QueueingProcess): boolean => status === "passive" && waiting > 0

/** Whether the node is checking its lease. If so, the queued messages continue afterwards, and no `init` runs before. */
const waitsForLease = (process: QueueingProcess): boolean =>
  process.owner.awaitLease?.(process, () => {
    if (!needsWake(process)) process.processQueued()
    else if (!waitsForLease(process) && process.mayHandle(process.queued[0])) process.lifecycle.wake()
  }) === true

/**
 * Queues several messages before any of them is handled, since one message may cancel the timer that has sent another.
 */
export const receiveBatch = (process: QueueingProcess, receive: () => void): void => {
  batchingProcess = process
  try {
    receive()
  } finally {
    batchingProcess = undefined
  }
  if (!needsWake(process)) process.processQueued()
  else if (!waitsForLease(process)) process.lifecycle.wake()
}

const isCycle = ({ existing }: QueueingProcess, envelope: Envelope): boolean =>
  existing.waits?.isCycle(envelope) === true

const handleReentrantCall = (process: QueueingProcess, envelope: Envelope): void => {
  // The handler of a send is never reentered, since the reentrant call would commit half of the send's changes.
  const isReentrant = process.options.reentrant && process.currentEnvelope?.message.isStoredSendsMessage !== true
  // After a `stop`, only calls that stem from the process's own running handler are let in. The deletion of the process
  // would erase the changes of any other caller.
  if (isReentrant && process.isStopDue && !process.existing.waits!.hasHandlerInChain(envelope.chain)) {
    return envelope.answer(
      rejectedCall(
        process,
        "Reentrant",
        "it has called stop, and waits for its own caller. Make the call before the stop"
      )
    )
  }
  if (isReentrant && process.isResident) {
    return process.handlers.beginNested(envelope, process.existing.waits!.untilAllWaiting)
  }
  const advice = process.options.reentrant ? "or use cast" : "use cast, or declare its type `reentrant`"
  envelope.answer(rejectedCall(process, "Reentrant", `it waits for its own caller: fork the call, ${advice}`))
}

/**
 * After a failover, passes a send to the process's `Probation`, which delivers or rejects it later, since the send may
 * have killed the previous node. Returns whether the probation has taken the send.
 */
const submitToProbation = (process: QueueingProcess, envelope: Envelope): boolean => {
  if (process.probation === undefined || envelope.isAdmitted === true || !process.isServing) return false
  const attempt = attemptOfSend(process, envelope, (envelope) => admit(process, envelope))
  if (attempt !== undefined) process.probation.attempt(attempt)
  return attempt !== undefined
}
