/**
 * Detects a bad deploy: no process has started on this node yet, and several processes that run on other nodes have
 * failed to start here. Processes that wait for a stalled trial move count as such, since they are never tried.
 */
import { keyOf } from "../protocol/table/keyOf.ts"
import { LateBound } from "../util/lateBound.ts"
import type { CoreParts } from "./coreParts.ts"

/** At least this many processes must fail, since a single failure may be caused by the process rather than the node. */
const MIN_FAILED_NAMES = 2
const MAX_RECORDED_FAILURES = 100

export interface FailedStart {
  readonly sworm: string
  readonly name: string
  readonly detail: string
}

/**
 * Tracks failed starts until the first process has started on this node, and reports the node as not ready meanwhile.
 */
export class BadDeployDetector {
  readonly #parts: Pick<CoreParts, "directory" | "node">
  readonly #warn: (text: string, kind: string) => void
  /** The failed starts by name, or `undefined` once any process has started on this node. */
  #failedStarts: Map<string, FailedStart> | undefined = new Map()
  /** Lists the failed or overdue trial moves for which other processes are waiting (`handoff/trialMoves.ts`). */
  readonly stalledTrials: LateBound<() => ReadonlyArray<FailedStart>> = new LateBound()

  constructor(parts: Pick<CoreParts, "directory" | "node">, warn: (text: string, kind: string) => void) {
    this.#warn = warn
    this.#parts = parts
  }

  succeeded(): void {
    this.#failedStarts = undefined
  }

  /** Records that a process that was moved here has failed to start. */
  failed({ name, sworm }: Omit<FailedStart, "detail">, detail: string): void {
    const failedStarts = this.#failedStarts?.set(keyOf(sworm, name), { sworm, name, detail })
    if (failedStarts !== undefined && failedStarts.size > MAX_RECORDED_FAILURES) {
      failedStarts.delete(failedStarts.keys().next().value!)
    }
    this.warnIfFailing()
  }

  warnIfFailing(): void {
    const why = this.whyFailing
    if (why !== undefined) this.#warn(`This node is not ready: ${why}`, "first starts")
  }

  /** Why this node is not ready, if all its starts fail. */
  get whyFailing(): string | undefined {
    if (this.#failedStarts === undefined) return undefined
    const { directory, node } = this.#parts
    const runningElsewhere = [...this.#failedStarts.values()]
      .filter(({ name, sworm }) => (directory.ref(sworm, name)?.node ?? node.id) !== node.id)
      .filter(({ name, sworm }) => directory.firstClaim(sworm, name)?.extras?.isDown !== true)
    const example = runningElsewhere.length >= MIN_FAILED_NAMES
      ? runningElsewhere[0]
      : this.stalledTrials.connected?.()[0]
    if (example === undefined) return undefined
    const { detail, name, sworm } = example
    return `no process starts on "${node.id}", although they run on other nodes. "${name}" of "${sworm}": ${detail}`
  }
}
