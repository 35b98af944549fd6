/** Callers of append-only lists on real nodes, which record a history for the linearizability checker. */
import { type Duration, Effect } from "effect"
import type { ListOperation } from "../linearizability/lists.ts"
import type { TestNode } from "./harness.ts"
import type { Commands } from "./listNode.ts"

type ListNode = Pick<TestNode<Pick<Commands, "append" | "read">>, "ask" | "ended" | "id">

/** Appends to the lists and reads them, and records each operation. */
export class Callers {
  readonly history: Array<ListOperation> = []
  readonly #acknowledged: Array<{ readonly name: string; readonly host: string; readonly returnedAt: number }> = []
  readonly #names: ReadonlyArray<string>
  readonly #pace: Duration.Input
  #time = 0
  #isStopped = false

  constructor(names: ReadonlyArray<string>, pace: Duration.Input) {
    this.#names = names
    this.#pace = pace
  }

  /** Returns the next place in the order of all events. */
  now(): number {
    return ++this.#time
  }

  /** Returns the nodes that have acknowledged an append to a list after `since`. */
  hostsSince(name: string, since: number): ReadonlyArray<string> {
    return this.#acknowledged.flatMap((append) =>
      append.name === name && append.returnedAt > since ? [append.host] : []
    )
  }

  /** Calls each list through a node until `stop`, or until the node has ended. Every fourth call is a read. */
  callThrough(node: ListNode): Effect.Effect<void> {
    let hasEnded = false
    const callList = Effect.fnUntraced({ self: this }, function* (this: Callers, name: string) {
      for (let count = 1; !this.#isStopped && !hasEnded; count++) {
        yield* count % 4 === 0 ? Effect.ignore(this.read(node, name)) : this.#append(node, name)
        yield* Effect.sleep(this.#pace)
      }
    })
    return Effect.andThen(
      Effect.forkChild(Effect.map(node.ended, () => hasEnded = true)),
      Effect.forEach(this.#names, callList, { concurrency: "unbounded", discard: true })
    )
  }

  stop(): void {
    this.#isStopped = true
  }

  readonly read = Effect.fnUntraced({ self: this }, function* (this: Callers, node: ListNode, name: string) {
    const invokedAt = this.now()
    const values = yield* node.ask("read", name)
    this.history.push({ op: "read", client: node.id, name, invokedAt, returnedAt: this.now(), values })
  })

  readonly #append = Effect.fnUntraced({ self: this }, function* (this: Callers, node: ListNode, name: string) {
    const invokedAt = this.now()
    const value = `${node.id}-${invokedAt}`
    const result = yield* Effect.result(node.ask("append", { name, value }))
    const append = { op: "append", client: node.id, name, invokedAt, returnedAt: this.now(), value } as const
    if (result._tag === "Failure") return void this.history.push(append)
    this.history.push({ ...append, length: result.success.length })
    this.#acknowledged.push({ name, host: result.success.host, returnedAt: append.returnedAt })
  })
}
