/**
 * Notices that a pass reaches the same activity or clock twice. The journal has one result for each name and attempt, so the
 * second step would return the result of the first one without running.
 */
import { Cause, Context, Effect, Schedule } from "effect"
import type { Journal } from "./journal.ts"
import { isReceived, PAYLOAD_KEY, stepOf } from "./journalEntries.ts"

/** The call of the activity that the current code runs in, if any. */
export const EnclosingActivity: Context.Reference<{ readonly key: string } | undefined> = Context.Reference(
  "sworm/workflow/EnclosingActivity",
  { defaultValue: (): { readonly key: string } | undefined => undefined }
)

/** Where a step was reached. */
interface Place {
  readonly activity: { readonly key: string } | undefined
  /** Identifies a run of that activity with which Effect has replaced an interrupted run. */
  readonly rerun: Schedule.Metadata | undefined
}

const currentPlace: Effect.Effect<Place> = Effect.withFiber((fiber) => {
  const metadata = fiber.getRef(Schedule.CurrentMetadata)
  const isRerun = Cause.isCause(metadata.input) && Cause.hasInterrupts(metadata.input)
  return Effect.succeed({ activity: fiber.getRef(EnclosingActivity), rerun: isRerun ? metadata : undefined })
})

/** Whether two keys are those of one step, in any attempts. */
const isSameStep = (first: string | undefined, second: string | undefined): boolean =>
  first !== undefined && second !== undefined && stepOf(first).name === stepOf(second).name

const isRerunOf = (first: Place, second: Place): boolean =>
  isSameStep(first.activity?.key, second.activity?.key) &&
  (first.activity !== second.activity || first.rerun !== second.rerun)

export const describeRepeat = (key: string): string => {
  const { kind, name } = stepOf(key)
  return `it has reached the ${kind} "${name}" twice, and would reuse the first result. ` +
    "Give the later steps of a loop other names, but keep the first name, since a renamed step runs again. " +
    "Retry an activity with Activity.retry instead of Effect.retry"
}

/** The activities and clocks that one pass has reached. */
export class RepeatedSteps {
  readonly #indexes: ReadonlyMap<string, number>
  readonly #parents: ReadonlyMap<string, string>
  /** The keys of the steps that earlier passes have stored, in order. */
  readonly #storedSteps: ReadonlyArray<string>
  readonly #requestedKeys: ReadonlySet<string>
  readonly #places = new Map<string, Place>()
  #lastDeliveredIndex = -1

  constructor(journal: Journal) {
    this.#indexes = journal.stored.indexes
    this.#parents = journal.stored.parents
    this.#storedSteps = this.#indexes.keys().filter((key) => key !== PAYLOAD_KEY && !isReceived(key)).toArray()
    this.#requestedKeys = journal.trackRequests()
  }

  /**
   * Whether the journal has a step that this pass has yet to reach. An earlier release has then passed the current step,
   * and the execution must continue as it began. A replay skips the steps inside a stored activity or race, but those
   * precede a result that it has delivered.
   */
  get hasLaterStep(): boolean {
    const unreached = this.#storedSteps.findLast((key) => !this.#requestedKeys.has(key))
    return unreached !== undefined && this.#indexes.get(unreached)! > this.#lastDeliveredIndex
  }

  noteDelivery(key: string): void {
    this.#lastDeliveredIndex = Math.max(this.#lastDeliveredIndex, this.#indexes.get(key) ?? -1)
  }

  /** Records a step, and returns whether it is a repeat. */
  reach(id: string): Effect.Effect<boolean> {
    return Effect.map(currentPlace, (place) => {
      const first = this.#places.get(id)
      this.#places.set(id, place)
      return first !== undefined && !isRerunOf(first, place)
    })
  }

  /**
   * Whether the entry with this key belongs to a step that this pass has skipped, because it has replayed the activity or
   * race around that step.
   */
  wasSkipped(key: string, parent: string | undefined): boolean {
    const first = this.#parents.get(key)
    return first !== undefined && !isSameStep(first, parent) && this.#requestedKeys.has(first) &&
      this.#indexes.has(first)
  }

  /** Forgets an activity that was interrupted before it had a result, since its next call runs it again. */
  noteInterruption(key: string): void {
    if (!this.#indexes.has(key)) this.#places.delete(key)
  }
}
