/** Closes nodes on SIGTERM and SIGINT. All nodes of a program share one listener, so that it ends only after the last of them. */
import process from "node:process"

const SIGNALS = ["SIGTERM", "SIGINT"] as const
type EndSignal = typeof SIGNALS[number]

/** One request to stop can arrive twice: Ctrl-C and systemd also signal the parent, and `sworm run` and npm forward that. */
const DUPLICATE_MS = 1000

const closers = new Set<() => Promise<void>>()
let signalledMs: number | undefined

/**
 * Counts the listeners of the package signal-exit, versions 3 and 4, which many dependencies load. They leave the end of the
 * program to any other listener, and clean up when it exits.
 */
const passiveListeners = (): number =>
  (Reflect.get(process, "__signal_exit_emitter__")?.count ?? 0) +
  (Reflect.get(globalThis, Symbol.for("signal-exit emitter"))?.count ?? 0)

const closeAll = async (signal: EndSignal): Promise<void> => {
  signalledMs = performance.now()
  const hasOwnListener = process.listenerCount(signal) > 1 + passiveListeners()
  const outcomes = await Promise.allSettled([...closers].map((close) => close()))
  for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason
  if (!hasOwnListener) process.exit()
}

/** Gives a signal the effect that it would have without Sworm. */
const passOn = (signal: EndSignal): void => {
  stopListening()
  if (process.listenerCount(signal) === 0) process.kill(process.pid, signal)
}

const onSignal = (signal: EndSignal): void => {
  if (signalledMs === undefined) void closeAll(signal)
  else if (performance.now() - signalledMs >= DUPLICATE_MS) passOn(signal)
}

const listeners = SIGNALS.map((signal) => [signal, () => onSignal(signal)] as const)

const startListening = (): void => {
  signalledMs = undefined
  // Sworm's listener comes first, so that it still counts those that remove themselves
  for (const [signal, listener] of listeners) process.prependListener(signal, listener)
}

const stopListening = (): void => {
  for (const [signal, listener] of listeners) process.off(signal, listener)
}

/**
 * Calls `close` on a signal. Call the returned function only once the node has closed: another listener may end the program as
 * soon as it is the only one.
 */
export const closeOnSignals = (close: () => Promise<void>): () => void => {
  if (closers.size === 0) startListening()
  closers.add(close)
  return () => {
    closers.delete(close)
    if (closers.size === 0) stopListening()
  }
}
