/**
 * Performs a rolling restart of the nodes of `sworm run`, without losing state. An additional node starts with the new
 * code. If that node becomes ready, it takes over processes while the other nodes are replaced one by one, and then
 * leaves. If it doesn't become ready, the nodes with the previous code keep running.
 */
import { Deferred, Effect } from "effect"
import { type LocalNodes, log, portAdvice, READY_WITHIN, type RunningNode } from "./localNodes.ts"
import { green, red } from "./output.ts"
import { stdout } from "./stdio.ts"

/**
 * How long the first node with new code must stay ready. Processes move to the node during this time, and may fail to
 * start.
 */
const MIN_READY_TIME = "1 second"
const MAX_LISTED_FILES = 3
const formatFiles = (files: ReadonlyArray<string>): string => {
  if (files.length === 0) return ""
  const omittedCount = files.length - MAX_LISTED_FILES
  return `: ${files.slice(0, MAX_LISTED_FILES).join(", ")}${omittedCount > 0 ? ` and ${omittedCount} more` : ""}`
}

/** Replaces the nodes at positions 0 to `count - 1`. The additional node runs at position `count`. */
export const rollingRestart = (nodes: LocalNodes, count: number, files: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.gen(function* () {
    const beganMs = performance.now()
    // The additional node of a failed renewal may still be running. It is reused, since it may hold the only copy of
    // some states.
    if (!nodes.isRunning(count)) {
      const additionalNode = nodes.spawn(count)
      if (!(yield* nodes.awaitNodeReady(additionalNode, MIN_READY_TIME))) {
        const why = whyNotReady(additionalNode, count)
        yield* nodes.stop(count)
        return stdout.line(red(why))
      }
      yield* nodes.supervise(additionalNode)
    }
    for (let position = 0; position < count; position++) {
      yield* nodes.stop(position)
      const node = nodes.spawn(position)
      const isReady = yield* nodes.awaitNodeReady(node)
      yield* nodes.supervise(node)
      if (!isReady) return log(position, red("does not become ready: the other nodes stay as they are"))
    }
    yield* nodes.stop(count)
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(1)
    stdout.line(green(`renewed ${count} ${count === 1 ? "node" : "nodes"} in ${seconds} s${formatFiles(files)}`))
  })

const whyNotReady = (node: RunningNode, count: number): string => {
  const { exitCode, signalCode } = node.child
  const hasEnded = exitCode !== null || signalCode !== null
  const why = hasEnded
    ? "does not start with its new code"
    : Deferred.isDoneUnsafe(node.startFailureLogged)
    ? "starts no process with its new code"
    : `was not ready within ${READY_WITHIN}`
  return `The program ${why}, so the old ${count === 1 ? "node goes" : "nodes go"} on${portAdvice(node)}`
}
