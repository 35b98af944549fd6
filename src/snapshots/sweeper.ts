/**
 * Deletes ended rows from a store with transactions, once no late commit can revive their names. The commit of an end queues
 * that work as an item whose key begins with its time, so any node can do it, also after a crash.
 */
import { Effect } from "effect"
import type { Core } from "../node/core.ts"
import { KEEP_ENDS_MS } from "../protocol/rules/durableNames.ts"
import { msgpack } from "../protocol/wire/codec.ts"
import { asTexts } from "../protocol/wire/reading.ts"
import { ITEMS, type ItemWrite, type RangeEntry } from "../rows/transactions.ts"
import type { RowStore } from "./rowStore.ts"
import type { Unstored } from "./storeRequests.ts"
import type { NamedProcess } from "./storedAnswers.ts"

const LOOK_MS = 60 * 60_000
const PAGE = 500

const keyAt = (atMs: number, id = ""): string => `sweep ${String(Math.floor(atMs)).padStart(15, "0")} ${id}`

/** Queues the deletion of an ended row. */
export const sweepRow = ({ name, sworm }: NamedProcess, id: string, wallMs: number): ItemWrite => [
  keyAt(wallMs + KEEP_ENDS_MS, id),
  new Uint8Array(msgpack.encode(["row", sworm, name, id]))
]

export class Sweeper {
  readonly #core: Core
  readonly #rows: RowStore
  #isBegun = false

  constructor(core: Core, rows: RowStore) {
    this.#core = core
    this.#rows = rows
  }

  begin(): void {
    if (this.#isBegun || this.#rows.transactions === undefined) return
    this.#isBegun = true
    // the store's errors are logged where they occur
    this.#core.parts.fork(Effect.forever(Effect.andThen(Effect.ignore(this.#sweep), Effect.sleep(LOOK_MS))))
  }

  readonly #sweep = Effect.gen({ self: this }, function* () {
    const { requests, transactions } = this.#rows
    for (let found = PAGE; found === PAGE;) {
      const range = { sworm: ITEMS, from: keyAt(0), to: keyAt(this.#core.parts.wallMs() + 1), limit: PAGE }
      const due = yield* requests.run("look for ended rows", () => transactions!.range(range))
      yield* Effect.forEach(due, (task) => this.#do(task), { concurrency: "unbounded", discard: true })
      found = due.length
    }
  })

  #do([key, task]: RangeEntry): Effect.Effect<void, Unstored> {
    const { requests, transactions } = this.#rows
    const done = requests.run("delete an ended row", () => {
      const [, sworm, name, id] = asTexts(msgpack.decode(task))
      return transactions!.removeRow(sworm!, name!, id!)
    })
    return Effect.andThen(done, this.#rows.writeItems([[key, undefined]]))
  }
}
