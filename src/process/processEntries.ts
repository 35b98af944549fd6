/**
 * The collections of one process (`protocol/rules/collections.ts`). A turn reads the store and its pending writes; other code
 * reads the store alone. Each read also returns the id of the row, so a copy never mixes its state with the entries of another.
 */
import { Effect, Exit } from "effect"
import { CallError, StoreUnavailable } from "../SwormError.ts"
import { collectionsOf, type EntryAccess } from "../model/hosted/collections.ts"
import { lastWriteOf, setLastWrite } from "./image/image.ts"
import {
  entryPrefix,
  type Generations,
  isExpiring,
  isPending,
  MAX_TURN_BYTES,
  MAX_TURN_WRITES,
  pendingItems,
  type PendingWrite,
  withWrite
} from "../protocol/rules/collections.ts"
import { isAmong } from "../protocol/rules/rows.ts"
import type { ItemQuery, RangeEntry } from "../model/rows/transactions.ts"
import { compareUtf8 } from "../util/compareUtf8.ts"
import type { ItemAccess } from "./storage.ts"
import type { ProcessSnapshots } from "./processSnapshots.ts"
import { CurrentTurn, type Turn } from "./turn.ts"
import type { HostedType } from "../model/hosted/hosted.ts"

export interface CollectingProcess {
  readonly sworm: string
  readonly name: string
  readonly snapshots: ProcessSnapshots | undefined
  readonly type: HostedType
  readonly handlers: { isInTurn(turn: Turn): boolean }
  warn(text: string, kind: string): void
}

/** The collections as some code sees them. */
interface EntryView {
  readonly access: ItemAccess
  readonly turn: Turn | undefined
  readonly lastWrite: PendingWrite | undefined
  readonly generations: Generations
}

const NOT_CONFIRMED = "the snapshot store has not confirmed that this is the latest copy of its process"
const NOT_SHARED =
  "its collections can't be changed while a host of its sworm has another store, or has not reached this one"

export class ProcessEntries implements EntryAccess {
  readonly #process: CollectingProcess

  constructor(process: CollectingProcess) {
    this.#process = process
  }

