/**
 * The engine's side of a process: renews its claim when it restarts, ends its registration, and stores its timers,
 * links and groups.
 */
import { Deferred, Effect, Exit } from "effect"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { dueAt } from "../protocol/rules/durableNames.ts"
import { areSameTimers, ownId } from "../protocol/rules/timers.ts"
import { describe } from "../util/describe.ts"
import { countProcess } from "../util/immediate.ts"
import { AnswerExpiry } from "../process/answerExpiry.ts"
import type { LocalProcess, ProcessOwner } from "../process/localProcess.ts"
import type { Residency } from "../process/passivation.ts"
import type { SnapshotQueue } from "../process/snapshotQueue.ts"
import type { ClaimOutcome } from "../process/commits.ts"
import type { TimerQueue } from "../process/timerQueue.ts"
import type { Core } from "../node/core.ts"
import type { DurableNames } from "../durable/durableNames.ts"
import type { GivenUps } from "./givenUp.ts"
import type { OutdatedCopies } from "./outdatedCopies.ts"
import type { Links } from "./links.ts"
import { overtake } from "./soleCopies.ts"
import type { StoredEnds } from "../durable/storedEnds.ts"
import { CLOSE_MS, type Ends } from "../registration/unregister.ts"
import { moveOn } from "../handoff/moveOn.ts"
import type { Mover } from "../handoff/source.ts"
import type { Snapshots } from "../snapshots/ownSnapshots.ts"

export interface OwnerParts {
  readonly core: Core
  readonly ends: Ends
  readonly mover: Mover
  readonly links: Links
  readonly givenUps: GivenUps
  readonly timers: TimerQueue
  readonly residency: Residency
  readonly snapshots: Snapshots
  readonly snapshotQueue: SnapshotQueue
  readonly durable: DurableNames
  readonly storedEnds: StoredEnds
  readonly outdated: OutdatedCopies
  readonly arrived: (process: LocalProcess, how: "started" | "moved") => void
}

/** Limit for the answers to messages with a key that a process remembers, and the same as a share of `maxStateBytes`. */
const MAX_ANSWER_BYTES = 4 * 1024 * 1024
const ANSWERS_SHARE = 1 / 4

/** How long the answer of a handler that has called `stop` waits for an external store. */
const END_MS = 10_000

/** Processes with durable names that have ended by themselves, and whether the external store has accepted that. */
const acceptedEnds = new WeakMap<LocalProcess, Deferred.Deferred<boolean>>()

/** `parts` is a function, since the parts are created after the owner. */
export const ownerOf = (parts: () => OwnerParts): ProcessOwner =>
  ownerWith(
    parts,
    new AnswerExpiry((effect) => parts().core.parts.fork(effect))
  )

const arm = ({ core, timers }: OwnerParts, process: LocalProcess): void =>
  timers.replace(process, process.alarmsOf(core.names.extras(process.sworm, process.name)?.timers ?? []))

const keepClaim = ({ durable, outdated }: OwnerParts, process: LocalProcess): Effect.Effect<ClaimOutcome> => {
  if (!durable.keeps(process.sworm)) return Exit.succeed("kept")
  return Effect.match(durable.settled(process.sworm, process.name, "store"), {
    onFailure: () => "not kept",
    onSuccess: (outcome) => outcome === "written" && !outdated.has(process) ? "kept" : "superseded"
  })
}

