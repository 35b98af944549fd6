/**
 * Closes the program's nodes when a signal asks the program to end. All nodes share one listener, so that the program
 * exits only when all of them have closed.
 */
import { constants } from "node:os"
import process from "node:process"
import { sharedByCopies } from "../../../src/util/sharedByCopies.ts"

export type EndSignal = "SIGTERM" | "SIGINT" | "SIGHUP"

/** When a node closes: on every signal, or only on one for which the application has no listener of its own. */
export type ClosingRule = "always" | "unless handled"

interface ClosingNode {
  readonly rule: ClosingRule
  readonly close: (signal: EndSignal) => Promise<void>
}

const hasTerminal = (): boolean => process.stdout.isTTY || process.stderr.isTTY

/** Node resets an ignored SIGHUP when it starts, and Deno does so once the program listens for SIGTERM. */
const obeysNohup = (): boolean => "Bun" in globalThis

/**
 * Returns the signals that ask this program to end. Windows has no SIGTERM. A program without a terminal may run under
 * `nohup`, whose effect a listener for SIGHUP would undo.
 */
const endSignals = (): ReadonlyArray<EndSignal> =>
  process.platform === "win32"
    ? ["SIGINT"]
    : hasTerminal() || !obeysNohup()
    ? ["SIGTERM", "SIGINT", "SIGHUP"]
    : ["SIGTERM", "SIGINT"]

/** Returns the exit code by which a shell reports that a signal has ended a program. */
export const exitCodeOf = (signal: EndSignal): number => 128 + constants.signals[signal]

/**
 * Signals within this time count as one. Ctrl-C and systemd signal both this program and its parent. If the parent is
 * `sworm run` or npm, it forwards its signal, so this program gets two.
 */
const DUPLICATE_SIGNAL_MS = 1000

const nodes = new Set<ClosingNode>()
const listeners = new Map<EndSignal, () => void>()
/** When a signal has begun to close a node. A signal that every node leaves to the application doesn't count. */
let firstSignalAtMs: number | undefined
let shutdownPromise: Promise<void> | undefined
/** The events that have lost a listener since the last microtask, as a signal does when a `once` listener runs. */
const justRemoved = new Set<string | symbol>()

const onListenerRemoved = (event: string | symbol): void => {
  justRemoved.add(event)
  queueMicrotask(() => justRemoved.delete(event))
}

/**
 * Counts the signal listeners of the package signal-exit (versions 3 and 4), which many dependencies load. Those
 * listeners don't end the program while another listener exists, so Sworm must not mistake them for the application's
 * own.
 */
const countSignalExitListeners = (): number =>
  (Reflect.get(process, "__signal_exit_emitter__")?.count ?? 0) +
  (Reflect.get(globalThis, Symbol.for("signal-exit emitter"))?.count ?? 0)

/**
 * Whether a listener of the application has taken on ending the program. Call this function before those listeners
 * run. A listener that removes itself and raises the signal again, as Vite's does, expects that signal to end the
 * program. The raised signal looks exactly like a parent's duplicate, so only its call of `process.kill` reveals it.
 */
const isHandledByApplication = async (signal: EndSignal): Promise<boolean> => {
  const hasOwnListener = (): boolean => process.listenerCount(signal) > 1 + countSignalExitListeners()
  // Deno ignores `prependListener` for signals, so an earlier `once` listener has already run, and is gone.
  if (!hasOwnListener()) return justRemoved.has(signal)
  const { kill } = process
  let isPassedOn = false
  process.kill = (pid, raisedSignal) => {
    isPassedOn ||= pid === process.pid && raisedSignal === signal && !hasOwnListener()
    return kill.call(process, pid, raisedSignal)
  }
  // All listeners of the signal run before the next microtask.
  await Promise.resolve()
  process.kill = kill
  return !isPassedOn
}

/**
 * Keeps an uncaught error from ending the program in the middle of the handoff. The program's own code doesn't know of
 * the signal, so it may throw as soon as the closing node rejects one of its calls.
 */