  get(
    collection: string,
    keys: ReadonlyArray<string>
  ): Effect.Effect<ReadonlyArray<Uint8Array | undefined>, CallError> {
    return this.#withView((view) => {
      const generation = view.generations.get(collection)
      if (generation === undefined) return Exit.succeed(keys.map(() => undefined))
      return this.#get(view, keys.map((key) => entryPrefix(generation) + key))
    })
  }

  /** Returns the values of each key in all collections that expire, by one read. */
  getExpiring(keys: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<ReadonlyArray<Uint8Array>>, CallError> {
    return this.#withView((view) => {
      const prefixes = [...view.generations].flatMap(([name, generation]) =>
        isExpiring(name) ? entryPrefix(generation) : []
      )
      const { length } = prefixes
      return Effect.map(
        this.#get(view, keys.flatMap((key) => prefixes.map((prefix) => prefix + key))),
        (values) =>
          keys.map((_, at) => values.slice(at * length, (at + 1) * length).filter((value) => value !== undefined))
      )
    })
  }

  #get({ access, lastWrite }: EntryView, keys: ReadonlyArray<string>): ReturnType<EntryAccess["get"]> {
    const wanted = new Set(keys)
    const values = pendingItems(lastWrite, (key) => wanted.has(key))
    const missing = [...wanted].filter((key) => !values.has(key))
    return Effect.map(missing.length === 0 ? Exit.succeed([]) : this.#read(access, { keys: missing }), (items) => {
      for (const [key, value] of items) values.set(key, value)
      return keys.map((key) => values.get(key))
    })
  }

  list(collection: string, range: Parameters<EntryAccess["list"]>[1]): ReturnType<EntryAccess["list"]> {
    return this.#withView(({ access, generations, lastWrite }) => {
      const generation = generations.get(collection)
      if (generation === undefined) return Exit.succeed([])
      const { isReversed, limit } = range
      const prefix = entryPrefix(generation)
      const [from, to] = [prefix + range.from, prefix + range.to]
      const pending = pendingItems(lastWrite, (key) => compareUtf8(from, key) <= 0 && compareUtf8(key, to) < 0)
      const written = [...pending].flatMap(([key, value]): ReadonlyArray<RangeEntry> =>
        value === undefined ? [] : [[key, value]]
      )
      return Effect.map(
        this.#read(access, { from, to, isReversed, limit: limit + pending.size - written.length }),
        (stored) => {
          const all = pending.size === 0 ? stored : [...stored.filter(([key]) => !pending.has(key)), ...written]
            .sort(([a], [b]) => isReversed === true ? compareUtf8(b, a) : compareUtf8(a, b))
          return all.slice(0, limit).map(([key, value]): RangeEntry => [key.slice(prefix.length), value])
        }
      )
    })
  }

  write(collection: string, key?: string, value?: Uint8Array): Effect.Effect<void, CallError> {
    return this.#withView(({ access, turn }) => {
      if (turn === undefined) {
        return this.refuse(`only a handler that may change the state, or Process.commit, can write to "${collection}"`)
      }
      if (!access.isShared) return this.#unavailable(NOT_SHARED)
      turn.change(() => this.append(collection, key, value))
      const [{ bytes = 0, count = 0 } = {}, before] = [lastWriteOf(this.#process), turn.lastWriteBefore]
      return count - (before?.count ?? 0) <= MAX_TURN_WRITES && bytes - (before?.bytes ?? 0) <= MAX_TURN_BYTES
        ? Exit.void
        : this.refuse(
          `one turn may make ${MAX_TURN_WRITES} writes, of ${MAX_TURN_BYTES} bytes together: spread them over several`
        )
    })
  }

  /** The collections with the pending writes; `undefined` until the process has seen its row. */
  get generations(): Generations | undefined {
    const last = lastWriteOf(this.#process)
    return isPending(last) ? last!.generations : this.#process.snapshots!.row.collections
  }

  /** Adds a write to the running turn, once `generations` is known. */
  append(collection: string, key: string | undefined, value: Uint8Array | undefined): void {
    let generations = this.generations!
    if (!generations.has(collection) && value === undefined) return
    if (key === undefined) generations = new Map([...generations].filter(([name]) => name !== collection))
    else if (!generations.has(collection)) {
      generations = new Map(generations).set(collection, this.#process.snapshots!.items!.newId())
    }
    const item = key && entryPrefix(generations.get(collection)!) + key
    setLastWrite(this.#process, withWrite(lastWriteOf(this.#process), generations, item, value))
  }

  get declared(): EntryAccess["declared"] {
    return collectionsOf(this.#process.type.declared)
  }

  refuse(detail: string): Effect.Effect<never, CallError> {
    const { name, sworm } = this.#process
    // a cast or a timer has no caller that would get the error
    this.#process.warn(`"${name}" of "${sworm}" can't use a collection: ${detail}`, `collection ${sworm}`)
    return this.#fail(
      new CallError({ name, reason: "Encoding", detail: `${detail}. This message has changed nothing` })
    )
  }

  #unavailable(why: string): Effect.Effect<never, CallError> {
    return this.#fail(
      new StoreUnavailable({
        name: this.#process.name,
        reason: "Timeout",
        detail: `${why}. This message has changed nothing`
      })
    )
  }

  #fail(error: CallError): Effect.Effect<never, CallError> {
    return Effect.flatMap(CurrentTurn, (turn) => {
      if (turn?.isOpen === true) turn.overload(error)
      return Exit.fail(error)
    })
  }

  #withView<A>(use: (view: EntryView) => Effect.Effect<A, CallError>): Effect.Effect<A, CallError> {
    return Effect.withFiber((fiber) => {
      const { snapshots } = this.#process
      const access = snapshots?.items
      if (access === undefined) {
        return this.refuse("it was declared after the layer of its sworm was built")
      }
      const current = fiber.getRef(CurrentTurn)
      if (current?.isVoid === true) return Effect.interrupt
      const turn = current !== undefined && this.#process.handlers.isInTurn(current) ? current : undefined
      const seesPending = turn?.seesPendingWrites === true
      const generations = seesPending ? this.generations : snapshots!.row.collections
      if (generations === undefined) return this.#confirmed(() => this.#withView(use))
      return use({ access, turn, generations, lastWrite: seesPending ? lastWriteOf(this.#process) : undefined })
    })
  }

  /** Commits the last image, which reads the row of a process that has moved, and begins the reload of an outdated one. */
  #confirmed<A>(goOn: () => Effect.Effect<A, CallError>): Effect.Effect<A, CallError> {
    return Effect.flatMap(
      this.#process.snapshots!.confirm,
      (isLatest) => isLatest ? goOn() : this.#unavailable(NOT_CONFIRMED)
    )
  }

  #read(access: ItemAccess, query: ItemQuery, isRepeated = false): Effect.Effect<ReadonlyArray<RangeEntry>, CallError> {
    const cursor = this.#process.snapshots!.row
    // before its first commit a process has only the entries that are pending
    if (cursor.isAnew) return Exit.succeed([])
    const { included } = cursor
    return Effect.matchEffect(access.read(query), {
      onFailure: ({ detail }) => this.#unavailable(detail),
      onSuccess: ({ id = "", items }) => {
        if (isAmong(included, { id }) || isAmong(cursor.included, { id })) return Exit.succeed(items)
        return isRepeated ? this.#unavailable(NOT_CONFIRMED) : this.#confirmed(() => this.#read(access, query, true))
      }
    })
  }
}