const ownerWith = (parts: () => OwnerParts, answers: AnswerExpiry): ProcessOwner => ({
  get node() {
    return parts().core.parts.node
  },
  guard: (hosted) => parts().core.quorum.needsCheck(hosted) ? () => parts().core.quorum.holds(hosted) : undefined,
  admits: (process, epoch) => parts().core.parts.authority?.admits(process, epoch) ?? true,
  continuityOf: (process) => {
    const { names, forked } = parts().core
    return forked.has(process) ? undefined : names.entry(process.sworm, process.name)?.claim?.continuity
  },
  overtake: (process, stored) => overtake(parts().core, process, stored),
  nowMs: () => parts().core.parts.nowMs(),
  wallMs: () => parts().core.parts.wallMs(),
  get timings() {
    return parts().core.parts.timings
  },
  renew: (process) => {
    const { core } = parts()
    const { isFollowing, name, sworm } = process
    const { processes, stamps, wallMs } = core.parts
    const claim = core.names.entry(sworm, name)?.claim
    if (claim?.mode !== "live" || processes.get(sworm, name) !== process) return undefined
    const epoch = core.names.nextEpoch(sworm, name)
    // with a snapshot after each call, the state has all acknowledged ones: its lineage goes on, and callers may retry.
    // That also holds before the first snapshot, when nothing is acknowledged
    const { snapshots } = process
    const isUnbroken = snapshots?.isEachCall === true &&
      (snapshots.packed !== undefined || extrasOf(claim).replicas === undefined)
    const continuity = isUnbroken ? claim.continuity : stamps.next(wallMs())
    const { link } = extrasOf(claim)
    const restarted = link === undefined ? undefined : core.linkedFailures.restarted(process, link, !isFollowing)
    core.names.apply(sworm, name, { _tag: "Restart", epoch, continuity, link: restarted })
    return epoch
  },
  crashed: (process, exit) => {
    const { core } = parts()
    const { name, sworm } = process
    core.reports.emit({ _tag: "Crashed", ref: process.ref, detail: describe(exit) }, exit.cause)
    const claim = core.names.entry(sworm, name)?.claim
    // an immediate restart shows in the next epoch anyway
    if (process.options.backoff === undefined || process.spec.restart === "temporary" || claim?.mode !== "live") return
    core.names.apply(sworm, name, { _tag: "Change", change: { _tag: "Crashed" } })
  },
  ended: (process, how, detail) => {
    const { core, ends, givenUps, storedEnds } = parts()
    const { name, sworm } = process
    const { authority, fork, processes } = core.parts
    if (processes.get(sworm, name) !== process) return
    countProcess()
    const reason = how === "Ended" ? "Ended" : "Crashed"
    const accepted = authority !== undefined && process.hosted.names === "durable"
      ? Deferred.makeUnsafe<boolean>()
      : undefined
    if (accepted !== undefined) acceptedEnds.set(process, accepted)
    const end = (): void => {
      const claim = core.names.entry(sworm, name)?.claim
      core.closings.mark(process)
      ends.writeTombstone(sworm, name, how)
      if (accepted !== undefined) {
        fork(
          Deferred.complete(accepted, Effect.orElseSucceed(storedEnds.isFinal(sworm, name, process.epoch), () => false))
        )
      }
      if (how === "GivenUp" && claim !== undefined) givenUps.note(sworm, name, claim, detail)
      processes.remove(process)
      const { ref } = process
      core.reports.emit(how === "GivenUp" ? { _tag: "GivenUp", ref, detail } : { _tag: "Stopped", ref })
    }
    // an answer that waits for the end must not wait for a slow `stop` hook: the name is marked until that is over
    const close = (): Effect.Effect<unknown> =>
      accepted === undefined
        ? process.close(reason)
        : Effect.timeoutOption(core.closings.close(process, reason), CLOSE_MS)
    // an external store starts the next copy as soon as the name is free, so this one closes first
    const last = authority === undefined
      ? undefined
      : core.operations.run(sworm, name, () => Effect.andThen(close(), Effect.sync(end)))
    if (last !== undefined) return fork(last)
    end()
    core.closings.close(process, reason)
  },
  paused: (process, detail, forMs) => {
    const { core, givenUps } = parts()
    const { name, ref, sworm } = process
    const claim = core.names.entry(sworm, name)?.claim
    if (claim?.mode !== "live") return
    core.names.apply(sworm, name, { _tag: "Change", change: { _tag: "Crashed" } })
    givenUps.note(sworm, name, claim, detail)
    core.reports.emit({ _tag: "GivenUp", ref, detail, pauseMs: forMs })
  },
  timersOf: (process) => {
    const { names } = parts().core
    const { name, sworm } = process
    // a fiber may have outlived its process: the name belongs to another, or to nobody
    if (process.status === "closed") return []
    return names.extras(sworm, name)?.timers ?? (names.entry(sworm, name)?.claim === undefined ? undefined : [])
  },
  listTimers: (process, timers) => {
    const { names, parts: { processes } } = parts().core
    const { name, sworm } = process
    if (processes.get(sworm, name) !== process || areSameTimers(timers, names.extras(sworm, name)?.timers ?? [])) return
    names.attempt(sworm, name, { _tag: "Change", change: { _tag: "Timers", timers } })
  },
  armTimers: (process) => arm(parts(), process),
  timerFired: (process, { tag }) => parts().core.parts.directory.history.fired(process, tag),
  timerFailed: ({ ref }, timer, detail) =>
    parts().core.reports.emit({ _tag: "TimerFailed", ref, timer: ownId(timer), detail }),
  warn: (text, kind) => parts().core.reports.warn(text, kind),
  serves: (process, isServing) => {
    const { core, links, residency, snapshotQueue, timers } = parts()
    if (!isServing) {
      timers.clear(process)
      snapshotQueue.forget(process)
      return residency.forget(process)
    }
    if (core.names.extras(process.sworm, process.name) === undefined) return
    arm(parts(), process)
    links.serves(process)
  },
  arrived: (process, how) => parts().arrived(process, how),
  moveOn: (process, late) => moveOn(parts().core, parts().mover, process, late),
  used: (process) => parts().residency.used(process),
  keep: (process, taken) => parts().snapshots.keep(process, taken),
  hasStore: () => parts().snapshots.hasStore,
  keepClaim: (process) => keepClaim(parts(), process),
  keepDue: (process, dueMs) => {
    const { core, durable } = parts()
    const { name, sworm } = process
    const claim = durable.keeps(sworm) ? core.names.entry(sworm, name)?.claim : undefined
    if (claim === undefined) return Exit.succeed("kept")
    // otherwise the record is early enough, once the writes that are under way have ended
    if (dueMs < (dueAt(claim, core.parts.wallMs()) ?? Infinity)) durable.claimed(sworm, name, claim)
    return keepClaim(parts(), process)
  },
  isOutdated: (process) => {
    const { core, durable, outdated } = parts()
    const { name, sworm } = process
    if (!durable.keeps(sworm)) return Exit.succeed(false)
    if (outdated.has(process)) return Exit.succeed(true)
    // the store compares the claim only when it is written
    durable.claimed(sworm, name, core.names.entry(sworm, name)?.claim)
    return Effect.map(Effect.exit(durable.settled(sworm, name, "store")), () => outdated.has(process))
  },
  keepEnd: (process) => {
    const { durable } = parts()
    const { name, sworm } = process
    const accepted = acceptedEnds.get(process)
    if (accepted !== undefined) {
      return Effect.timeoutOrElse(Deferred.await(accepted), { duration: END_MS, orElse: () => Effect.succeed(false) })
    }
    return durable.keeps(sworm) ? Effect.isSuccess(durable.settled(sworm, name, "store")) : undefined
  },
  get maxAnswerBytes() {
    return Math.min(MAX_ANSWER_BYTES, parts().core.parts.options.maxStateBytes * ANSWERS_SHARE)
  },
  remembers: (process) => answers.add(process),
  keepLater: (process, inMs) => parts().snapshotQueue.add(process, inMs)
})
