/** Draining: a cordoned node that stays a member hands off its processes, votes and replicas, and reports its progress. */
import { Deferred, Effect } from "effect"
import type { DrainProgress, Duty, Stay } from "../Handoff.ts"
import type { Core } from "../node/core.ts"
import { whyNoHostIsDurable } from "../node/placement/durableHosts.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { later } from "../util/time/alarms.ts"
import { forEachBatch, MOVE_BATCH_SIZE, moveInBatches } from "./moveBatches.ts"
import { declinedMove } from "./rejectedOffers.ts"
import type { Mover } from "./source.ts"

/** The initial pause between two rounds of a drain. The pause doubles after a round that has moved no process. */
const RETRY_MIN_MS = 50
/** The longest pause between two rounds of a drain. */
const RETRY_MAX_MS = 1000
const MAX_LISTED_STAYING_PROCESSES = 100

const VOTE_DETAILS = {
  passing: "the other voters have not yet agreed on a list without it",
  kept: "it still runs processes, or no other node can take its place as a voter"
}

/** The state of one drain. */
class Drain {
  readonly ended = Deferred.makeUnsafe<void>()
  readonly failures = new WeakMap<LocalProcess, string>()
  moved = 0
  /** The final progress, once the drain has ended. */
  finalProgress: DrainProgress | undefined
}

/** Runs the drains of this node, one at a time, and reports the progress of the latest drain. */
export class Drainer {
  readonly #core: Core
  readonly #mover: Mover
  readonly #replicaDuties: () => ReadonlyArray<Duty>
  #latestDrain: Drain | undefined

  constructor(core: Core, mover: Mover, replicaDuties: () => ReadonlyArray<Duty>) {
    this.#core = core
    this.#mover = mover
    this.#replicaDuties = replicaDuties
  }

