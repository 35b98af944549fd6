/** Stops processes that may not continue on this node, and releases their names. */
import { Effect } from "effect"
import { deferringReplies } from "../process/callStack.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import type { Hosted } from "../model/hosted/hosted.ts"
import { forkInSlices } from "../util/slices.ts"
import { type FinalStates, needsLastCommit } from "../storage/snapshots/finalStates.ts"

type Processes = ReadonlyArray<LocalProcess>

/** The delay between checks while processes are still starting, moving or stopping. */
export const SETTLE_MS = 50

/**
 * How long a last commit continues without a quorum after a node has joined. That node counts towards the quorum only
 * once it has responded.
 */
const FIRST_CONTACT_MS = 250

/**
 * The maximum number of unused processes whose initial state is stored at shutdown. More writes would delay the commits
 * of processes with real changes.
 */
const MAX_FIRST_WRITES = 1000

/** Returns the processes that get no last commit: those beyond the limit which have only the state of `init`. */
const skipFirstWrites = (processes: Processes): ReadonlySet<LocalProcess> => {
  const skipped = processes.filter(({ isAtomic, isFree, snapshots, type }) =>
    isAtomic && isFree && snapshots!.packed === undefined && type.implementation?.run === undefined
  ).slice(MAX_FIRST_WRITES)
  const text =
    `The states of ${skipped.length} processes that have had no turn are not stored: init will create them again`
  skipped[0]?.warn(text, "first writes")
  return new Set(skipped)
}

interface Minority {
  /** Begins to close processes whose names the store has given to other nodes, in the background. */
  readonly closeReassigned: () => void
  /**
   * Abandons the last commits in sworms that are no longer deserted. A commit is abandoned if another side of a
   * partition could start the name, or if the returning quorum would commit a turn whose calls were rejected.
   */
  readonly abandonLastCommits: () => void
  readonly stopMinority: Effect.Effect<void>
}

/** Stops the processes of sworms without a quorum. */
export const minorityOf = (core: Core, finalStates: FinalStates): Minority => {
  const { parts: { authority, fork, processes }, quorum } = core

  /** Returns the sworms without a quorum. Their processes stay registered, and start again when the quorum returns. */
  const swormsWithoutQuorum = (): ReadonlyArray<Hosted> =>
    [...processes.sworms()].filter((hosted) => !quorum.holds(hosted))

  /**
   * Yields the processes that can close now. A prepared instance may have the only image of its process, so it serves
   * before it closes, provided that no other side can start its name.
   */
  function* closableProcesses(hosted: Hosted): Generator<LocalProcess> {
    const awaitsSources = quorum.isDeserted(hosted)
    for (const process of processes.of(hosted.id)) {
      if (process.status !== "starting" && !(awaitsSources && process.status === "prepared")) yield process
    }
  }

  /**
   * The processes that are closing. They don't wait for running operations on their names, because other nodes are
   * about to start them.
   */
  const endingProcesses = new WeakSet<LocalProcess>()
  /** The ending processes that wait for their last commits. */
  const committingProcesses = new Set<LocalProcess>()

  /**
   * If leaving nodes have ended the quorum, no other side can start the names yet, so stored processes get a last commit. Linked
   * processes don't wait for each other, since new nodes may form another side meanwhile.
   */
  const shutDownIfDeserted = (hosted: Hosted): void => {
    if (!core.parts.hasSnapshotStore || !quorum.isDeserted(hosted)) return
    const stored = [...closableProcesses(hosted)].filter((process) =>
      needsLastCommit(process) && !endingProcesses.has(process)
    )
    for (const process of stored) {
      endingProcesses.add(process)
      committingProcesses.add(process)
    }
    const skipped = skipFirstWrites(stored)
    const shutDown = (process: LocalProcess): Effect.Effect<void> =>
      Effect.map(
        finalStates.exitWhenFree(process, "deserted", !skipped.has(process)),
        () => committingProcesses.delete(process)
      )
    deferringReplies(() => stored.forEach((process) => interruptTurns([process])))
    fork(forkInSlices(stored, shutDown, quorum.withhold(hosted)))
  }

  const abandonLastCommits = (): void => {
    if (committingProcesses.size === 0) return
    for (const hosted of [...processes.sworms()].filter((hosted) => !quorum.isDeserted(hosted))) {
      const waiting = [...committingProcesses].filter((process) => process.hosted === hosted)
      const close = (process: LocalProcess): void =>
        void (committingProcesses.delete(process) && fork(finalStates.close(process, "deserted")))
      waiting.filter(({ isAtomic, isFree }) => authority?.holds() === false || (isAtomic && !isFree)).forEach(close)
      const closeIfNoQuorum = (): void => void (quorum.holds(hosted) || waiting.forEach(close))
      if (!quorum.holds(hosted)) fork(Effect.map(Effect.sleep(FIRST_CONTACT_MS), closeIfNoQuorum))
    }
  }

  /** Marks a process as ending without a last commit. Returns `false` if it is ending already. */
  const markAsEnding = (process: LocalProcess): boolean =>
    !endingProcesses.has(process) && endingProcesses.add(process) !== undefined

  const cause = () => authority?.holds() === false ? "noLease" : "noQuorum"
  const exit = (process: LocalProcess): Effect.Effect<void> => finalStates.exitWhenFree(process, cause())

  /**
   * Closes all processes without yielding, because no process may still respond when the store accepts this node again.
   */
  const closeReassigned = (): void => {
    const sworms = swormsWithoutQuorum()
    sworms.forEach(shutDownIfDeserted)
    for (const process of sworms.flatMap((hosted) => [...closableProcesses(hosted)])) {
      if (markAsEnding(process)) fork(Effect.andThen(finalStates.close(process, cause()), exit(process)))
    }
  }

  /** If the quorum returns meanwhile, it counts only once all processes are closing: other nodes may have started them. */
  const stop = (hosted: Hosted): Effect.Effect<void> =>
    Effect.suspend(() => {
      shutDownIfDeserted(hosted)
      const close = (process: LocalProcess) => markAsEnding(process) ? exit(process) : Effect.void
      return forkInSlices(closableProcesses(hosted), close, quorum.withhold(hosted))
    })

  const stopMinority = Effect.suspend(() =>
    authority === undefined
      ? Effect.forEach(swormsWithoutQuorum(), stop, { concurrency: "unbounded", discard: true })
      : Effect.sync(closeReassigned)
  )

  return { closeReassigned, abandonLastCommits, stopMinority }
}

