/** The load on a queue of stored messages, the same for an inbox and its yardstick. */
import { setTimeout as sleep } from "node:timers/promises"
import { CALLERS, expectAnswer, timedRound } from "./load.ts"

const DELIVERY_LIMIT_MS = 120_000

export interface MessageQueue {
  /** Resolves when the message is stored. */
  readonly send: (name: string, id: string) => Promise<unknown>
  /** Reads how many messages all receivers have counted. */
  readonly storedCount: () => Promise<number>
}

export class MessageLoad {
  #sent = 0
  #handled = 0

  readonly onHandled = (): void => void this.#handled++

  /** Returns the messages a second. A round lasts until all its messages have been handled. */
  async round(queue: MessageQueue, ms: number, receiverOf: (caller: number, id: string) => string): Promise<number> {
    const since = performance.now()
    const { calls } = await timedRound(CALLERS, ms, (caller) => {
      const id = `message-${this.#sent++}`
      return queue.send(receiverOf(caller, id), id)
    })
    while (this.#handled < this.#sent && performance.now() < since + DELIVERY_LIMIT_MS) await sleep(2)
    expectAnswer("the count of handled messages", this.#handled, this.#sent)
    return 1000 * calls / (performance.now() - since)
  }

  async check(queue: MessageQueue): Promise<void> {
    expectAnswer("the stored count", await queue.storedCount(), this.#sent)
  }
}
