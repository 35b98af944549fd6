import { Context, type Effect } from "effect"
import type { RunningHandler, WaitGraph } from "./messages/waitGraph.ts"
import type { ProcessBase } from "./processBase.ts"

/** The members of a process that are needed when its code makes a call or a registration. */
export interface CallingProcess extends ProcessBase {
  readonly waits: WaitGraph
  readonly handlers: {
    readonly awaitEarlierTurns: Effect.Effect<boolean> | undefined
    readonly running: ReadonlyArray<RunningHandler>
  }
}

/**
 * The process whose code is running. The reference is set for handlers, for `init`, and for all fibers that they fork.
 */
export const CurrentProcess: Context.Reference<CallingProcess | undefined> = Context.Reference(
  "sworm/CurrentProcess",
  { defaultValue: (): CallingProcess | undefined => undefined }
)

/** Whether code of the process runs while the process can't serve: in `acquire`, `init` or a hook. */
export const isInHook = (process: CallingProcess | undefined): process is CallingProcess =>
  process !== undefined && process.status !== "running" && process.status !== "frozen"
