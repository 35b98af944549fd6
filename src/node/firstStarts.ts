/** Notices a bad deploy: a new node on which no process has started, while several that run elsewhere have failed to. */
import { keyOf } from "../util/keyOf.ts"
import type { CoreParts } from "./parts.ts"

/** Fewer names may have a fault of their own. */
const LEAST_NAMES = 2
const MAX_NAMES = 100

interface FailedStart {
  readonly sworm: string
  readonly name: string
  readonly detail: string
}

export class FirstStarts {
  readonly #parts: Pick<CoreParts, "directory" | "node">
  readonly #warn: (text: string, kind: string) => void
  /** `undefined` once a process has started. */
  #failed: Map<string, FailedStart> | undefined = new Map()

  constructor(parts: Pick<CoreParts, "directory" | "node">, warn: (text: string, kind: string) => void) {
    this.#warn = warn
    this.#parts = parts
  }

  succeeded(): void {
    this.#failed = undefined
  }

  /** A process that was moved here has failed to start. */
  failed({ name, sworm }: Omit<FailedStart, "detail">, detail: string): void {
    const failed = this.#failed?.set(keyOf(sworm, name), { sworm, name, detail })
    if (failed !== undefined && failed.size > MAX_NAMES) failed.delete(failed.keys().next().value!)
    const why = this.whyFailing
    if (why !== undefined) this.#warn(`This node is not ready: ${why}`, "first starts")
  }

  /** Why this node is not ready, if all its starts fail. */
  get whyFailing(): string | undefined {
    const { directory, node } = this.#parts
    const elsewhere = [...this.#failed?.values() ?? []]
      .filter(({ name, sworm }) => (directory.ref(sworm, name)?.node ?? node.id) !== node.id)
      .filter(({ name, sworm }) => directory.firstClaim(sworm, name)?.extras?.isDown !== true)
    if (elsewhere.length < LEAST_NAMES) return undefined
    const { detail, name, sworm } = elsewhere[0]!
    return `no process starts on "${node.id}", although they run on other nodes. "${name}" of "${sworm}": ${detail}`
  }
}