const deferUncaughtErrors = (): void => {
  for (const event of ["uncaughtException", "unhandledRejection"]) {
    process.on(event, (error: unknown) => {
      process.exitCode ||= 1
      console.error(error)
    })
  }
}

/** Closes the nodes, and then exits. An application that listens for the signal has to exit by itself. */
const closeAll = async (signal: EndSignal): Promise<void> => {
  // A service without a terminal commonly listens for SIGHUP to reload its settings, and then has to keep running.
  const mayMeanReload = signal === "SIGHUP" && !hasTerminal()
  const closeEach = (rule: ClosingRule): Promise<ReadonlyArray<PromiseSettledResult<void>>> => {
    const closing = [...nodes].filter((node) => (mayMeanReload ? "unless handled" : node.rule) === rule)
    if (closing.length > 0) firstSignalAtMs ??= performance.now()
    return Promise.allSettled(closing.map(({ close }) => close(signal)))
  }
  const isHandledPromise = isHandledByApplication(signal)
  const closings = [closeEach("always")]
  const isHandled = await isHandledPromise
  if (!isHandled) {
    deferUncaughtErrors()
    closings.push(closeEach("unless handled"))
  }
  const failure = (await Promise.all(closings)).flat().find((outcome) => outcome.status === "rejected")
  if (failure !== undefined) {
    if (isHandled) throw failure.reason
    console.error(failure.reason)
    process.exitCode = 1
  }
  if (!isHandled) process.exit()
}

/** Removes Sworm's listeners. If no others remain, raises the signal again, which kills the program. */
const raiseAgain = (signal: EndSignal): void => {
  stopListening()
  if (process.listenerCount(signal) > 0) return
  // Linux discards a signal to the first process of a container, unless that process listens for it.
  if (process.pid === 1) process.exit(exitCodeOf(signal))
  process.kill(process.pid, signal)
}

const onSignal = (signal: EndSignal): void => {
  if (firstSignalAtMs === undefined) shutdownPromise = closeAll(signal)
  // Somebody who closes the terminal after Ctrl+C doesn't mean to abort the handoff.
  else if (signal !== "SIGHUP" && performance.now() - firstSignalAtMs >= DUPLICATE_SIGNAL_MS) raiseAgain(signal)
}

const startListening = (): void => {
  firstSignalAtMs = undefined
  for (const signal of endSignals()) listeners.set(signal, () => onSignal(signal))
  // Sworm's listener runs first, so that it can count `once` listeners before they are removed.
  for (const [signal, listener] of listeners) process.prependListener(signal, listener)
  process.on("removeListener", onListenerRemoved)
}

const stopListening = (): void => {
  process.off("removeListener", onListenerRemoved)
  for (const [signal, listener] of listeners) process.off(signal, listener)
  listeners.clear()
}

const addNode = (node: ClosingNode): () => void => {
  if (nodes.size === 0) startListening()
  nodes.add(node)
  return () => {
    nodes.delete(node)
    if (nodes.size === 0) stopListening()
  }
}

/**
 * One copy of Sworm listens for the nodes of all copies. Each copy would otherwise mistake the other's listener for the
 * application's own, and none would exit.
 */
const firstCopy = /* @__PURE__ */ sharedByCopies("signals", () => ({ addNode, shutdown: () => shutdownPromise }))

/**
 * Calls `close` when a signal asks the program to end, and returns a function that unregisters `close`. Call that
 * function only after the node has closed, because the package signal-exit ends the program if it finds no other
 * listener.
 */
export const closeOnSignals = (rule: ClosingRule, close: ClosingNode["close"]): () => void =>
  firstCopy().addNode({ rule, close })

/**
 * Waits until the shutdown that the last signal has started has closed all nodes. Unless the application has its own
 * listener for that signal, the program exits before this promise resolves.
 */
export const awaitShutdown = (): Promise<void> => firstCopy().shutdown() ?? Promise.resolve()
