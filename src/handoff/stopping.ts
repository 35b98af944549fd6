/** Stops processes that may not continue on this node, and releases their names. */
import { Effect } from "effect"
import { deferringReplies } from "../process/callStack.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import type { Hosted } from "../model/hosted/hosted.ts"
import { forkInSlices } from "../util/slices.ts"
import { type FinalStates, needsLastCommit } from "../storage/snapshots/finalStates.ts"

type Processes = ReadonlyArray<LocalProcess>

/** Retry delay. */
export const SETTLE_MS = 50

/** How long a last commit continues without a quorum after a node has joined. That node counts only once it has answered. */
const FIRST_CONTACT_MS = 250

/** More first writes would keep the store from the changes of other processes. */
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
  readonly endAway: () => void
  /**
   * Gives up the last commits in sworms that are no longer deserted: if another side could start the names, or if the returning
   * quorum would commit a turn whose calls were refused.
   */
  readonly endLastCommits: () => void
  readonly stopMinority: Effect.Effect<void>
}

/** Stops the processes of sworms without a quorum. */
export const minorityOf = (core: Core, finalStates: FinalStates): Minority => {
  const { parts: { authority, fork, processes }, quorum } = core

  /** Sworms without a quorum. Names of their processes stay registered, and start again with a quorum. */
  const outvoted = (): ReadonlyArray<Hosted> => [...processes.sworms()].filter((hosted) => !quorum.holds(hosted))

  /**
   * The processes that can close now. A prepared copy may be left with the only image of its process, so that copy serves before it
   * closes, provided that no other side can start its name.
   */
  function* startedOf(hosted: Hosted): Generator<LocalProcess> {
    const awaitsSources = quorum.isDeserted(hosted)
    for (const process of processes.of(hosted.id)) {
      if (process.status !== "starting" && !(awaitsSources && process.status === "prepared")) yield process
    }
  }

  /** Processes that are closing. Running operations on their names are not waited for: other nodes are about to start them. */
  const ending = new WeakSet<LocalProcess>()
  /** The ending processes that wait for their last commits. */
  const committing = new Set<LocalProcess>()

  /**
   * If leaving nodes have ended the quorum, no other side can start the names yet, so stored processes get a last commit. Linked
   * processes don't wait for each other, since new nodes may form another side meanwhile.
   */
  const shutDownIfDeserted = (hosted: Hosted): void => {
    if (!core.parts.hasSnapshotStore || !quorum.isDeserted(hosted)) return
    const stored = [...startedOf(hosted)].filter((process) => needsLastCommit(process) && !ending.has(process))
    for (const process of stored) {
      ending.add(process)
      committing.add(process)
    }
    const skipped = skipFirstWrites(stored)
    const shutDown = (process: LocalProcess): Effect.Effect<void> =>
      Effect.map(finalStates.exitWhenFree(process, "deserted", !skipped.has(process)), () => committing.delete(process))
    deferringReplies(() => stored.forEach((process) => interruptTurns([process])))
    fork(forkInSlices(stored, shutDown, quorum.withhold(hosted)))
  }

  const endLastCommits = (): void => {
    if (committing.size === 0) return
    for (const hosted of [...processes.sworms()].filter((hosted) => !quorum.isDeserted(hosted))) {
      const waiting = [...committing].filter((process) => process.hosted === hosted)
      const close = (process: LocalProcess): void =>
        void (committing.delete(process) && fork(finalStates.close(process, "deserted")))
      waiting.filter(({ isAtomic, isFree }) => authority?.holds() === false || (isAtomic && !isFree)).forEach(close)
      const closeIfOutvoted = (): void => void (quorum.holds(hosted) || waiting.forEach(close))
      if (!quorum.holds(hosted)) fork(Effect.map(Effect.sleep(FIRST_CONTACT_MS), closeIfOutvoted))
    }
  }

  /** Marks a process as ending without a last commit. Returns `false` if it is ending already. */
  const giveUp = (process: LocalProcess): boolean => !ending.has(process) && ending.add(process) !== undefined

  const cause = () => authority?.holds() === false ? "noLease" : "noQuorum"
  const exit = (process: LocalProcess): Effect.Effect<void> => finalStates.exitWhenFree(process, cause())

  /** Takes no breaks, since no process may answer when the store accepts this node again. */
  const endAway = (): void => {
    const sworms = outvoted()
    sworms.forEach(shutDownIfDeserted)
    for (const process of sworms.flatMap((hosted) => [...startedOf(hosted)])) {
      if (giveUp(process)) fork(Effect.andThen(finalStates.close(process, cause()), exit(process)))
    }
  }

  /** If the quorum returns meanwhile, it counts only once all processes are closing: other nodes may have started them. */
  const stop = (hosted: Hosted): Effect.Effect<void> =>
    Effect.suspend(() => {
      shutDownIfDeserted(hosted)
      const close = (process: LocalProcess) => giveUp(process) ? exit(process) : Effect.void
      return forkInSlices(startedOf(hosted), close, quorum.withhold(hosted))
    })

  const stopMinority = Effect.suspend(() =>
    authority === undefined
      ? Effect.forEach(outvoted(), stop, { concurrency: "unbounded", discard: true })
      : Effect.sync(endAway)
  )

  return { endAway, endLastCommits, stopMinority }
}

/**
 * Closes processes in the order of a supervisor: the last started first. Linked processes close one after the other,
 * dependent ones before those they depend on; all others close concurrently.
 */
export const closeInOrder = (core: Core, finalStates: FinalStates, processes: Processes): Effect.Effect<void> => {
  const lines = new Map<unknown, Array<LocalProcess>>()
  for (const process of [...processes].reverse()) {
    const link = core.names.extras(process.sworm, process.name)?.link
    const line = link === undefined ? process : `${process.sworm}\n${link.names.join("\n")}`
    const rank = ({ name }: LocalProcess): number => link?.names.indexOf(name) ?? 0
    lines.set(line, [...lines.get(line) ?? [], process].sort((a, b) => rank(b) - rank(a)))
  }
  const abandon = (line: Processes): Effect.Effect<void> =>
    Effect.sync(() => line.forEach((process) => finalStates.exit(process, "outOfTime")))
  const skipped = skipFirstWrites(processes)
  const leave = (process: LocalProcess) => finalStates.exitWhenFree(process, "leaving", !skipped.has(process))
  const closeLine = (line: Processes): Effect.Effect<void> =>
    Effect.onInterrupt(Effect.forEach(line, leave, { discard: true }), () => abandon(line))
  return Effect.suspend(() => {
    deferringReplies(() => lines.forEach(interruptTurns))
    return Effect.forEach(lines.values(), closeLine, { concurrency: "unbounded", discard: true })
  })
}

/**
 * Interrupts the turns that can be rolled back. This precedes every close, since a turn would otherwise commit with the error of a
 * callee that has closed first. The later processes of a line go on taking calls and casts, for the hooks of the earlier ones.
 */
const interruptTurns = (line: Processes): void => {
  for (const process of line.slice(1)) if (process.isAtomic) process.ending.announceShutdown()
  for (const process of line.filter(({ isAtomic, isFree }) => isAtomic && !isFree)) {
    if (process === line[0]) process.ending.drain(true)
    for (const { fiber } of process.handlers.running) fiber?.interruptUnsafe()
  }
}
