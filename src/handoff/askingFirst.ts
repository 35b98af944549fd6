/**
 * Asks `beginHandoff` while `run` is still active, so that a refused move doesn't interrupt it.
 *
 * A move carries the state as it is after `run` has ended. So this first answer is final in two cases only: it refuses the
 * move, or it resumes with the process's own state, and the end of `run` doesn't replace that. In all other cases it is
 * discarded, like the answer for a move that fails, and `beginHandoff` is asked again after `run` has ended.
 */
import { Effect, Ref } from "effect"
import type { HandoffAnswer } from "../Handoff.ts"
import type { ErasedImplementation } from "../model/hosted/hosted.ts"
import type { LocalProcess } from "../process/localProcess.ts"

/** Time limit for the first answer, and its largest share of `handoffTimeout`: `beginHandoff` may wait for `run` to end. */
const LIMIT_MS = 1000
const LIMIT_SHARE = 1 / 4

/** Returns the answer if it may be final. `beginHandoff` gets a `Ref` of its own, so a discarded answer changes no state. */
export const askFirst = (
  process: LocalProcess,
  beginHandoff: NonNullable<ErasedImplementation["beginHandoff"]>,
  handoffTimeoutMs: number
): Effect.Effect<HandoffAnswer<unknown> | undefined> =>
  Effect.suspend(() => {
    const before = Ref.getUnsafe(process.state)
    const self = process.readingSelf(Ref.makeUnsafe(before))
    const { state } = self
    // an answer from another source, such as `held`, may equal the state by chance
    let hasRead = false
    Object.defineProperty(self, "state", {
      get: () => {
        hasRead = true
        return state
      }
    })
    return Effect.map(beginHandoff(self), (answer) => {
      if (!Object.is(Ref.getUnsafe(state), before)) return undefined
      const isOwnState = answer._tag === "Resume" && hasRead && Object.is(answer.state, before)
      return answer._tag === "Ignore" || isOwnState ? answer : undefined
    })
  }).pipe(
    Effect.timeoutOrElse({
      duration: Math.min(LIMIT_MS, handoffTimeoutMs * LIMIT_SHARE),
      orElse: () => Effect.undefined
    }),
    // the second call reports a defect
    Effect.catchDefect(() => Effect.undefined)
  )

/** Whether a first answer still holds after `run` has ended. */
export const stillHolds = (first: HandoffAnswer<unknown>, { state }: LocalProcess): boolean =>
  first._tag === "Resume" && Object.is(first.state, Ref.getUnsafe(state))
