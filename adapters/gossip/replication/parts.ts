/**
 * The full state arrives in parts. They are merged one at a time, with a break after each, so that a node answers calls while
 * it learns. Later messages of the same peer wait until then, as if the network had delayed them.
 */
import type { After } from "../../../src/util/alarms.ts"

/** Size of a part: the sender takes about a ms for each, and so does the receiver once it has many names. */
export const PART_BYTES: number = 64 * 1024
/** Parts on their way at once: the next ones arrive while the first is merged. */
export const PARTS_UNDER_WAY = 4

/** No more than this many messages wait for another turn. */
const MAX_WAITING = 256

interface Arrived {
  readonly from: string
  readonly isPart: boolean
  /** Returns `false` if it has to be called again, in another turn. */
  readonly take: () => boolean
}

export class ArrivedParts {
  readonly #after: After
  /** In order of arrival; the first one may be under way. */
  readonly #waiting: Array<Arrived> = []

  constructor(after: After) {
    this.#after = after
  }

  /** Takes a message at once, unless it is a part, or follows one of the same peer that still waits. */
  receive(from: string, isPart: boolean, take: Arrived["take"]): void {
    const waiting = this.#waiting
    if (!isPart && !waiting.some((one) => one.from === from)) return void take()
    waiting.push({ from, isPart, take })
    if (waiting.length === 1) this.#after(0, () => this.#goOn())
  }

  /** Takes the messages up to the next part. */
  #goOn(): void {
    const waiting = this.#waiting
    try {
      for (let isMore = true; isMore && waiting.length > 0;) {
        const { isPart, take } = waiting[0]!
        isMore = !isPart || waiting.length > MAX_WAITING
        let isOver = true
        try {
          isOver = take()
        } finally {
          if (isOver) waiting.shift()
        }
      }
    } finally {
      if (waiting.length > 0) this.#after(0, () => this.#goOn())
    }
  }
}
