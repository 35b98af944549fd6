/** An index of calls by their process. Adding or deleting a call takes constant time, and usually allocates nothing. */

/** A call, with the fields in which the index notes its place. */
export interface IndexedCall<Call> {
  /** The key of the call's process. A call without a process has `""`, and is not indexed. */
  readonly process: string
  /** Invariant: `list[position]` is this call, while the call is in an index. */
  list: Array<Call> | undefined
  position: number
}

const NONE: ReadonlyArray<never> = []

export class CallsByProcess<Call extends IndexedCall<Call>> {
  /** An empty list stays for a while, since deleting and adding one key repeatedly is slow in a large `Map`. */
  readonly #lists = new Map<string, Array<Call>>()

  add(call: Call): void {
    if (call.process === "") return
    const list = call.list = this.#lists.getOrInsertComputed(call.process, () => [])
    call.position = list.push(call) - 1
  }

  delete({ list, position }: Call): void {
    const last = list?.pop()
    if (last === undefined || last.position === position) return
    list![position] = last
    last.position = position
  }

  /** Returns the calls of a process, in no particular order. Later changes of the index don't affect the result. */
  of(process: string): ReadonlyArray<Call> {
    return this.#lists.get(process)?.slice() ?? NONE
  }

  dropEmptyLists(): void {
    for (const [process, { length }] of this.#lists) if (length === 0) this.#lists.delete(process)
  }
}
