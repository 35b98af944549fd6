/**
 * Runs child workflows. A parent stores the results of its children, since a child may expire before its parent ends.
 */
import { Cause, Clock, Effect } from "effect"
import { Workflow } from "effect/workflow"
import { beforeNewStep } from "./compensationGuard.ts"
import { hasEnded, type Parent } from "./execution.ts"
import { childKey, discardedKey, startedChildrenInEntries, stepStartKey } from "./journalEntries.ts"
import type { ExecuteOptions, Messenger } from "./messenger.ts"
import type { Pass } from "./pass.ts"
import { orStuckOnCodecFailure } from "./steps.ts"
import { type AnyResult, codecsOf } from "./valueCodecs.ts"

const INTERRUPT_OPTIONS = { concurrency: 64 }

/**
 * Interrupts the child workflows of an execution, except those that are detached or were started by a compensation. A
 * running child passes the interrupt on to its own children. A finished child can't, so this function also interrupts
 * the children of finished children.
 */
export const interruptChildren = Effect.fnUntraced(
  function* (messenger: Messenger, pass: Pass): Effect.fn.Return<void> {
    const { children, journal, registered, self } = pass
    const visitedKeys = new Set([childKey(registered.workflow._tag, self.name)])
    const isNew = ({ id, workflow }: Parent): boolean => visitedKeys.size < visitedKeys.add(childKey(workflow, id)).size
    const interrupt = (child: Parent) => Effect.andThen(messenger.poke(child, "safe"), messenger.orphans(child))
    // The children are also collected from the journal, because a replay skips the branches of a race that already has
    // a winner, and so never sees the children that those branches have started.
    let childrenToInterrupt = [...children.values(), ...startedChildrenInEntries(journal.stored.texts)]
    while (childrenToInterrupt.length > 0) {
      childrenToInterrupt = (yield* Effect.forEach(childrenToInterrupt.filter(isNew), interrupt, INTERRUPT_OPTIONS))
        .flat()
    }
  }
)

/**
 * Converts the result of an interrupted child workflow to `Suspended` while its parent is being interrupted. The parent
 * may have interrupted the child itself, and Effect would turn the child's `Interrupted` result into a defect of the
 * parent.
 */
const resultForParent = (pass: Pass, result: AnyResult): AnyResult =>
  pass.isStopping && result._tag === "Complete" && result.exit._tag === "Failure" &&
    Cause.hasInterruptsOnly(result.exit.cause)
    ? new Workflow.Suspended({})
    : result

/**
 * Starts a child workflow, unless the parent's journal shows that the child was already started. Waits for the child's
 * result unless `options.discard` is set.
 */
export const executeChild = Effect.fnUntraced(function* (
  messenger: Messenger,
  pass: Pass,
  workflow: Workflow.Any,
  options: ExecuteOptions
): Effect.fn.Return<AnyResult | undefined> {
  const { branches, journal } = pass
  const child = { workflow: workflow._tag, id: options.executionId }
  const key = childKey(child.workflow, child.id)
  const propagatesInterrupts = options.detached !== true && !pass.isFinalizing
  if (propagatesInterrupts) pass.children.set(key, child)
  const startEntryKey = options.discard ? discardedKey(child.workflow, child.id) : stepStartKey(key)
  const step = { startMs: yield* Clock.currentTimeMillis, isCompensation: pass.isRollingBack }
  const recordChildStart = journal.record(startEntryKey, JSON.stringify(propagatesInterrupts ? child : null), step)
  const wasStarted = journal.get(startEntryKey) !== undefined || (!options.discard && journal.get(key) !== undefined)
  const start = (parent: Parent | null) =>
    Effect.andThen(beforeNewStep(pass), messenger.start(workflow, options, parent))
  if (options.discard) {
    if (wasStarted) return undefined
    if (pass.isStopping) {
      // The parent must not continue as if the child had started.
      yield* pass.awaitResult(startEntryKey)
      return yield* Workflow.suspend(options.parent ?? pass.instance)
    }
    return void (yield* branches.step(
      Effect.onExit(start(null), (exit) => exit._tag === "Success" ? recordChildStart : Effect.void)
    ))
  }
  const parent = { workflow: pass.registered.workflow._tag, id: pass.self.name }
  const begin = Effect.gen(function* () {
    pass.self.held.running.set(key, step)
    const initialOutcome = yield* start(parent)
    // The parent waits in memory until the child finishes or suspends. If the child finishes quickly, the parent
    // needn't suspend, and needn't record in its journal that the child has started.
    const awaitChildOutcome = Effect.raceFirst(
      messenger.awaitSettled(child, initialOutcome),
      Effect.as(pass.untilStopping, initialOutcome)
    )
    const { result, secrets, status } = yield* Effect.onInterrupt(
      awaitChildOutcome,
      () => pass.isAbandoned ? Effect.void : recordChildStart
    )
    yield* hasEnded(status) ? journal.record(key, result, { ...step, secrets }) : recordChildStart
    if (status === "NotStarted") yield* messenger.check(parent)
  }).pipe(Effect.ensuring(Effect.sync(() => pass.self.held.running.delete(key))))
  const removalReason = `its child "${child.id}" of "${child.workflow}" was removed. A resume starts it again`
  const findLossReason = Effect.map(messenger.exists(child), (exists) => exists ? undefined : removalReason)
  pass.sources.set(key, { begin, findLossReason, checkedAtPokeCount: wasStarted ? -1 : journal.state.pokes })
  if (!wasStarted && !pass.isStopping) yield* branches.step(begin, key)
  if (!(yield* pass.awaitResult(key))) return new Workflow.Suspended({})
  const result = resultForParent(
    pass,
    yield* orStuckOnCodecFailure(pass, key, codecsOf(workflow).result.read(journal.get(key)!))
  )
  if (result._tag === "Complete") pass.failures.noteStepExit(key, result.exit, pass.isCompensating)
  // No result is ever stored under this key. Waiting for the key makes this branch suspend when the workflow's other
  // branches do.
  if (result._tag === "Suspended") yield* pass.awaitResult(`${key}/interrupted`)
  return result
})
