/**
 * Deletes from a store with transactions the entries of collections that are cleared, expired answers, and ended rows once no late
 * commit can revive their names. Commits queue that work as items (`housekeeping.ts`), so any node can do it, also after a crash.
 *
 * Each request begins where the last one has ended: beside a long transaction, PostgreSQL keeps deleted rows in its index.
 */
import { Effect, Queue, Semaphore } from "effect"
import type { Core } from "../../node/core.ts"
import { endOfPrefix, entryPrefix } from "../../protocol/rules/collections.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { asTexts } from "../../protocol/wire/reading.ts"
import { ITEMS, type RangeEntry, type RowRange, type Transactions } from "../../model/rows/transactions.ts"
import type { Hosted } from "../../model/hosted/hosted.ts"
import { dropExpiredAnswers } from "./expiredAnswers.ts"
import { answerQueue, SWEEP, sweepKey, sweepRow } from "./housekeeping.ts"
import type { RowStore } from "./rowStore.ts"
import { orMissing, type Unstored } from "./storeRequests.ts"
import type { NamedProcess } from "./storedAnswers.ts"

const LOOK_MS = 60 * 60_000
const RETRY_MS = 10_000
const TASKS = 500
/** Entries that one transaction deletes, so that others don't wait for long. */
const ENTRIES = 1000
/** Rows whose answers are dropped at once. Each is read whole. */
const ROWS = 16
/** The wait for the first look at answers, in which a new node learns who holds the names. */
const FIRST_LOOK_MS = 10_000

export class Sweeper {
  readonly #core: Core
  readonly #rows: RowStore
  readonly #oneRange = Semaphore.makeUnsafe(1)
  readonly #fewRows = Semaphore.makeUnsafe(ROWS)
  readonly #queues = new Set<string>()

  constructor(core: Core, rows: RowStore) {
    this.#core = core
    this.#rows = rows
  }

  begin({ id, types }: Hosted): void {
    const { hasTrash, transactions, trash } = this.#rows
    if (transactions === undefined) return
    const serve = (queue: string, before: Effect.Effect<unknown>, hasWork: Effect.Effect<void>): void => {
      this.#queues.add(queue)
      // the store's errors are logged where they occur
      this.#core.parts.fork(
        Effect.forever(Effect.matchEffect(Effect.andThen(before, this.#sweep(transactions, queue)), {
          onFailure: () => Effect.sleep(RETRY_MS),
          onSuccess: () => Effect.timeoutOption(hasWork, LOOK_MS)
        }))
      )
    }
    const hasKeys = [...types.values()].some((type) => type.hasKeys)
    if (hasKeys && !this.#queues.has(answerQueue(id))) serve(answerQueue(id), Effect.sleep(FIRST_LOOK_MS), Effect.never)
    if (this.#queues.has(SWEEP)) return
    serve(SWEEP, hasTrash.close, hasTrash.await)
    const own = Effect.flatMap(Queue.takeBetween(trash, 1, TASKS), (tasks) => this.#doAll(transactions, tasks))
    this.#core.parts.fork(Effect.forever(Effect.catch(own, () => hasTrash.open)))
  }

  #sweep(transactions: Transactions, queue: string, from = sweepKey(0, "", queue)): Effect.Effect<void, Unstored> {
    const due = this.#rows.requests.run(
      "look for what has ended or expired",
      () =>
        transactions.range({ sworm: ITEMS, from, to: sweepKey(this.#core.parts.wallMs() + 1, "", queue), limit: TASKS })
    )
    return Effect.flatMap(
      Effect.tap(due, (tasks) => this.#doAll(transactions, tasks)),
      (tasks) => tasks.length < TASKS ? Effect.void : this.#sweep(transactions, queue, tasks.at(-1)![0])
    )
  }

  #doAll(transactions: Transactions, tasks: ReadonlyArray<RangeEntry>): Effect.Effect<unknown, Unstored> {
    return Effect.forEach(tasks, (task) => this.#do(transactions, task), { concurrency: "unbounded" })
  }

  /** A kill may have kept the end out of the name's record. The row then stays until the name wakes, and ends by it. */
  #removeRow({ names, removeRow }: Transactions, process: NamedProcess, id: string): Effect.Effect<void, Unstored> {
    const [rows, { name, sworm }] = [this.#rows, process]
    return Effect.gen({ self: this }, function* () {
      const [record] = names === undefined
        ? []
        : yield* rows.requests.run("read a name", () => names.read(sworm, [name]))
      const isNeeded = record !== undefined && record.endedMs === undefined &&
        (yield* orMissing(rows.read(process)))?.head.id === id
      yield* isNeeded
        ? rows.writeItems([sweepRow(process, id, this.#core.parts.wallMs())])
        : rows.requests.run("delete an ended row", () => removeRow(sworm, name, id))
    })
  }

  #do(transactions: Transactions, [key, task]: RangeEntry): Effect.Effect<void, Unstored> {
    const { requests } = this.#rows
    return Effect.gen({ self: this }, function* () {
      const fields = yield* orMissing(requests.decoded("a task of the sweeper", () => asTexts(msgpack.decode(task))))
      const [kind, id = "", sworm = "", name = ""] = fields ?? []
      if (kind === "row") yield* this.#removeRow(transactions, { sworm, name }, id)
      if (kind === "answers") {
        const isDone = yield* this.#fewRows.withPermit(dropExpiredAnswers(this.#core, this.#rows, { sworm, name }))
        if (!isDone) return
      }
      if (kind === "entries") {
        for (let from: string | undefined = entryPrefix(id); from !== undefined;) {
          const range: RowRange = { sworm: ITEMS, from, to: endOfPrefix(entryPrefix(id)), limit: ENTRIES }
          from = yield* this.#oneRange.withPermit(requests.run("delete entries", () => transactions.removeRange(range)))
        }
      }
      yield* this.#rows.writeItems([[key, undefined]])
    })
  }
}
