/**
 * Lets `sworm run` ask a node to leave through the IPC channel between their programs. The command can't use a signal,
 * because on Windows a signal to another process kills that process. The node's program raises the signal itself, so it
 * shuts down in the same way as in production.
 */
import { Effect, type Scope } from "effect"
import type { ChildProcess } from "node:child_process"
import process from "node:process"
import { variable } from "../../../src/util/environment.ts"
import { orUndefined } from "../../../src/util/orUndefined.ts"

const LISTENS = "sworm:listens"
const STOPS_LISTENING = "sworm:stops-listening"
const LEAVE = "sworm:leave"

/** Ignores a closed channel, since the other program has then ended. */
const send = (to: Partial<Pick<ChildProcess, "send">>, message: string): void =>
  void orUndefined(() => to.send?.(message, () => {}))

/**
 * Returns the command's function that asks a child to leave. A child that doesn't listen has no node and thus no
 * processes to hand over, so it gets SIGTERM.
 */
export const leaveRequestOf = (child: ChildProcess): () => void => {
  let isListening = false
  child.on("message", (message) => {
    if (message === LISTENS || message === STOPS_LISTENING) isListening = message === LISTENS
  })
  child.on("disconnect", () => void (isListening = false))
  return () => isListening ? send(child, LEAVE) : void child.kill("SIGTERM")
}

/**
 * On Windows, a program can't even signal itself, so this function calls the listeners. Those of SIGINT come first,
 * because Ctrl+C is how programs are stopped there.
 */
const raiseSignal = (): void => {
  const signal = process.platform === "win32"
    ? (["SIGINT", "SIGTERM"] as const).find((name) => process.listenerCount(name) > 0)
    : undefined
  if (signal === undefined) process.kill(process.pid, "SIGTERM")
  // Older versions of Deno turn `process.emit` into a real signal.
  else for (const listener of process.rawListeners(signal)) listener.call(process, signal)
}

const onMessage = (message: unknown): void => {
  if (message === LEAVE) raiseSignal()
}

/** A program that a node has forked inherits the command's variables, but its channel leads to that node. */
const isChildOfCommand = (): boolean => process.send !== undefined && variable("SWORM_RUN_PID") === `${process.ppid}`

/** The number of open scopes of `listenToCommand`. They share one listener, so that a request raises one signal. */
let openScopeCount = 0

/** Under `sworm run`, accepts the command's request while the scope is open. The listener keeps the program alive. */
export const listenToCommand: Effect.Effect<void, never, Scope.Scope> = Effect.suspend(() =>
  !isChildOfCommand() ? Effect.void : Effect.acquireRelease(
    Effect.sync(() => {
      if (++openScopeCount > 1) return
      process.on("message", onMessage)
      send(process, LISTENS)
    }),
    () =>
      Effect.sync(() => {
        if (--openScopeCount > 0) return
        send(process, STOPS_LISTENING)
        process.off("message", onMessage)
        // A listener that the program has for a process manager, such as pm2, would keep the program alive through the channel.
        process.channel?.unref()
      })
  )
)
