/** Serialises the writes of each snapshot. At most one write waits per snapshot, so a slow disk causes no backlog. */
export class WriteQueues {
  readonly #queues = new Map<string, WriteQueue>()

  /**
   * Runs `work` after the current write of this key. If another write is waiting already, `work` replaces it, and both
   * callers get the same result.
   */
  run(key: string, work: () => Promise<void>): Promise<void> {
    const queue = this.#queues.get(key) ?? { last: Promise.resolve(), next: undefined }
    this.#queues.set(key, queue)
    if (queue.next !== undefined) {
      queue.next.work = work
      return queue.next.done
    }
    const pendingWrite = { work }
    const done = queue.last.then(() => {
      queue.next = undefined
      return pendingWrite.work()
    })
    queue.next = Object.assign(pendingWrite, { done })
    const onEnd = () => {
      if (queue.next === undefined) this.#queues.delete(key)
    }
    queue.last = done.then(onEnd, onEnd)
    return done
  }

  /** Number of keys with a write in progress. */
  get size(): number {
    return this.#queues.size
  }
}

interface WriteQueue {
  /** Resolves when the current write has ended, successfully or not. */
  last: Promise<void>
  /** The write that is waiting to start. */
  next: { work: () => Promise<void>; readonly done: Promise<void> } | undefined
}
