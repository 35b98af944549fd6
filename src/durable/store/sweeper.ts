/**
 * Deletes obsolete data from the store: the entries of cleared collections, expired responses to
 * idempotent calls, and the rows of deleted processes once no late commit can revive them. Commits queue these tasks as
 * items (`housekeeping.ts`), so any node can run them, even after a crash.
 *
 * Each request begins where the previous one ended, because PostgreSQL leaves deleted rows in its index while a long
 * transaction is open.
 */
import { Effect, Queue, Semaphore } from "effect"
import type { Hosted } from "../../model/hosted/hostedSworm.ts"
import { ITEMS, type RangeEntry, type RowRange } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { asTexts } from "../../protocol/wire/decoders.ts"
import { endOfPrefix, entryPrefix } from "../collections/rules.ts"
import { dropExpiredResponses } from "./expiredResponses.ts"
import { answerQueue, SWEEP_QUEUE, sweepKey, sweepRow } from "./housekeeping.ts"
import type { RowStore } from "./rowStore.ts"
import type { NamedProcess } from "./storedResponses.ts"
import { orMissing, type StoreRequestFailure } from "./storeRequests.ts"

const SWEEP_INTERVAL_MS = 60 * 60_000
const RETRY_MS = 10_000
const TASKS_PER_PAGE = 500
/** One transaction deletes at most this many entries, so that other writes don't wait for long. */
const ENTRIES_PER_DELETE = 1000
/**
 * The number of stored rows from which expired responses are removed concurrently. The number is small, since each row
 * is read in full.
 */
const MAX_CONCURRENT_ROWS = 16
/**
 * The removal of expired responses begins this long after a start, so that a new node first learns which nodes run the
 * processes.
 */
const RESPONSE_SWEEP_DELAY_MS = 10_000

/** Runs the cleanup tasks that commits have queued in the snapshot store. */
export class Sweeper {
  readonly #core: Core
  readonly #rows: RowStore
  readonly #rangeDeleteLock = Semaphore.makeUnsafe(1)
  readonly #rowPermits = Semaphore.makeUnsafe(MAX_CONCURRENT_ROWS)
  readonly #startedQueues = new Set<string>()

  constructor(core: Core, rows: RowStore) {
    this.#core = core
    this.#rows = rows
  }

  begin({ id, types }: Hosted): void {
    const { sweepTasks, sweepTasksLatch } = this.#rows
    const startSweeping = (queue: string, beforeSweep: Effect.Effect<unknown>, hasWork: Effect.Effect<void>): void => {
      this.#startedQueues.add(queue)
      // Failures need no logging here, because `StoreRequests` has already logged them.
      this.#core.parts.fork(
        Effect.forever(Effect.matchEffect(Effect.andThen(beforeSweep, this.#sweep(queue)), {
          onFailure: () => Effect.sleep(RETRY_MS),
          onSuccess: () => Effect.timeoutOption(hasWork, SWEEP_INTERVAL_MS)
        }))
      )
    }
    const hasKeys = [...types.values()].some((type) => type.hasKeys)
    if (hasKeys && !this.#startedQueues.has(answerQueue(id))) {
      startSweeping(answerQueue(id), Effect.sleep(RESPONSE_SWEEP_DELAY_MS), Effect.never)
    }
    if (this.#startedQueues.has(SWEEP_QUEUE)) return
    startSweeping(SWEEP_QUEUE, sweepTasksLatch.close, sweepTasksLatch.await)
    const runLocalTasks = Effect.flatMap(
      Queue.takeBetween(sweepTasks, 1, TASKS_PER_PAGE),
      (tasks) => this.#runTasks(tasks)
    )
    this.#core.parts.fork(Effect.forever(Effect.catch(runLocalTasks, () => sweepTasksLatch.open)))
  }

  #sweep(
    queue: string,
    from = sweepKey(0, "", queue)
  ): Effect.Effect<void, StoreRequestFailure> {
    const dueTasks = this.#rows.requests.run(
      "look for what has ended or expired",
      (store) =>
        store.range({
          sworm: ITEMS,
          from,
          to: sweepKey(this.#core.parts.wallMs() + 1, "", queue),
          limit: TASKS_PER_PAGE
        })
    )
    return Effect.flatMap(
      Effect.tap(dueTasks, (tasks) => this.#runTasks(tasks)),
      (tasks) => tasks.length < TASKS_PER_PAGE ? Effect.void : this.#sweep(queue, tasks.at(-1)![0])
    )
  }

  #runTasks(tasks: ReadonlyArray<RangeEntry>): Effect.Effect<unknown, StoreRequestFailure> {
    return Effect.forEach(tasks, (task) => this.#runTask(task), { concurrency: "unbounded" })
  }

  /**
   * Removes the empty row of a deleted process from the store. If the name's record still has the deleted
   * registration, the row stays, because the process learns of its deletion from that row when it next wakes.
   */
  #removeRow(
    process: NamedProcess,
    id: string
  ): Effect.Effect<void, StoreRequestFailure> {
    const [rows, { name, sworm }] = [this.#rows, process]
    return Effect.gen({ self: this }, function* () {
      const [record] = yield* rows.requests.run("read a name", (store) => store.names.read(sworm, [name]))
      const isNeeded = record !== undefined && record.endedMs === undefined &&
        (yield* orMissing(rows.read(process)))?.head.id === id
      yield* isNeeded
        ? rows.writeItems([sweepRow(process, id, this.#core.parts.wallMs())])
        : rows.requests.run("delete an ended row", (store) => store.removeRow(sworm, name, id))
    })
  }

  #runTask([key, task]: RangeEntry): Effect.Effect<void, StoreRequestFailure> {
    const { requests } = this.#rows
    return Effect.gen({ self: this }, function* () {
      const fields = yield* orMissing(requests.decoded("a task of the sweeper", () => asTexts(msgpack.decode(task))))
      const [kind, id = "", sworm = "", name = ""] = fields ?? []
      if (kind === "row") yield* this.#removeRow({ sworm, name }, id)
      if (kind === "answers") {
        const isDone = yield* this.#rowPermits.withPermit(dropExpiredResponses(this.#core, this.#rows, { sworm, name }))
        if (!isDone) return
      }
      if (kind === "entries") {
        for (let from: string | undefined = entryPrefix(id); from !== undefined;) {
          const range: RowRange = { sworm: ITEMS, from, to: endOfPrefix(entryPrefix(id)), limit: ENTRIES_PER_DELETE }
          from = yield* this.#rangeDeleteLock.withPermit(
            requests.run("delete entries", (store) => store.removeRange(range))
          )
        }
      }
      yield* this.#rows.writeItems([[key, undefined]])
    })
  }
}
