/**
 * Runs child workflows. A parent stores the results of its children, since a child may expire before its parent ends.
 */
import { Cause, Clock, Effect } from "effect"
import { Workflow } from "effect/workflow"
import { begunKey, childKey, discardedKey, markedChildren } from "./entries.ts"
import { hasEnded, type Parent } from "./execution.ts"
import type { ExecuteOptions, Messenger } from "./messenger.ts"
import type { Pass } from "./pass.ts"
import { orStuck } from "./steps.ts"
import { beforeNewStep } from "./undoing.ts"
import { type AnyResult, codecsOf } from "./values.ts"

const INTERRUPT_OPTIONS = { concurrency: 64 }

/**
 * Interrupts the children of a pass, except those that are detached or were started by a compensation. A running child
 * interrupts its own children. The children of a finished child are interrupted here.
 */
export const interruptChildren = Effect.fnUntraced(
  function* (messenger: Messenger, pass: Pass): Effect.fn.Return<void> {
    const { children, journal, registered, self } = pass
    const visitedKeys = new Set([childKey(registered.workflow._tag, self.name)])
    const isNew = ({ id, workflow }: Parent): boolean => visitedKeys.size < visitedKeys.add(childKey(workflow, id)).size
    const interrupt = (child: Parent) => Effect.andThen(messenger.poke(child, "safe"), messenger.orphans(child))
    // A replay skips the branches of a decided race, so their children appear only in the journal.
    let generation = [...children.values(), ...markedChildren(journal.stored.texts)]
    while (generation.length > 0) {
      generation = (yield* Effect.forEach(generation.filter(isNew), interrupt, INTERRUPT_OPTIONS)).flat()
    }
  }
)

/**
 * Reports an interrupted child as suspended if its parent is being interrupted. The parent may have interrupted the
 * child itself, and Effect would turn that result into a defect.
 */
const resultForParent = (pass: Pass, result: AnyResult): AnyResult =>
  pass.isStopping && result._tag === "Complete" && result.exit._tag === "Failure" &&
    Cause.hasInterruptsOnly(result.exit.cause)
    ? new Workflow.Suspended({})
    : result

/** Starts a child workflow unless an earlier pass has, and waits for its result unless `options.discard` is set. */
export const executeChild = Effect.fnUntraced(function* (
  messenger: Messenger,
  pass: Pass,
  workflow: Workflow.Any,
  options: ExecuteOptions
): Effect.fn.Return<AnyResult | undefined> {
  const { branches, journal } = pass
  const child = { workflow: workflow._tag, id: options.executionId }
  const key = childKey(child.workflow, child.id)
  const isLinked = options.detached !== true && !pass.isFinalizing
  if (isLinked) pass.children.set(key, child)
  const markKey = options.discard ? discardedKey(child.workflow, child.id) : begunKey(key)
  const step = { startMs: yield* Clock.currentTimeMillis, isCompensation: pass.isRollingBack }
  const recordMark = journal.record(markKey, JSON.stringify(isLinked ? child : null), step)
  const isBegun = journal.get(markKey) !== undefined || (!options.discard && journal.get(key) !== undefined)
  const start = (parent: Parent | null) =>
    Effect.andThen(beforeNewStep(pass), messenger.start(workflow, options, parent))
  if (options.discard) {
    if (isBegun) return undefined
    if (pass.isStopping) {
      // The parent must not continue as if the child had started.
      yield* pass.awaitResult(markKey)
      return yield* Workflow.suspend(options.parent ?? pass.instance)
    }
    return void (yield* branches.step(
      Effect.onExit(start(null), (exit) => exit._tag === "Success" ? recordMark : Effect.void)
    ))
  }
  const parent = { workflow: pass.registered.workflow._tag, id: pass.self.name }
  const begin = Effect.gen(function* () {
    pass.self.held.running.set(key, step)
    const started = yield* start(parent)
    // If the child finishes quickly, the parent neither suspends nor stores a mark.
    const settled = Effect.raceFirst(messenger.awaitSettled(child, started), Effect.as(pass.untilStopping, started))
    const { result, secrets, status } = yield* Effect.onInterrupt(
      settled,
      () => pass.isAbandoned ? Effect.void : recordMark
    )
    yield* hasEnded(status) ? journal.record(key, result, { ...step, secrets }) : recordMark
    if (status === "NotStarted") yield* messenger.check(parent)
  }).pipe(Effect.ensuring(Effect.sync(() => pass.self.held.running.delete(key))))
  const removalReason = `its child "${child.id}" of "${child.workflow}" was removed. A resume starts it again`
  const whyLost = Effect.map(messenger.exists(child), (exists) => exists ? undefined : removalReason)
  pass.sources.set(key, { begin, whyLost, checkedAtPokes: isBegun ? -1 : journal.state.pokes })
  if (!isBegun && !pass.isStopping) yield* branches.step(begin, key)
  if (!(yield* pass.awaitResult(key))) return new Workflow.Suspended({})
  const result = resultForParent(pass, yield* orStuck(pass, key, codecsOf(workflow).result.read(journal.get(key)!)))
  if (result._tag === "Complete") pass.failures.noteStepExit(key, result.exit, pass.isCompensating)
  // This key is never stored. The wait makes this branch suspend together with the other branches.
  if (result._tag === "Suspended") yield* pass.awaitResult(`${key}/interrupted`)
  return result
})
