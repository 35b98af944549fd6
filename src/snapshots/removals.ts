/**
 * Removes the stored states of names that have ended. The name counts as closing meanwhile, so no node starts the next
 * copy, whose state a late removal would take. The end of the name is stored first: a name that outlived its state
 * would start from its args.
 *
 * Faults:
 * - The store is away: the removal is tried again with exponential backoff, for an hour.
 * - A write of the last copy is under way, or has timed out, and may arrive after the removal. A store with conditional
 *   writes gets an end marker, which refuses it. A second removal clears that marker, or in other stores the late write.
 */
import { Effect, Semaphore } from "effect"
import type { Core } from "../node/core.ts"
import type { NamedProcess } from "./storedAnswers.ts"

/** Limits concurrent removals when many names end together. */
const CONCURRENCY = 16
const RETRY_MIN_MS = 1000
const RETRY_MAX_MS = 30_000
const GIVE_UP_MS = 60 * 60_000
const FINISH_MS = 2000
/** Limit of removals that wait for another try. */
const MAX_WAITING = 100_000
/** How long a write is expected to arrive after its caller has left. */
const IN_DOUBT_MS = 60_000
/** Delay of the second removal without conditional writes: shorter, since a late write shows until then. */
const UNFENCED_MS = 5000

/** Removes a snapshot up to this epoch. `isInDoubt`: a write may be under way. */
type Drop = (sworm: string, name: string, epoch: number, isInDoubt: boolean) => Effect.Effect<void, unknown>

/** Waits until the end of a name is stored, wherever the name is. Returns up to which epoch its state is to be removed, if at all. */
export type FinalEpoch = (sworm: string, name: string, epoch: number) => Effect.Effect<number | undefined, unknown>

interface Removal extends NamedProcess {
  readonly epoch: number
  readonly isInDoubt: boolean
  /** Whether the end is known to be stored. */
  readonly isFinal: boolean
  readonly untilMs: number
}

export class Removals {
  readonly #core: Core
  readonly #finalEpoch: FinalEpoch
  readonly #drop: Drop
  readonly #secondMs: number
  readonly #permits = Semaphore.makeUnsafe(CONCURRENCY)
  /** Until when a write of a process may arrive in the store; `Infinity` while one is under way. */
  readonly #inDoubtUntilMs = new WeakMap<NamedProcess, number>()
  /** Removals with an attempt under way. */
  readonly #underWay = new Set<Removal>()
  #waiting = 0

  constructor(core: Core, finalEpoch: FinalEpoch, drop: Drop, isFenced: boolean) {
    this.#core = core
    this.#finalEpoch = finalEpoch
    this.#drop = drop
    this.#secondMs = isFenced ? IN_DOUBT_MS : UNFENCED_MS
  }

  /** Runs a write of a process, and records whether its outcome is known. A process has one write at a time. */
  watch<A, E>(process: NamedProcess, write: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      const before = this.#inDoubtUntilMs.get(process) ?? -Infinity
      this.#inDoubtUntilMs.set(process, Infinity)
      return Effect.onExit(write, ({ _tag }) =>
        Effect.sync(() => {
          this.#inDoubtUntilMs.set(process, _tag === "Success" ? before : this.#core.parts.nowMs() + IN_DOUBT_MS)
        }))
    })
  }

  /** Begins the removal. Must be called before the tombstone is written, while this node still lists the process. */
  begin(sworm: string, name: string, epoch: number): void {
    const { nowMs, processes } = this.#core.parts
    const process = processes.get(sworm, name)
    const isInDoubt = process !== undefined && (this.#inDoubtUntilMs.get(process) ?? -Infinity) > nowMs()
    this.#attempt({ sworm, name, epoch, isInDoubt, isFinal: false, untilMs: nowMs() + GIVE_UP_MS }, RETRY_MIN_MS)
  }

  #attempt(removal: Removal, pauseMs: number): void {
    const { epoch, name, sworm } = removal
    const removed = (known: Removal): Effect.Effect<void> =>
      Effect.match(
        this.#permits.withPermits(1)(Effect.suspend(() => this.#drop(sworm, name, known.epoch, known.isInDoubt))),
        {
          onFailure: () => this.#later(known, pauseMs),
          onSuccess: () => known.isInDoubt ? this.#later({ ...known, isInDoubt: false }, this.#secondMs) : undefined
        }
      )
    const settled = removal.isFinal ? removed(removal) : Effect.matchEffect(this.#finalEpoch(sworm, name, epoch), {
      onFailure: () => Effect.sync(() => this.#later(removal, pauseMs)),
      // a copy with a higher epoch has not learnt of the end, and may write
      onSuccess: (last) =>
        last === undefined
          ? Effect.void
          : removed({ ...removal, epoch: last, isFinal: true, isInDoubt: removal.isInDoubt || last > epoch })
    })
    this.#underWay.add(removal)
    this.#core.closings.hold(sworm, name, Effect.map(settled, () => void this.#underWay.delete(removal)))
  }

  /** Repeats the attempts that the end of the node has interrupted, for a limited time. */
  readonly finish: Effect.Effect<void> = Effect.suspend(() => {
    const again = ({ epoch, isFinal, name, sworm }: Removal): Effect.Effect<void> =>
      Effect.ignore(Effect.flatMap(
        isFinal ? Effect.succeed(epoch) : this.#finalEpoch(sworm, name, epoch),
        (last) => last === undefined ? Effect.void : this.#drop(sworm, name, last, last > epoch)
      ))
    if (this.#underWay.size === 0) return Effect.void
    const all = Effect.forEach([...this.#underWay], again, { concurrency: CONCURRENCY, discard: true })
    return Effect.asVoid(Effect.timeoutOption(all, FINISH_MS))
  })

  #later(removal: Removal, inMs: number): void {
    const { fork, nowMs } = this.#core.parts
    if (this.#waiting >= MAX_WAITING || nowMs() >= removal.untilMs) {
      const text =
        `"${removal.name}" of "${removal.sworm}" has ended, but its state may still be in the snapshot store. ` +
        "Remove it there: a registration after a restart of all nodes could continue from it"
      return this.#core.reports.warn(text, "not removed")
    }
    this.#waiting++
    const again = Effect.sync(() => {
      this.#waiting--
      this.#attempt(removal, Math.min(RETRY_MAX_MS, 2 * inMs))
    })
    fork(Effect.andThen(Effect.sleep(inMs), again))
  }
}