/**
 * Closes processes in the order of a supervisor: the last started first. Linked processes close one after the other,
 * dependent ones before those they depend on; all others close concurrently.
 */
export const closeInOrder = (core: Core, finalStates: FinalStates, processes: Processes): Effect.Effect<void> => {
  const sequences = new Map<unknown, Array<LocalProcess>>()
  for (const process of [...processes].reverse()) {
    const link = core.names.extras(process.sworm, process.name)?.link
    const sequence = link === undefined ? process : `${process.sworm}\n${link.names.join("\n")}`
    const rank = ({ name }: LocalProcess): number => link?.names.indexOf(name) ?? 0
    sequences.set(sequence, [...sequences.get(sequence) ?? [], process].sort((a, b) => rank(b) - rank(a)))
  }
  const abandon = (sequence: Processes): Effect.Effect<void> =>
    Effect.sync(() => sequence.forEach((process) => finalStates.exit(process, "outOfTime")))
  const skipped = skipFirstWrites(processes)
  const leave = (process: LocalProcess) => finalStates.exitWhenFree(process, "leaving", !skipped.has(process))
  const closeSequence = (sequence: Processes): Effect.Effect<void> =>
    Effect.onInterrupt(Effect.forEach(sequence, leave, { discard: true }), () => abandon(sequence))
  return Effect.suspend(() => {
    deferringReplies(() => sequences.forEach(interruptTurns))
    return Effect.forEach(sequences.values(), closeSequence, { concurrency: "unbounded", discard: true })
  })
}

/**
 * Interrupts the turns that can be rolled back. This precedes every close, since a turn would otherwise commit with the
 * error of a callee that has closed first. The later processes of a sequence still accept calls and casts, because the
 * hooks of the earlier processes may need them.
 */
const interruptTurns = (sequence: Processes): void => {
  for (const process of sequence.slice(1)) if (process.isAtomic) process.ending.announceShutdown()
  for (const process of sequence.filter(({ isAtomic, isFree }) => isAtomic && !isFree)) {
    if (process === sequence[0]) process.ending.drain(true)
    for (const { fiber } of process.handlers.running) fiber?.interruptUnsafe()
  }
}
