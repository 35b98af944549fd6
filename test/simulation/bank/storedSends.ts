/** Follows what the stores have of a bank's sends: the books of names that may end, and ledgers and marks that must go. */
import type { Simulation } from "@sworm/sworm/testing"
import { decodeEntry } from "../../../src/membership/strict/keyLayout.ts"
import { decodeAttachments } from "../../../src/process/image/formats.ts"
import { unpack } from "../../../src/process/image/packedState.ts"
import type { NameEntry } from "../../../src/protocol/rules/claims.ts"
import { decodeDurableName } from "../../../src/protocol/rules/durableNames.ts"
import { isInUse, type SendLedger as SendsLedger } from "../../../src/durable/sends/rules.ts"
import { isEmptyRow } from "../../../src/protocol/rules/rows.ts"
import { decodeSnapshot } from "../../../src/protocol/rules/snapshots.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { joinedBytes } from "../../../src/protocol/wire/patchedBytes.ts"
import { nameKey } from "../../../src/protocol/wire/wire.ts"
import type { Books } from "./entries.ts"
import type { Ledger, Remains } from "./ledger.ts"
import type { World } from "./nodes.ts"
import { TILLS } from "./payments.ts"
import type { Setup } from "./plan.ts"
import { recordsOf, writesOf } from "./writes.ts"

/** The time in which sends have to be settled after the calm: a receiver asks a sender that was away once a minute. */
export const SETTLE_MS = 180_000
const READ_MS = 1000

export interface Content {
  readonly state: unknown
  readonly sends: SendsLedger | undefined
  readonly takenMs: number
}

/** Decodes a stored snapshot; returns `undefined` for the marker of an end. */
export const contentOf = (bytes: Uint8Array): Content | undefined => {
  const snapshot = decodeSnapshot(msgpack.decode(bytes))
  if (isEmptyRow(snapshot)) return undefined
  const { answers, state } = unpack(joinedBytes(snapshot.state))
  const { ledger } = decodeAttachments(undefined, answers, { nowMs: 0, wallMs: 0 })
  return { state, sends: ledger, takenMs: snapshot.takenMs }
}

/** Whether the record of a name has the mark of sends. */
export const isMarked = (record: Uint8Array): boolean => decodeDurableName(record).claim?.extras?.hasSends === true

export const remainsOf = (name: string, sends: SendsLedger | undefined, hasMark: boolean): ReadonlyArray<Remains> => [
  ...isInUse(sends)
    ? [{ name, what: `${sends!.pending.length} pending sends and ${sends!.senders.length} senders` }]
    : [],
  ...hasMark ? [{ name, what: "hasSends in its record" }] : []
]

export class StoredSends {
  readonly #ledger: Ledger
  readonly #ledgers = new Map<string, SendsLedger | undefined>()
  /** Names whose record has the mark. */
  readonly #marked = new Set<string>()

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  onArrival(arrival: Simulation.StoreArrival): void {
    for (const { data, name } of recordsOf(arrival)) {
      if (isMarked(data)) this.#marked.add(name)
      else this.#marked.delete(name)
    }
    for (const [, name, data] of writesOf(arrival)) {
      if (!this.#names.includes(name)) continue
      const content = data && contentOf(data)
      this.#ledgers.set(name, content?.sends)
      if (content !== undefined) this.#ledger.keepBooks(name, content.state as Books)
    }
  }

  /** Forgets all writes, and follows those that a new server has instead. */
  replay(arrivals: ReadonlyArray<Simulation.StoreArrival>): void {
    for (const table of [this.#ledgers, this.#marked, this.#ledger.storedBooks]) table.clear()
    for (const arrival of arrivals) this.onArrival(arrival)
  }

  get #names(): ReadonlyArray<string> {
    return [...this.#ledger.accounts.keys(), ...TILLS]
  }

  async remains(world: World, backend: Setup["backend"]): Promise<ReadonlyArray<Remains>> {
    const claims = backend === "strict" ? await this.#markedInBackend(world) : []
    return [
      ...this.#names.flatMap((name) => remainsOf(name, this.#ledgers.get(name), this.#marked.has(name))),
      ...claims.map((name) => ({ name, what: "hasSends in its claim" }))
    ]
  }

  /** A strict backend has the claims of names in memory, and may have them alone. */
  async #markedInBackend(world: World): Promise<ReadonlyArray<string>> {
    const { id, machine } = world.ready[0] ?? {}
    if (id === undefined) return []
    const read = world.run(id, world.stores.of(machine!).strict.range({ from: "", to: "\uffff" }, { limit: Infinity }))
    await world.timeline.pass(world.timeline.nowMs + READ_MS, () => read?.exit !== undefined)
    if (read?.exit?._tag !== "Success") throw new Error("The strict store can't be read after the calm")
    const { kvs } = read.exit.value
    return this.#names.filter((name) => {
      const entries = kvs.filter(({ key }) => key.endsWith(` ${nameKey("Bank", name)}`))
        .map(({ value }) => decodeEntry(nameKey("Bank", name), value)!.value as NameEntry)
      // the section of a dead node keeps its claims after a later claim or a tombstone has superseded them
      const isSuperseded = (epoch: number): boolean =>
        entries.some(({ claim, tombstone }) => (claim?.epoch ?? 0) > epoch || (tombstone?.epoch ?? 0) >= epoch)
      return entries.some(({ claim }) => claim?.extras?.hasSends === true && !isSuperseded(claim.epoch))
    })
  }
}
