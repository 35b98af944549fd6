/** Executions that a workflow starts. A parent keeps their results, since they may expire before it ends. */
import { Cause, Clock, Effect } from "effect"
import { Workflow } from "effect/workflow"
import { begunKey, childKey, discardedKey, markedChildren } from "./entries.ts"
import { hasEnded, type Parent } from "./execution.ts"
import type { ExecuteOptions, Messenger } from "./messenger.ts"
import type { Pass } from "./pass.ts"
import { orStuck } from "./steps.ts"
import { beforeNewStep } from "./undoing.ts"
import { type AnyResult, codecsOf } from "./values.ts"

const INTERRUPTS = { concurrency: 64 }

/**
 * Interrupts the children, except those that are detached, or were started by a compensation. One that runs passes the interrupt
 * on; for one that has ended, this does.
 */
export const interruptChildren = Effect.fnUntraced(
  function* (messenger: Messenger, pass: Pass): Effect.fn.Return<void> {
    const { children, journal, registered, self } = pass
    const seen = new Set([childKey(registered.workflow._tag, self.name)])
    const isNew = ({ id, workflow }: Parent): boolean => seen.size < seen.add(childKey(workflow, id)).size
    const interrupt = (child: Parent) => Effect.andThen(messenger.poke(child, "safe"), messenger.orphans(child))
    // a replay skips the branches of a race that is decided, whose children only the journal has
    let generation = [...children.values(), ...markedChildren(journal.known.texts)]
    while (generation.length > 0) {
      generation = (yield* Effect.forEach(generation.filter(isNew), interrupt, INTERRUPTS)).flat()
    }
  }
)

/**
 * Hides an interrupted child from a parent that is being interrupted. The parent may have done that itself, and effect would
 * make it a defect.
 */
const forParent = (pass: Pass, result: AnyResult): AnyResult =>
  pass.isStopping && result._tag === "Complete" && result.exit._tag === "Failure" &&
    Cause.hasInterruptsOnly(result.exit.cause)
    ? new Workflow.Suspended({})
    : result

export const executeChild = Effect.fnUntraced(function* (
  messenger: Messenger,
  pass: Pass,
  workflow: Workflow.Any,
  options: ExecuteOptions
): Effect.fn.Return<AnyResult | undefined> {
  const { branches, journal } = pass
  const at = { workflow: workflow._tag, id: options.executionId }
  const key = childKey(at.workflow, at.id)
  const isLinked = options.detached !== true && !pass.isFinalizing
  if (isLinked) pass.children.set(key, at)
  const markKey = options.discard ? discardedKey(at.workflow, at.id) : begunKey(key)
  const step = { startMs: yield* Clock.currentTimeMillis, isCompensation: pass.isUndoing }
  const mark = journal.record(markKey, JSON.stringify(isLinked ? at : null), step)
  const isBegun = journal.get(markKey) !== undefined || (!options.discard && journal.get(key) !== undefined)
  const start = (parent: Parent | null) =>
    Effect.andThen(beforeNewStep(pass), messenger.start(workflow, options, parent))
  if (options.discard) {
    if (isBegun) return undefined
    if (pass.isStopping) {
      // it must not go on as if the child had started
      yield* pass.awaitResult(markKey)
      return yield* Workflow.suspend(options.parent ?? pass.instance)
    }
    return void (yield* branches.step(
      Effect.onExit(start(null), (exit) => exit._tag === "Success" ? mark : Effect.void)
    ))
  }
  const parent = { workflow: pass.registered.workflow._tag, id: pass.self.name }
  const begin = Effect.gen(function* () {
    pass.self.held.running.set(key, step)
    const started = yield* start(parent)
    // a quick child costs its parent no suspension, and no mark
    const settled = Effect.raceFirst(messenger.settled(at, started), Effect.as(pass.untilStopping, started))
    const { result, secrets, status } = yield* Effect.onInterrupt(settled, () => pass.isAbandoned ? Effect.void : mark)
    yield* hasEnded(status) ? journal.record(key, result, { ...step, secrets }) : mark
    if (status === "NotStarted") yield* messenger.check(parent)
  }).pipe(Effect.ensuring(Effect.sync(() => pass.self.held.running.delete(key))))
  const removed = `its child "${at.id}" of "${at.workflow}" was removed. A resume starts it again`
  const whyLost = Effect.map(messenger.exists(at), (exists) => exists ? undefined : removed)
  pass.sources.set(key, { begin, whyLost, pokes: isBegun ? -1 : journal.state.pokes })
  if (!isBegun && !pass.isStopping) yield* branches.step(begin, key)
  if (!(yield* pass.awaitResult(key))) return new Workflow.Suspended({})
  const result = forParent(pass, yield* orStuck(pass, key, codecsOf(workflow).result.read(journal.get(key)!)))
  if (result._tag === "Complete") pass.failures.seeStep(key, result.exit, pass.isCompensating)
  // no such entry comes: it suspends together with the other branches
  if (result._tag === "Suspended") yield* pass.awaitResult(`${key}/interrupted`)
  return result
})
