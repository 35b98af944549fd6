/** Draining: a cordoned node that stays a member hands off all its processes, and reports its progress. */
import { Deferred, Effect } from "effect"
import type { DrainProgress, Stay } from "../Handoff.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import { whyHostsDropSends } from "../node/placement/sendHosts.ts"
import { GROUP, inGroupsOf, moveGrouped } from "./grouping.ts"
import type { Mover } from "./source.ts"
import { later } from "../util/alarms.ts"
import { staying } from "./refusals.ts"

/** Backoff between rounds in which nothing could be moved. */
const RETRY_MIN_MS = 50
const RETRY_MAX_MS = 1000
const MAX_STAYS = 100

/** The state of one drain. */
class Drain {
  readonly ended = Deferred.makeUnsafe<void>()
  readonly failures = new WeakMap<LocalProcess, string>()
  moved = 0
  /** The final progress, once the drain has ended. */
  final: DrainProgress | undefined
}

export class Draining {
  readonly #core: Core
  readonly #mover: Mover
  #last: Drain | undefined

  constructor(core: Core, mover: Mover) {
    this.#core = core
    this.#mover = mover
  }

  /** Cordons this node and begins a drain. One that is already running keeps its own deadline. */
  begin(deadlineMs: number): void {
    const { fork, members } = this.#core.parts
    if (members.self().cordoned !== true) members.announce({ cordoned: true })
    if (this.#last !== undefined && this.#last.final === undefined) return
    const drain = this.#last = new Drain()
    this.#mover.refusals.forget()
    // reported at once, even while running moves are being undone
    const late = later(deadlineMs, () => this.#end(drain, "no time was left for it"))
    fork(Effect.ensuring(
      Effect.raceFirst(this.#run(drain), Effect.raceFirst(late, Deferred.await(drain.ended))),
      Effect.sync(() => this.#end(drain, "the drain was interrupted"))
    ))
  }

  /** Ends the running drain. The remaining processes stay. */
  cancel(): void {
    if (this.#last !== undefined) this.#end(this.#last, "the node was uncordoned")
  }

  /** The progress of the latest drain, after `waitMs` or when it ends; `undefined` before the first. */
  progress(waitMs: number): Effect.Effect<DrainProgress | undefined> {
    return Effect.suspend(() => {
      const drain = this.#last
      if (drain === undefined) return Effect.succeed(undefined)
      const waited = Effect.raceFirst(Deferred.await(drain.ended), Effect.sleep(waitMs))
      return Effect.map(waited, () => drain.final ?? this.#read(drain, undefined))
    })
  }

  #end(drain: Drain, why: string): void {
    if (drain.final !== undefined) return
    drain.final = this.#read(drain, why)
    Deferred.doneUnsafe(drain.ended, Effect.void)
  }

  /** Reads the progress. `why` is the reason given for processes that were not tried, once the drain has ended. */
  #read(drain: Drain, why: string | undefined): DrainProgress {
    const { node, processes } = this.#core.parts
    const stays: Array<Stay> = []
    let left = 0
    let failed = 0
    for (const process of processes.all()) {
      left++
      const failure = drain.failures.get(process) ?? this.#refusal(process)
      if (failure !== undefined) failed++
      const detail = failure ?? why
      if (detail !== undefined && stays.length < MAX_STAYS) {
        stays.push({ sworm: process.sworm, name: process.name, detail })
      }
    }
    return { node: node.id, moved: drain.moved, left, failed, stays, isFinal: why !== undefined }
  }

  /** The reason why a process never moves, if there is one. */
  #refusal(process: LocalProcess): string | undefined {
    return staying.has(process) ? "its process type answered ignore" : undefined
  }

  #goesOn(): boolean {
    const { cordoned, status } = this.#core.parts.members.self()
    return cordoned === true && status === "alive"
  }

  readonly #run = Effect.fnUntraced({ self: this }, function* (this: Draining, drain: Drain) {
    const { options } = this.#core.parts
    let waitMs = RETRY_MIN_MS
    while (this.#goesOn()) {
      const { isWaiting, movable } = this.#look(drain)
      if (movable.length === 0 && !isWaiting) return this.#end(drain, "placement accepts no other node for it")
      const before = drain.moved
      const pace = { concurrency: options.concurrentMoves }
      const targetOf = (process: LocalProcess): string | undefined => this.#target(drain, process)
      yield* inGroupsOf(GROUP, this.#core, movable, pace, targetOf, (some) => this.#move(drain, some))
      waitMs = drain.moved > before ? RETRY_MIN_MS : Math.min(RETRY_MAX_MS, 2 * waitMs)
      if (drain.moved === before) yield* Effect.sleep(waitMs)
    }
    this.#end(drain, "the node leaves")
  })

  /** The processes that can move now, and whether others may follow: some are starting or moving. */
  #look(drain: Drain): { readonly movable: ReadonlyArray<LocalProcess>; readonly isWaiting: boolean } {
    const movable: Array<LocalProcess> = []
    let isWaiting = false
    for (const process of this.#core.parts.processes.all()) {
      if (!process.isMovable && !process.isPaused) isWaiting = true
      else if (this.#refusal(process) === undefined && this.#target(drain, process) !== undefined) movable.push(process)
    }
    return { movable, isWaiting }
  }

  #target(drain: Drain, process: LocalProcess): string | undefined {
    const { hosted, name, type } = process
    const { refusals } = this.#mover
    const to = refusals.next(process, (without) => this.#core.placing.elsewhere(hosted, name, type.name, without)?.id)
    if (to === undefined) {
      const { hosts, parts: { directory, node } } = this.#core
      const why = refusals.whyNot(process) ?? whyHostsDropSends(hosts, directory, process.sworm, name, node.id)
      drain.failures.set(process, why ?? "placement accepts no other node for it")
      return undefined
    }
    if (this.#core.hosts.at(process.sworm, to)?.hasRoom !== false) return to
    drain.failures.set(process, `"${to}" has no room for it`)
    return undefined
  }

  #move(drain: Drain, some: ReadonlyArray<LocalProcess>): Effect.Effect<void> {
    const targetOf = (process: LocalProcess): string | undefined =>
      this.#goesOn() ? this.#target(drain, process) : undefined
    return moveGrouped(this.#core, this.#mover, some, targetOf, {
      moved: () => void drain.moved++,
      failed: (process, _, { detail }) => Effect.sync(() => void drain.failures.set(process, detail))
    })
  }
}
