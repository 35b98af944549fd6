/** Batches of moves: processes of one type that go to the same node. */
import { Effect, Exit } from "effect"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { HandoffError } from "../SwormError.ts"
import { inGroups } from "../util/pacing/timeSlicing.ts"
import { forEachPaced, inBatches, type MovePace, paceForBatches } from "./moveConcurrency.ts"
import { isBatchable, isLarge } from "./packProcess.ts"
import type { RebalancingRound } from "./rebalancingRound.ts"
import type { Mover } from "./source.ts"

/** Maximum size of a batch. Each process is frozen until the whole batch is prepared. */
export const MOVE_BATCH_SIZE = 32

/** The maximum number of concurrent moves of large states. A state is in memory twice while it moves. */
const MAX_CONCURRENT_LARGE_MOVES = 4

type TargetOf = (process: LocalProcess) => string | undefined

interface MoveListener {
  readonly moved: () => void
  readonly failed: (process: LocalProcess, to: string, error: HandoffError) => Effect.Effect<void>
}

/**
 * Splits the processes into batches, and calls `move` for each batch. A process that has a large state, or that would
 * delay the other processes of a batch, gets a batch of its own.
 */
export const forEachBatch = (
  size: number,
  core: Core,
  processes: ReadonlyArray<LocalProcess>,
  pace: MovePace,
  targetOf: TargetOf,
  move: (batch: ReadonlyArray<LocalProcess>) => Effect.Effect<void>
): Effect.Effect<void> => {
  const batchableProcesses: Array<LocalProcess> = []
  const slowProcesses: Array<LocalProcess> = []
  const largeProcesses: Array<LocalProcess> = []
  for (const process of processes) {
    const kind = isLarge(core, process)
      ? largeProcesses
      : isBatchable(core, process)
      ? batchableProcesses
      : slowProcesses
    kind.push(process)
  }
  const batchSize = Math.min(size, pace.concurrency)
  return Effect.all([
    forEachPaced(inBatches(batchableProcesses, batchSize, targetOf), paceForBatches(pace, batchSize), move),
    forEachPaced(
      inGroups(largeProcesses, 1),
      { concurrency: Math.min(MAX_CONCURRENT_LARGE_MOVES, pace.concurrency) },
      move
    ),
    forEachPaced(inGroups(slowProcesses, 1), pace, move)
    // Under a low concurrency limit, the batchable, large and slow processes move one kind after another, so that the
    // limit holds for all kinds together.
  ], { concurrency: pace.concurrency < MOVE_BATCH_SIZE ? 1 : "unbounded", discard: true })
}

/** Moves each process to the node that `targetOf` returns, if any, and reports each outcome to the listener. */
export const moveInBatches = (
  core: Core,
  mover: Mover,
  batch: ReadonlyArray<LocalProcess>,
  targetOf: TargetOf,
  { failed, moved }: MoveListener,
  round?: RebalancingRound
): Effect.Effect<void> =>
  Effect.suspend(() => {
    const groups = new Map<string, { readonly to: string; readonly processes: Array<LocalProcess> }>()
    const arrivalCallbacks: Array<() => void> = []
    for (const process of batch) {
      const to = targetOf(process)
      if (to === undefined) continue
      // Each type gets its own batch, so that a slow `init` delays no other type.
      const key = `${to} ${process.type.name}`
      groups.getOrInsertComputed(key, () => ({ to, processes: [] })).processes.push(process)
      const section = core.hosts.at(process.sworm, to)?.section
      if (section !== undefined) arrivalCallbacks.push(core.hosts.expect(process.sworm, section))
    }
    const outcomeHandlerFor = (to: string) => (process: LocalProcess, exit: Exit.Exit<unknown, HandoffError>) =>
      exit._tag === "Success"
        ? Exit.succeed(moved())
        : Effect.catch(Effect.asVoid(exit), (error) => failed(process, to, error))
    const moveAllGroups = Effect.forEach(
      groups.values(),
      ({ processes, to }) => mover.moveAll(processes, to, outcomeHandlerFor(to), round),
      { concurrency: "unbounded", discard: true }
    )
    return Effect.ensuring(moveAllGroups, Effect.sync(() => arrivalCallbacks.forEach((callback) => callback())))
  })
