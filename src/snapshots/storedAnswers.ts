/**
 * Stores the answers that processes remember for messages with a key. A snapshot is stored as a whole, so each call would
 * write all answers again. Instead it has the latest ones, and refers to blocks of older ones in records of their own:
 *
 * ```text
 *   snapshot:  [state, latest answers, [[slot, id], …]]     earlier releases read the state only
 *   slot 0:    [id, answers]
 * ```
 *
 * Blocks are written before the snapshot that refers to them, into slots that the last one does not use. So the stored
 * snapshot has all its answers, whenever a node fails.
 */
import { Effect } from "effect"
import { msgpack } from "../protocol/wire/codec.ts"
import type { AnswerBlock } from "../protocol/rules/keyedAnswers.ts"
import { asArray, asBytes, asCount, asText } from "../protocol/wire/reading.ts"
import {
  bytesOf,
  completed,
  type PackedState,
  packReferring,
  refersTo,
  StateWithAnswers
} from "../image/packedState.ts"
import type { SnapshotWriter } from "../SnapshotStore.ts"
import { keyOf } from "../util/keyOf.ts"

/** Records in a `SnapshotStore`. */
export interface AnswerRecords<E> {
  readonly get: (sworm: string, name: string) => Effect.Effect<Uint8Array | undefined, E>
  /** Returns `false` if a later copy of the process has written the record. */
  readonly put: (
    sworm: string,
    name: string,
    record: Uint8Array,
    writer: SnapshotWriter
  ) => Effect.Effect<boolean, E>
  readonly remove: (sworm: string, name: string) => Effect.Effect<void, E>
}

/** Refers to a stored block. The id tells it from others that were in its slot. */
interface BlockRef {
  readonly slot: number
  readonly id: string
}

/** The blocks to which the stored snapshot of a process refers. */
interface PlacedBlocks {
  readonly refs: ReadonlyMap<AnswerBlock, BlockRef>
  readonly used: ReadonlySet<number>
  /** The epoch of that snapshot; `undefined` if the outcome of a later write is unknown. */
  readonly epoch: number | undefined
}

interface Writing<E> {
  readonly writer: SnapshotWriter
  /** Reads the packed state of the stored snapshot. */
  readonly last: Effect.Effect<Uint8Array | undefined, E>
  /** Writes the snapshot with this packed state; returns whether it is stored. */
  readonly write: (state: Uint8Array) => Effect.Effect<boolean, E>
}

export interface NamedProcess {
  readonly sworm: string
  readonly name: string
}

const CONCURRENCY = { concurrency: 16 }

/** A place that no process can have. */
const placeOf = ({ name, sworm }: NamedProcess, slot: number): readonly [sworm: string, name: string] => [
  "",
  `answers ${slot} ${keyOf(sworm, name)}`
]

export class StoredAnswers<E> {
  readonly #records: AnswerRecords<E>
  readonly #placed = new WeakMap<NamedProcess, PlacedBlocks>()
  #written = 0

  constructor(records: AnswerRecords<E>) {
    this.#records = records
  }

