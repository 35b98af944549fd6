/**
 * Restarts a process on request as if it had crashed, so that its restart policy applies. A paused process resumes, and
 * timers that were held back fire again.
 */
import { Effect, Exit } from "effect"
import { Method } from "../../messaging/requests/table.ts"
import type { Failed } from "../../process/messages/envelope.ts"
import { stuckTimersOf } from "../../process/timers/retries.ts"
import { NotRegistered, Unavailable } from "../../SwormError.ts"
import { explain } from "./explain.ts"
import type { InspectedParts } from "./inspectedParts.ts"

const REQUEST_TIMEOUT_MS = 5000

const PASSIVE_REASON = "it is passive, so there is nothing to restart: its next message starts it, and runs its init"
const BUSY_REASON = "it is not running just now: try again in a moment"

export type RestartProcess = (sworm: string, name: string) => Effect.Effect<void, NotRegistered | Unavailable>

export const makeRestart = (engine: InspectedParts): RestartProcess => {
  const { directory, node, processes, requests } = engine.core.parts
  const restartLocally = (sworm: string, name: string): boolean => {
    const process = processes.get(sworm, name)
    if (process === undefined) return false
    if (process.isPaused) return process.lifecycle.endPause()
    // A move may already have sent the process's quarantine to the next node.
    if (!process.isServing) return false
    const isHeldBack = process.probation?.quarantine !== undefined ||
      (process.status === "passive" && stuckTimersOf(process).length > 0)
    if (!isHeldBack && process.status !== "running") return false
    // A quarantined process, or a passive process with stuck timers, is not crashed. Retrying its timers wakes it
    // instead.
    if (!isHeldBack) process.crash(Exit.die(new Error("a restart was requested")) as Failed)
    process.timerScheduler.retryTimers()
    return true
  }
  requests.answer(Method.restart, ({ name, sworm }) => Exit.succeed(restartLocally(sworm, name)))
  return (sworm, name) =>
    Effect.suspend((): Effect.Effect<void, NotRegistered | Unavailable> => {
      const operation = `restart "${name}"`
      const reject = (detail: string) => Effect.fail(new Unavailable({ operation, detail }))
      const failWithReason = Effect.flatMap(
        explain(engine, sworm, name),
        ({ status, why }): Effect.Effect<never, NotRegistered | Unavailable> =>
          status === "not registered"
            ? Effect.fail(new NotRegistered({ sworm, name }))
            : reject(status === "passive" ? PASSIVE_REASON : status === "waiting" ? why : BUSY_REASON)
      )
      const ref = directory.ref(sworm, name)
      if (ref === undefined) return failWithReason
      const request = ref.node === node.id
        ? Effect.sync(() => restartLocally(sworm, ref.name))
        : requests.ask(ref.node, Method.restart, { sworm, name: ref.name }, REQUEST_TIMEOUT_MS)
      return Effect.matchEffect(request, {
        onFailure: ({ detail }) => reject(detail),
        onSuccess: (hasRestarted) => hasRestarted ? Effect.void : failWithReason
      })
    })
}
