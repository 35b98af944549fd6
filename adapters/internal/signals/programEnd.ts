/** Connects the nodes that are built from layers to the program's signals. */
import { Context, Effect } from "effect"
import process from "node:process"
import { isInRealTime } from "../../../src/util/pacing/scheduler.ts"
import type { DelayProgramEnd } from "../../../src/util/programEnd.ts"
import { closeOnSignals, exitCodeOf } from "./signals.ts"

/** Whether `Setup.start` or `Setup.runMain` owns the node's layers, and so decides what a signal does to them. */
export const OwnsSignals: Context.Reference<boolean> = /* @__PURE__ */ Context.Reference<boolean>("sworm/OwnsSignals", {
  defaultValue: () => false
})

/**
 * Returns the value of `ProgramEnd` for a transport that is built in this context. Several backends may share that transport,
 * so `disconnect` runs after all their engines have left, and before the program exits. A node in virtual time ignores real
 * signals.
 */
export const programEnd = (disconnect: Effect.Effect<void>): Effect.Effect<DelayProgramEnd | undefined> =>
  Effect.map(Effect.context<never>(), (context) => {
    if (!isInRealTime(context) || Context.get(context, OwnsSignals)) return undefined
    let leavingCount = 0
    return (leave) =>
      closeOnSignals("unless handled", (signal) => {
        // The exit code reports the signal, because the program's own work and its other layers were cut short.
        process.exitCode ??= exitCodeOf(signal)
        leavingCount++
        return leave().finally(() => --leavingCount === 0 ? Effect.runPromiseWith(context)(disconnect) : undefined)
      })
  })