  /** Cordons this node and begins a drain. If a drain is already running, it continues with its own deadline. */
  begin(deadlineMs: number): void {
    const { fork, members } = this.#core.parts
    if (members.self().cordoned !== true) members.announce({ cordoned: true })
    if (this.#latestDrain !== undefined && this.#latestDrain.finalProgress === undefined) return
    const drain = this.#latestDrain = new Drain()
    this.#mover.rejectedOffers.clear()
    // The deadline ends the drain immediately, even while moves in progress are still being rolled back.
    const deadline = later(deadlineMs, () => this.#end(drain, "no time was left for it"))
    fork(Effect.ensuring(
      Effect.raceFirst(this.#run(drain), Effect.raceFirst(deadline, Deferred.await(drain.ended))),
      Effect.sync(() => this.#end(drain, "the drain was interrupted"))
    ))
  }

  /** Ends the running drain. The processes that have not moved yet stay on this node. */
  cancel(): void {
    if (this.#latestDrain !== undefined) this.#end(this.#latestDrain, "the node was uncordoned")
  }

  /**
   * Returns the progress of the latest drain after `waitMs`, or earlier if the drain ends. Returns `undefined` if there
   * has been no drain.
   */
  progress(waitMs: number): Effect.Effect<DrainProgress | undefined> {
    return Effect.suspend(() => {
      const drain = this.#latestDrain
      if (drain === undefined) return Effect.succeed(undefined)
      const awaitEndOrTimeout = Effect.raceFirst(Deferred.await(drain.ended), Effect.sleep(waitMs))
      return Effect.map(awaitEndOrTimeout, () => drain.finalProgress ?? this.#readProgress(drain, undefined))
    })
  }

  #end(drain: Drain, why: string): void {
    if (drain.finalProgress !== undefined) return
    drain.finalProgress = this.#readProgress(drain, why)
    Deferred.doneUnsafe(drain.ended, Effect.void)
  }

  /**
   * Returns the progress of a drain. `why` is `undefined` while the drain runs. Afterwards, `why` is reported as the
   * reason for each remaining process that has no failure of its own.
   */
  #readProgress(drain: Drain, why: string | undefined): DrainProgress {
    const { node, processes } = this.#core.parts
    const stays: Array<Stay> = []
    let left = 0
    let failed = 0
    for (const process of processes.all()) {
      left++
      const failure = drain.failures.get(process) ?? this.#reasonToNeverMove(process)
      if (failure !== undefined) failed++
      const detail = failure ?? why
      if (detail !== undefined && stays.length < MAX_LISTED_STAYING_PROCESSES) {
        stays.push({ sworm: process.sworm, name: process.name, detail })
      }
    }
    const isFinal = why !== undefined
    return { node: node.id, moved: drain.moved, left, failed, stays, duties: isFinal ? this.#duties() : [], isFinal }
  }

  #duties(): ReadonlyArray<Duty> {
    const { quorum } = this.#core
    const votes = quorum.swormsWithElections().flatMap((sworm): Array<Duty> => {
      const vote = quorum.elections.ownVoteIn(sworm)
      return vote === "none" ? [] : [{ sworm, kind: "vote", isPassing: vote === "passing", detail: VOTE_DETAILS[vote] }]
    })
    return [...votes, ...this.#replicaDuties()]
  }

  /** The reason why a process never moves, if there is one. */
  #reasonToNeverMove(process: LocalProcess): string | undefined {
    return declinedMove.has(process) ? "its process type answered ignore" : undefined
  }

  #shouldContinue(): boolean {
    const { cordoned, status } = this.#core.parts.members.self()
    return cordoned === true && status === "alive"
  }

  readonly #run = Effect.fnUntraced({ self: this }, function* (this: Drainer, drain: Drain) {
    const { options } = this.#core.parts
    let waitMs = RETRY_MIN_MS
    while (this.#shouldContinue()) {
      const { isWaiting, movable } = this.#findMovable(drain)
      if (movable.length === 0 && !isWaiting) {
        if (!this.#duties().some(({ isPassing }) => isPassing)) {
          return this.#end(drain, "placement accepts no other node for it")
        }
        this.#core.quorum.requestContactNow()
      }
      const movedBefore = drain.moved
      const pace = { concurrency: options.concurrentMoves }
      const targetOf = (process: LocalProcess): string | undefined => this.#pickTarget(drain, process)
      yield* forEachBatch(MOVE_BATCH_SIZE, this.#core, movable, pace, targetOf, (batch) => this.#move(drain, batch))
      waitMs = drain.moved > movedBefore ? RETRY_MIN_MS : Math.min(RETRY_MAX_MS, 2 * waitMs)
      if (drain.moved === movedBefore) yield* Effect.sleep(waitMs)
    }
    this.#end(drain, "the node leaves")
  })

  /**
   * Returns the processes that can move now. `isWaiting` is true if other processes may become movable later, for
   * example because they are still starting, or because placement waits for a dead member to stop.
   */
  #findMovable(drain: Drain): { readonly movable: ReadonlyArray<LocalProcess>; readonly isWaiting: boolean } {
    const movable: Array<LocalProcess> = []
    let isWaiting = false
    for (const process of this.#core.parts.processes.all()) {
      if (!process.isMovable && !process.lifecycle.isDown) isWaiting = true
      else if (this.#reasonToNeverMove(process) !== undefined) continue
      else if (this.#core.quorum.awaitsDeadMembers(process.hosted)) isWaiting = true
      else if (this.#pickTarget(drain, process) !== undefined) movable.push(process)
    }
    return { movable, isWaiting }
  }

  #pickTarget(drain: Drain, process: LocalProcess): string | undefined {
    const { hosted, name, type } = process
    const { rejectedOffers } = this.#mover
    const to = rejectedOffers.pickTarget(
      process,
      (excludedNodes) => this.#core.nodeSelector.pickOtherNode(hosted, name, type.name, excludedNodes)?.id
    )
    if (to === undefined) {
      const { hosts, parts: { directory, node } } = this.#core
      const why = rejectedOffers.permanentReason(process) ??
        whyNoHostIsDurable(hosts, directory, process.sworm, name, node.id)
      drain.failures.set(process, why ?? "placement accepts no other node for it")
      return undefined
    }
    if (this.#core.hosts.at(process.sworm, to)?.hasRoom !== false) return to
    drain.failures.set(process, `"${to}" has no room for it`)
    return undefined
  }

  #move(drain: Drain, batch: ReadonlyArray<LocalProcess>): Effect.Effect<void> {
    const targetOf = (process: LocalProcess): string | undefined =>
      this.#shouldContinue() ? this.#pickTarget(drain, process) : undefined
    return moveInBatches(this.#core, this.#mover, batch, targetOf, {
      moved: () => void drain.moved++,
      failed: (process, _, { detail }) => Effect.sync(() => void drain.failures.set(process, detail))
    })
  }
}
