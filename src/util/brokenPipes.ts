/**
 * Lets a program finish its graceful shutdown although nobody reads its output anymore. In `node main.ts | tee log`,
 * Ctrl+C also ends `tee`. The next log line would then crash the program before its node has handed over its states.
 *
 * The protection can't wait until the node begins to close, because the program may first log a line or drain its web
 * server. The protection also outlasts the node, because a write reports its error later. A program that listens for no
 * signal, as with `signals: false`, is left alone, so `node report.ts | head` ends when `head` does.
 */

interface StandardStream {
  readonly on: (event: "error", listener: (error: { readonly code?: string }) => void) => unknown
  readonly listenerCount: (event: "error") => number
}

const IS_WATCHED = Symbol.for("sworm/isOutputWatched")

interface ProcessWithOutput {
  readonly stdout?: StandardStream
  readonly stderr?: StandardStream
  readonly on: (event: "newListener", listener: (event: string) => void) => unknown
  readonly off: ProcessWithOutput["on"]
  /** The stand-in for `process` in a browser bundle may lack this method. */
  readonly listenerCount?: (event: string) => number
  /** This flag is stored on `process`, since a hot reload may evaluate this module again. */
  [IS_WATCHED]?: true
}

const END_SIGNALS: ReadonlyArray<string> = ["SIGINT", "SIGTERM", "SIGHUP"]

/** The codes of a write to a closed pipe, socket and terminal. */
const CLOSED_CODES: ReadonlyArray<string | undefined> = ["EPIPE", "ECONNRESET", "EIO"]

const ignoreClosing = (stream: StandardStream | undefined, onFirstError?: () => void): void => {
  let hasFailed = false
  stream?.on("error", (error) => {
    // If the program has its own listener, that listener decides what happens.
    if (stream.listenerCount("error") > 1) return
    if (!CLOSED_CODES.includes(error.code)) throw error
    if (!hasFailed) onFirstError?.()
    hasFailed = true
  })
}

/** Ignores writes to a closed stdout or stderr, from the moment when the program listens for a signal to shut down. */
export const surviveBrokenPipes = (): void => {
  const { process } = globalThis as { readonly process?: ProcessWithOutput }
  if (process?.listenerCount === undefined || process[IS_WATCHED]) return
  process[IS_WATCHED] = true
  const protect = (): void => {
    process.off("newListener", onNewListener)
    ignoreClosing(process.stdout, () => console.error("Sworm: stdout was closed, so further output is discarded"))
    ignoreClosing(process.stderr)
  }
  const onNewListener = (event: string): void => {
    if (END_SIGNALS.includes(event)) protect()
  }
  if (END_SIGNALS.some((signal) => process.listenerCount!(signal) > 0)) protect()
  else process.on("newListener", onNewListener)
}
