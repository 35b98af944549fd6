/** Follows what the stores have of a bank's sends: the books of names that may end, and ledgers and marks that must go. */
import type { Simulation } from "@sworm/sworm/testing"
import { decodeAttachments } from "../../../src/image/formats.ts"
import { unpack } from "../../../src/image/packedState.ts"
import type { StoredName } from "../../../src/NameStore.ts"
import type { NameEntry } from "../../../src/protocol/rules/claims.ts"
import { decodeDurableName } from "../../../src/protocol/rules/durableNames.ts"
import { isInUse, type Ledger as SendsLedger } from "../../../src/protocol/rules/sends.ts"
import { decodeSnapshot } from "../../../src/protocol/rules/snapshots.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { joinedBytes } from "../../../src/protocol/wire/patchedBytes.ts"
import { nameKey } from "../../../src/protocol/wire/wire.ts"
import { isEndMarker } from "../../../src/snapshots/endMarker.ts"
import { decodeEntry } from "../../../src/store/layout.ts"
import type { Books } from "./entries.ts"
import type { Ledger, Remains } from "./ledger.ts"
import type { World } from "./nodes.ts"
import { type Setup, TILLS } from "./plan.ts"

const READ_MS = 1000

export class StoredSends {
  readonly #ledger: Ledger
  readonly #ledgers = new Map<string, SendsLedger | undefined>()
  /** Names whose record in the store of names has the mark. */
  readonly #marked = new Set<string>()
  /** Accounts whose state was removed. A copy behind a split may store an empty one before it learns of the end. */
  readonly #ended = new Set<string>()

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  onArrival({ args, method, outcome, result, store }: Simulation.StoreArrival): void {
    if (outcome === "notExecuted") return
    if (store === "names" && method === "write") {
      const written = (args[0] as ReadonlyArray<StoredName>).filter((_, at) => (result as ReadonlyArray<boolean>)[at])
      for (const { data, name } of written) {
        if (decodeDurableName(data).claim?.extras?.hasSends === true) this.#marked.add(name)
        else this.#marked.delete(name)
      }
    }
    const name = args[1] as string
    if (store !== "snapshots" || !this.#names.includes(name)) return
    if (method === "remove") this.#onEnd(name)
    if (method === "fenced.put" && result === true) this.#onSnapshot(name, args[2] as Uint8Array)
  }

  get #names(): ReadonlyArray<string> {
    return [...this.#ledger.accounts.keys(), ...TILLS]
  }

  #onEnd(name: string): void {
    this.#ledgers.delete(name)
    if (!TILLS.includes(name) && this.#ledger.storedBooks.has(name)) this.#ended.add(name)
  }

  #onSnapshot(name: string, bytes: Uint8Array): void {
    const snapshot = decodeSnapshot(msgpack.decode(bytes))
    if (isEndMarker(snapshot)) return this.#onEnd(name)
    const { answers, state } = unpack(joinedBytes(snapshot.state))
    this.#ledgers.set(name, decodeAttachments(undefined, answers, { nowMs: 0, wallMs: 0 }).ledger)
    const books = state as Books
    if (this.#ended.has(name) && books.length === 0) return
    const lives = this.#ledger.storedBooks.get(name) ?? new Map<string, Books>()
    const life = TILLS.includes(name) ? books[0]! : ""
    // the life that was written last comes last
    lives.delete(life)
    this.#ledger.storedBooks.set(name, lives.set(life, books))
  }

  async remains(world: World, backend: Setup["backend"]): Promise<ReadonlyArray<Remains>> {
    const claims = backend === "strict" ? await this.#markedInBackend(world) : []
    return [
      ...[...this.#ledgers].filter(([, ledger]) => isInUse(ledger)).map(([name, ledger]) => ({
        name,
        what: `${ledger!.pending.length} pending sends and ${ledger!.senders.length} senders`
      })),
      ...[...this.#marked].map((name) => ({ name, what: "hasSends in its record" })),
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
