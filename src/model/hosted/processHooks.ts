/** The annotations of messages and the operations on a process that rooms and Yjs documents need, but programs don't. */
import { type Cause, Context, type Effect } from "effect"
import type { Self } from "../../Process.ts"
import {
  type HiddenMessageNames,
  internalsOf,
  type Memo,
  type NodeMemory,
  type PreconditionCheck
} from "./selfInternals.ts"

type AnySelf = Pick<Self<unknown>, "name" | "stop">

/**
 * Annotates a message with a check that runs directly before its handler, inside all middleware. If the check fails, the
 * message fails with that error, which is not remembered for an idempotency key. A retry whose response is remembered
 * skips the check. `Room.Member` uses this annotation.
 */
export const Precondition: Context.Reference<PreconditionCheck | undefined> = /* @__PURE__ */ Context.Reference<
  PreconditionCheck | undefined
>("sworm/Process/Precondition", { defaultValue: () => undefined })

/**
 * Annotates a message that a module has added to a protocol, so that errors name what the user knows instead of its tag.
 */
export const Hidden: Context.Reference<HiddenMessageNames | undefined> = /* @__PURE__ */ Context.Reference<
  HiddenMessageNames | undefined
>("sworm/Process/Hidden", { defaultValue: () => undefined })

/**
 * Returns a process's memo: an in-memory cache that is committed and rolled back with the process's turns, and reports
 * each commit. A process has a single memo for as long as it is in this node's memory. Rooms use the memo.
 */
export const memoOf = <A>(self: AnySelf): Memo<A> => internalsOf(self).memo() as Memo<A>

/**
 * Rolls the current turn back without a crash, fails its message with a `CallError`, and logs that the process can't do
 * `operation`. Code that has no message, such as `run`, dies of the error. Rooms reject invalid events in this way.
 */
export const rejectTurn = (
  self: AnySelf,
  operation: string,
  detail: string
): Effect.Effect<never> => internalsOf(self).entries.reject(detail, operation)

/**
 * Returns the memory of the node that runs a process with collections. Yjs documents use it to reject an edit that wouldn't fit.
 */
export const nodeMemoryOf = (self: AnySelf): NodeMemory => internalsOf(self).entries.memory

/**
 * Runs code in the `AsyncLocalStorage` context of a process's layer. Yjs documents use it for code that one reader starts for
 * all readers.
 */
export const inLayerContext = <A, E>(
  self: AnySelf,
  code: Effect.Effect<A, E>
): Effect.Effect<A, E> => internalsOf(self).inLayerContext(code)

/** Logs a warning about a process. The node limits the rate of the warnings of each `kind`. */
export const warnOfProcess = (
  self: AnySelf,
  kind: string,
  text: string,
  cause: Cause.Cause<unknown>
): void => internalsOf(self).warn(text, kind, cause)
