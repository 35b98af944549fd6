/**
 * The source's side of trial moves (`protocol/rules/trialMoves.ts`). Even a postponed offer freezes its process and
 * restarts its `run`, so a round of rebalancing makes as few such offers as possible.
 */
import type { HostedType } from "../model/hosted/hostedSworm.ts"
import type { LocalProcess } from "../process/localProcess.ts"

/** Whether the instance may have to close before the next one starts. The result ignores `beginHandoff`. */
const mayCloseFirst = ({ lifecycle, options, type }: LocalProcess): boolean =>
  type.implementation?.acquire !== undefined || (!(type.hasState && options.handoff) && lifecycle.hasCleanup)

/**
 * Splits processes into waves that move one after another. Of the processes that may close first, the first wave has
 * one for each type and target, which may become the trial. The second wave has another, whose offer shows whether the
 * target accepts the rest. All other kinds of processes are in the first wave.
 */
export const inWaves = (
  processes: ReadonlyArray<LocalProcess>,
  targetOf: (process: LocalProcess) => string | undefined
): ReadonlyArray<ReadonlyArray<LocalProcess>> => {
  const waves: ReadonlyArray<Array<LocalProcess>> = [[], [], []]
  const counts = new Map<HostedType, Map<string | undefined, number>>()
  const nextWave = (process: LocalProcess): number => {
    const countByTarget = counts.getOrInsertComputed(process.type, () => new Map<string | undefined, number>())
    const target = targetOf(process)
    const count = countByTarget.get(target) ?? 0
    countByTarget.set(target, count + 1)
    return Math.min(count, waves.length - 1)
  }
  for (const process of processes) waves[mayCloseFirst(process) ? nextWave(process) : 0]!.push(process)
  return waves.filter((wave) => wave.length > 0)
}

/** Remembers, for one round of rebalancing, which targets have postponed which process types. */
export class RebalancingRound {
  readonly #postponingTargets = new Map<HostedType, Set<string>>()

  onPostponed({ type }: LocalProcess, target: string): void {
    this.#postponingTargets.getOrInsertComputed(type, () => new Set<string>()).add(target)
  }

  isPostponed({ type }: LocalProcess, target: string): boolean {
    return this.#postponingTargets.get(type)?.has(target) === true
  }

  get hasPostponedMoves(): boolean {
    return this.#postponingTargets.size > 0
  }
}