  /** Stores a snapshot of a process: first the blocks that the store does not have, then the rest. */
  put(process: NamedProcess, state: PackedState, { last, write, writer }: Writing<E>): Effect.Effect<boolean, E> {
    const known = this.#placed.get(process)
    const answers = state instanceof StateWithAnswers && state.blocks.length > 0 ? state : undefined
    const blocks = answers?.blocks ?? []
    if (answers === undefined && known === undefined) return write(bytesOf(state))
    return Effect.gen({ self: this }, function* () {
      // under another epoch, another copy may have written in between
      const before = known?.epoch === writer.epoch ? known : stillPlaced(known, yield* last)
      this.#placed.set(process, { ...before, epoch: undefined })
      const taken = new Set(before.used)
      const place = (block: AnswerBlock): Effect.Effect<readonly [AnswerBlock, BlockRef], E> => {
        const ref = before.refs.get(block)
        return ref === undefined ? this.#place(process, block, writer, taken) : Effect.succeed([block, ref])
      }
      const refs = new Map(yield* Effect.forEach(blocks, place, CONCURRENCY))
      const isStored = yield* write(answers === undefined ? bytesOf(state) : packReferring(answers, encodeRefs(refs)))
      if (!isStored) return false
      const used = new Set([...refs.values()].map(({ slot }) => slot))
      this.#placed.set(process, { refs, used, epoch: writer.epoch })
      // awaited, since the next snapshot may use these slots
      yield* Effect.ignore(this.#remove(process, [...taken].filter((slot) => !used.has(slot))))
      return true
    })
  }

  /** Writes a block into a free slot. */
  #place(
    process: NamedProcess,
    block: AnswerBlock,
    writer: SnapshotWriter,
    taken: Set<number>
  ): Effect.Effect<readonly [AnswerBlock, BlockRef], E> {
    const id = `${writer.epoch}/${writer.copy}/${this.#written++}`
    const record = new Uint8Array(msgpack.encode([id, block.bytes]))
    return Effect.gen({ self: this }, function* () {
      for (let slot = 0;; slot++) {
        if (taken.has(slot)) continue
        taken.add(slot)
        if (yield* this.#records.put(...placeOf(process, slot), record, writer)) return [block, { slot, id }] as const
      }
    })
  }

  #remove(process: NamedProcess, slots: ReadonlyArray<number>): Effect.Effect<void, E> {
    const remove = (slot: number) => this.#records.remove(...placeOf(process, slot))
    return Effect.forEach(slots, remove, { ...CONCURRENCY, discard: true })
  }

  /** Adds its blocks to a stored state; `undefined` if one is missing, since a later snapshot has replaced this one. */
  complete(process: NamedProcess, state: Uint8Array): Effect.Effect<Uint8Array | undefined, E> {
    const refs = refsIn(state)
    if (refs.length === 0) return Effect.succeed(state)
    const read = ({ id, slot }: BlockRef): Effect.Effect<Uint8Array | undefined, E> =>
      Effect.map(this.#records.get(...placeOf(process, slot)), (record) => {
        const [found, bytes] = record === undefined ? [] : asArray(msgpack.decode(record), 2)
        return found === id ? asBytes(bytes) : undefined
      })
    return Effect.map(Effect.forEach(refs, read, CONCURRENCY), (read) => {
      const blocks = read.filter((block) => block !== undefined)
      return blocks.length < read.length ? undefined : completed(state, blocks)
    })
  }

  /** Removes the blocks of a name that has ended. */
  end(process: NamedProcess, state: Uint8Array): Effect.Effect<void, E> {
    return this.#remove(process, readableRefsIn(state).map(({ slot }) => slot))
  }
}

const encodeRefs = (refs: ReadonlyMap<AnswerBlock, BlockRef>): ReadonlyArray<unknown> =>
  [...refs.values()].map(({ id, slot }) => [slot, id])

const refsIn = (state: Uint8Array): ReadonlyArray<BlockRef> => {
  const refs = refersTo(state)
  return refs === undefined ? [] : asArray(refs).map((ref) => {
    const [slot, id] = asArray(ref, 2)
    return { slot: asCount(slot), id: asText(id) }
  })
}

/** The blocks of a state that is about to be replaced or removed; a damaged one has none. */
const readableRefsIn = (state: Uint8Array | undefined): ReadonlyArray<BlockRef> => {
  try {
    return state === undefined ? [] : refsIn(state)
  } catch {
    return []
  }
}

/** The slots of the stored state, and those blocks of this copy that it refers to. */
const stillPlaced = (known: PlacedBlocks | undefined, state: Uint8Array | undefined): PlacedBlocks => {
  const stored = readableRefsIn(state)
  const ids = new Set(stored.map(({ id }) => id))
  const refs = new Map([...known?.refs ?? []].filter(([, { id }]) => ids.has(id)))
  return { refs, used: new Set(stored.map(({ slot }) => slot)), epoch: undefined }
}
