/**
 * Renews the nodes of `sworm run` without losing a state. One more node starts with the new code. If it becomes ready,
 * it takes over processes while the others are replaced one after the other, and then leaves. If not, nothing else changes.
 */
import { Deferred, Effect } from "effect"
import { type LocalNodes, log, portAdvice, READY_WITHIN, type RunningNode } from "./nodes.ts"
import { bad, good } from "./output.ts"
import { stdout } from "./writing.ts"

/** How long the first node with new code has to stay ready: processes are moved to it meanwhile, and may fail to start. */
const MIN_READY = "1 second"
const MAX_FILES = 3
const listed = (files: ReadonlyArray<string>): string => {
  if (files.length === 0) return ""
  const more = files.length - MAX_FILES
  return `: ${files.slice(0, MAX_FILES).join(", ")}${more > 0 ? ` and ${more} more` : ""}`
}

/** `count` nodes are at the positions from 0; the additional node is at position `count`. */
export const renew = (nodes: LocalNodes, count: number, files: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.gen(function* () {
    const beganMs = performance.now()
    // a renewal that failed on its way has left the additional node, which may hold the only copy of states
    if (!nodes.isRunning(count)) {
      const additional = nodes.spawn(count)
      if (!(yield* nodes.becomesReady(additional, MIN_READY))) {
        const why = whyNot(additional, count)
        yield* nodes.stop(count)
        return stdout.line(bad(why))
      }
      yield* nodes.keep(additional)
    }
    for (let at = 0; at < count; at++) {
      yield* nodes.stop(at)
      const node = nodes.spawn(at)
      const isReady = yield* nodes.becomesReady(node)
      yield* nodes.keep(node)
      if (!isReady) return log(at, bad("does not become ready: the other nodes stay as they are"))
    }
    yield* nodes.stop(count)
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(1)
    stdout.line(good(`renewed ${count} ${count === 1 ? "node" : "nodes"} in ${seconds} s${listed(files)}`))
  })

const whyNot = (node: RunningNode, count: number): string => {
  const { exitCode, signalCode } = node.child
  const hasEnded = exitCode !== null || signalCode !== null
  const why = hasEnded
    ? "does not start with its new code"
    : Deferred.isDoneUnsafe(node.failsStarts)
    ? "starts no process with its new code"
    : `was not ready within ${READY_WITHIN}`
  return `The program ${why}, so the old ${count === 1 ? "node goes" : "nodes go"} on${portAdvice(node)}`
}
