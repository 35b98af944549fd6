/** Executions that a workflow starts. A parent keeps their results, since they may expire before it ends. */
import { Cause, Effect } from "effect"
import { Workflow } from "effect/workflow"
import { begunKey, begunOf, childKey, discardedKey, stepOf } from "./entries.ts"
import { hasEnded, type Parent } from "./execution.ts"
import type { ExecuteOptions, Messenger } from "./messenger.ts"
import type { Pass } from "./pass.ts"
import { orStuck } from "./steps.ts"
import { type AnyResult, codecsOf } from "./values.ts"

const INTERRUPTS = { concurrency: 64, discard: true } as const

/** Interrupts the children that have no result, except those that are detached, or were started by a compensation. */
export const interruptChildren = (messenger: Messenger, { children, journal }: Pass): Effect.Effect<void> =>
  Effect.suspend(() => {
    const all = new Map(children)
    // a replay skips the branches of a race that is decided
    for (const [key, text] of journal.known.texts) {
      const isMark = key.startsWith("s/") || (begunOf(key) !== undefined && stepOf(begunOf(key)!).kind === "child")
      const child = isMark ? JSON.parse(text) as Parent | null : null
      if (child !== null) all.set(childKey(child.workflow, child.id), child)
    }
    const open = [...all].filter(([key]) => journal.get(key) === undefined)
    return Effect.forEach(open, ([, child]) => messenger.poke(child, "safe"), INTERRUPTS)
  })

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
  const mark = journal.record(markKey, JSON.stringify(isLinked ? at : null))
  const isBegun = journal.get(markKey) !== undefined || (!options.discard && journal.get(key) !== undefined)
  if (options.discard) {
    if (isBegun) return undefined
    if (pass.isStopping) {
      // it must not go on as if the child had started
      yield* pass.awaitResult(markKey)
      return yield* Workflow.suspend(options.parent ?? pass.instance)
    }
    return void (yield* branches.step(
      Effect.onExit(messenger.start(workflow, options, null), (exit) => exit._tag === "Success" ? mark : Effect.void)
    ))
  }
  const parent = { workflow: pass.registered.workflow._tag, id: pass.self.name }
  const start = messenger.start(workflow, options, parent)
  const begin = Effect.gen(function* () {
    const started = yield* start
    // a quick child costs its parent no suspension, and no mark
    const settled = Effect.raceFirst(messenger.settled(at, started), Effect.as(pass.untilStopping, started))
    const { result, status } = yield* Effect.onInterrupt(settled, () => pass.isAbandoned ? Effect.void : mark)
    yield* hasEnded(status) ? journal.record(key, result) : mark
    if (status === "NotStarted") yield* messenger.check(parent)
  })
  const removed = `its child "${at.id}" of "${at.workflow}" was removed. A resume starts it again`
  const whyLost = Effect.map(messenger.exists(at), (exists) => exists ? undefined : removed)
  pass.sources.set(key, { begin, whyLost, pokes: isBegun ? -1 : journal.state.pokes })
  if (!isBegun && !pass.isStopping) yield* branches.step(begin, key)
  if (!(yield* pass.awaitResult(key))) return new Workflow.Suspended({})
  return forParent(pass, yield* orStuck(pass, key, codecsOf(workflow).result.read(journal.get(key)!)))
})
