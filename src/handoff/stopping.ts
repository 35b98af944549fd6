/** Stops processes that may not continue on this node, and releases their names. */
import { Effect } from "effect"
import { deferringReplies } from "../process/callStack.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import type { Hosted } from "../model/hosted/hosted.ts"
import { forkInSlices } from "../util/slices.ts"
import { reportAbandoned } from "../storage/snapshots/droppedStates.ts"

/** Retry delay. */
export const SETTLE_MS = 50

/** How long a last commit continues without a quorum after a node has joined. That node counts only once it has answered. */
const FIRST_CONTACT_MS = 250

/** More first writes would keep the store from the changes of other processes. */
const MAX_FIRST_WRITES = 1000

/** A durable process with periodic snapshots may lose its last changes with a kill, but not at a graceful stop. */
export const needsLastCommit = ({ hosted, isAtomic, snapshots }: LocalProcess): boolean =>
  isAtomic || (hosted.durable === true && snapshots !== undefined)

/** Returns the processes that get no last commit: those beyond the limit which have only the state of `init`. */
const skipFirstWrites = (processes: ReadonlyArray<LocalProcess>): ReadonlySet<LocalProcess> => {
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
export const minorityOf = (core: Core): Minority => {
  const { processes } = core.parts

  /** Sworms without a quorum. Names of their processes stay registered, and start again with a quorum. */
  const outvoted = (): ReadonlyArray<Hosted> => [...processes.sworms()].filter((hosted) => !core.quorum.holds(hosted))

  /**
   * The processes that can close now. A prepared copy may be left with the only image of its process, so that copy serves before it
   * closes, provided that no other side can start its name.
   */
  function* startedOf(hosted: Hosted): Generator<LocalProcess> {
    const awaitsSources = core.quorum.isDeserted(hosted)
    for (const process of processes.of(hosted.id)) {
      if (process.status !== "starting" && !(awaitsSources && process.status === "prepared")) yield process
    }
  }

  /** Processes that are closing. Running operations on their names are not waited for: other nodes are about to start them. */
  const ending = new WeakSet<LocalProcess>()
  /** The ending processes that wait for their last commits. */
  const committing = new Set<LocalProcess>()

  /** Whether a close would drop the state. A node that has lost its lease parks its states for their next holders instead. */
  const holdsState = (process: LocalProcess): boolean =>
    (process.isServing || process.isFrozen) && core.parts.authority?.holds() !== false

  const report = (process: LocalProcess): void => reportAbandoned(core, process, "its sworm has lost its quorum")

  /**
   * If leaving nodes have ended the quorum, no other side can start the names yet, so stored processes get a last commit. Linked
   * processes don't wait for each other, since new nodes may form another side meanwhile.
   */
  const shutDownIfDeserted = (hosted: Hosted): void => {
    if (!core.parts.hasSnapshotStore || !core.quorum.isDeserted(hosted)) return
    const stored = [...startedOf(hosted)].filter((process) => needsLastCommit(process) && !ending.has(process))
    for (const process of stored) {
      ending.add(process)
      committing.add(process)
    }
    const skipped = skipFirstWrites(stored)
    const withState = new Set(stored.filter(holdsState))
    const shutDown = (process: LocalProcess): Effect.Effect<void> =>
      Effect.map(closeHere(core, process, !skipped.has(process)), () => {
        committing.delete(process)
        if (withState.has(process)) report(process)
      })
    deferringReplies(() => stored.forEach((process) => interruptTurns([process])))
    core.parts.fork(forkInSlices(stored, shutDown, core.quorum.withhold(hosted)))
  }

  const endLastCommits = (): void => {
    if (committing.size === 0) return
    const { parts: { authority, fork }, quorum } = core
    for (const hosted of [...processes.sworms()].filter((hosted) => !quorum.isDeserted(hosted))) {
      const waiting = [...committing].filter((process) => process.hosted === hosted)
      const close = (process: LocalProcess): void =>
        void (committing.delete(process) && fork(process.close("Shutdown")))
      waiting.filter(({ isAtomic, isFree }) => authority?.holds() === false || (isAtomic && !isFree)).forEach(close)
      const closeIfOutvoted = (): void => void (quorum.holds(hosted) || waiting.forEach(close))
      if (!quorum.holds(hosted)) fork(Effect.map(Effect.sleep(FIRST_CONTACT_MS), closeIfOutvoted))
    }
  }

  /** Marks a process as ending without a last commit, and reports that. Returns `false` if it is ending already. */
  const giveUp = (process: LocalProcess): boolean => {
    if (ending.has(process)) return false
    ending.add(process)
    if (holdsState(process)) report(process)
    return true
  }

  /** Takes no breaks, since no process may answer when the store accepts this node again. */
  const endAway = (): void => {
    const sworms = outvoted()
    sworms.forEach(shutDownIfDeserted)
    for (const process of sworms.flatMap((hosted) => [...startedOf(hosted)])) {
      if (giveUp(process)) core.parts.fork(Effect.andThen(process.close("Shutdown"), closeHere(core, process)))
    }
  }

  /** If the quorum returns meanwhile, it counts only once all processes are closing: other nodes may have started them. */
  const stop = (hosted: Hosted): Effect.Effect<void> =>
    Effect.suspend(() => {
      shutDownIfDeserted(hosted)
      const close = (process: LocalProcess) => giveUp(process) ? closeHere(core, process) : Effect.void
      return forkInSlices(startedOf(hosted), close, core.quorum.withhold(hosted))
    })

  const stopMinority = Effect.suspend(() =>
    core.parts.authority === undefined
      ? Effect.forEach(outvoted(), stop, { concurrency: "unbounded", discard: true })
      : Effect.sync(endAway)
  )

  return { endAway, endLastCommits, stopMinority }
}

/**
 * Closes processes in the order of a supervisor: the last started first. Linked processes close one after the other,
 * dependent ones before those they depend on; all others close concurrently.
 */
export const closeInOrder = (core: Core, processes: ReadonlyArray<LocalProcess>): Effect.Effect<void> => {
  const lines = new Map<unknown, Array<LocalProcess>>()
  for (const process of [...processes].reverse()) {
    const link = core.names.extras(process.sworm, process.name)?.link
    const line = link === undefined ? process : `${process.sworm}\n${link.names.join("\n")}`
    lines.set(line, [...lines.get(line) ?? [], process])
    const rank = ({ name }: LocalProcess): number => link?.names.indexOf(name) ?? 0
    if (link !== undefined) lines.get(line)!.sort((a, b) => rank(b) - rank(a))
  }
  // out of time: the rest closes concurrently, and releases its claims at once
  const abandon = (line: ReadonlyArray<LocalProcess>): Effect.Effect<void> =>
    Effect.sync(() => {
      for (const process of line) {
        core.parts.processes.remove(process)
        core.parts.fork(process.close("Shutdown"))
        release(core, process)
      }
    })
  const skipped = skipFirstWrites(processes)
  const closeLine = (line: ReadonlyArray<LocalProcess>): Effect.Effect<void> =>
    Effect.onInterrupt(
      Effect.forEach(line, (process) => closeHere(core, process, !skipped.has(process)), { discard: true }),
      () => abandon(line)
    )
  return Effect.suspend(() => {
    deferringReplies(() => lines.forEach(interruptTurns))
    return Effect.forEach(lines.values(), closeLine, { concurrency: "unbounded", discard: true })
  })
}

/**
 * Interrupts the turns that can be rolled back. This precedes every close, since a turn would otherwise commit with the error of a
 * callee that has closed first. The later processes of a line go on taking calls and casts, for the hooks of the earlier ones.
 */
const interruptTurns = (line: ReadonlyArray<LocalProcess>): void => {
  for (const process of line.slice(1)) if (process.isAtomic) process.ending.announceShutdown()
  for (const process of line.filter(({ isAtomic, isFree }) => isAtomic && !isFree)) {
    if (process === line[0]) process.ending.drain(true)
    for (const { fiber } of process.handlers.running) fiber?.interruptUnsafe()
  }
}

/** Releases the claim of the process, unless a later copy has replaced it. */
const release = (core: Core, { epoch, name, sworm }: LocalProcess): void => {
  const claim = core.names.entry(sworm, name)?.claim
  if (claim?.epoch === epoch && claim.mode !== "released") {
    core.names.apply(sworm, name, { _tag: "Release", successor: undefined })
  }
}

/** Stops a process and releases its name, which stays registered. Waits for a running operation on the name. */
const closeHere = (core: Core, process: LocalProcess, mayCommit = false): Effect.Effect<void> =>
  Effect.suspend((): Effect.Effect<void> => {
    const { name, sworm } = process
    const { processes } = core.parts
    if (processes.get(sworm, name) !== process) return Effect.void
    const hasState = process.isYetToStart ? process.late!.state !== undefined : process.isServing
    const closing = Effect.gen(function* () {
      if (mayCommit && hasState && needsLastCommit(process)) yield* process.lifecycle.freeze("shutdown")
      yield* process.close("Shutdown")
      processes.remove(process)
      release(core, process)
    })
    return core.operations.run(sworm, name, () => closing) ??
      Effect.andThen(Effect.sleep(SETTLE_MS), closeHere(core, process, mayCommit))
  })
