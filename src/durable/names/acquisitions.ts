/**
 * Acquires durable names, which every start and every wake begins with, and on a strict backend every failover. The name's
 * record has its owner, and one conditional statement takes the record and returns the state (`SnapshotStore.acquire`). A move
 * passes the process on by its claim, and the target then writes itself into the record.
 *
 * If the record has another owner, the statement is repeated on the condition of the revision that it has read, provided that:
 *
 * 1. the owner has left the name, or has ended. Both are asked after the read, since a node may have just joined.
 * 2. the backend has no claim for the name, since the owner may have passed the process on. A failover holds the backend's
 *    claim instead.
 */
import { Effect, Exit } from "effect"
import type { StoredName } from "../../model/rows/nameRecords.ts"
import type { AcquiredParts, Acquisition, FirstRecord, StoredParts } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import { type DurableName, encodeDurableName } from "../../protocol/rules/durableNames.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { onExitOfBegun } from "../../util/effect/effectInternals.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { DurableNames } from "./durableNames.ts"
import { type Sleeping, sleepingProcessIn } from "./nameLookups.ts"
import type { OwnedNames, Ownership } from "./ownedNames.ts"
import { isMember, type OwnerBackend } from "./ownerBackend.ts"

/** The most statements of one acquisition, if other nodes keep changing the record. */
const MAX_STATEMENTS = 5

/** The result of an acquisition. This node owns the name in the first three cases. */
export type AcquiredName =
  /** The store has inserted the first record and row. */
  | { readonly _tag: "Registered" }
  | {
    readonly _tag: "Free"
    readonly stored: StoredName
    readonly record: DurableName
    readonly row: StoredParts["row"]
  }
  | { readonly _tag: "Sleeping"; readonly sleeping: Sleeping; readonly row: StoredParts["row"] }
  /** The name is an alias of this process. */
  | { readonly _tag: "Alias"; readonly sleeping: Sleeping }
  /** The name is not registered, or its first `init` is still running. */
  | { readonly _tag: "Absent" }
  /** The name is owned by another node, or may be. */
  | { readonly _tag: "Held" }

type AcquisitionResult = Effect.Effect<AcquiredName, string>

const REGISTERED = Exit.succeed<AcquiredName>({ _tag: "Registered" })
const ABSENT = Exit.succeed<AcquiredName>({ _tag: "Absent" })
const HELD = Exit.succeed<AcquiredName>({ _tag: "Held" })

/** The responses of an owner that has no instance of the process. */
const UNUSED: ReadonlyArray<Ownership> = ["left", "claimed"]

export interface AcquisitionsParts {
  readonly core: Core
  readonly backend: OwnerBackend
  readonly durable: DurableNames
  readonly owned: OwnedNames
  readonly rows: RowStore | undefined
}

export class Acquisitions {
  readonly #parts: AcquisitionsParts

  constructor(parts: AcquisitionsParts) {
    this.#parts = parts
  }

  /** Returns the first record of a name that is only reserved. */
  reservation(): FirstRecord {
    const { node, wallMs } = this.#parts.core.parts
    const data = encodeDurableName({ epoch: 0, holder: node.section, claim: undefined, ended: [] })
    return { data, dueMs: undefined, atMs: wallMs() }
  }

  /**
   * Acquires the name of a sleeping process, and with `first` also a free name. The caller must run the returned effect, and
   * act on its result synchronously. No other acquisition of the name may be running on this node.
   */
  acquire(sworm: string, name: string, first?: FirstRecord): AcquisitionResult {
    const { backend, core, owned } = this.#parts
    const term = backend.term()
    if (typeof term === "string") return Exit.fail(term)
    const request = { sworm, name, owner: core.parts.node.section, takesRegistered: true, first, withRow: true }
    const endAcquisition = owned.beginAcquisition(sworm, name)
    const acquired = Effect.flatMapEager(
      owned.awaitEarlierWrites(sworm, name),
      () => this.#send(request, MAX_STATEMENTS)
    )
    return Effect.flatMap(
      onExitOfBegun(acquired, endAcquisition),
      (result): AcquisitionResult =>
        backend.term() === term ? Exit.succeed(result) : Exit.fail("this node has lost its lease")
    )
  }

  /**
   * Acquires a free name for a node that is about to adopt it, or to make it an alias of `aliasOf`. Returns whether that has
   * succeeded. An earlier attempt may have left the alias in the record of `aliasOf`, which reserves it too.
   */
  reserve(sworm: string, name: string, owner: SectionId, aliasOf?: string): Effect.Effect<boolean, string> {
    const request = { sworm, name, owner, takesRegistered: false, first: this.reservation(), withRow: false }
    const acquired = Effect.flatMap(
      this.#parts.owned.awaitEarlierWrites(sworm, name),
      () => this.#send(request, MAX_STATEMENTS)
    )
    return Effect.map(
      acquired,
      (found) => found._tag === "Free" || (found._tag === "Alias" && found.sleeping.name === aliasOf)
    )
  }

  /**
   * Acquires the name of a process whose claim the backend has given to this node. That excludes all instances except one that
   * has no claim yet, so an owner that has a claim is replaced without being asked.
   */
  readonly acquireForFailover = Effect.fnUntraced({ self: this }, function* (
    this: Acquisitions,
    { name, sworm }: NameSlot
  ): Effect.fn.Return<{ readonly record: DurableName | undefined; readonly row: StoredParts["row"] }, string> {
    const { backend, core: { parts: { directory, node } }, durable, owned } = this.#parts
    yield* owned.awaitEarlierWrites(sworm, name)
    let request: Acquisition = { sworm, name, owner: node.section, takesRegistered: true, withRow: true }
    for (let statements = 0; statements < MAX_STATEMENTS; statements++) {
      const { outcome, own, row } = yield* this.#run(request)
      const record = yield* durable.decode(own)
      if (outcome === "acquired") durable.rememberAcquiredRecord(own!)
      if (outcome === "acquired" || record?.claim === undefined) return { record, row }
      const { owner = node.section } = record
      const isAnnounced = owner === node.section || directory.entryAt(owner, sworm, name)?.claim !== undefined
      if (!isAnnounced && !UNUSED.includes(yield* this.#ask(owner, request))) break
      const epoch = isAnnounced ? 0 : backend.epochOfReplaced(record.epoch)
      request = { ...request, replaces: { revision: own!.revision, epoch } }
    }
    return yield* Effect.fail("another node owns its record")
  })

  #run(request: Acquisition): Effect.Effect<AcquiredParts, string> {
    const { durable, rows } = this.#parts
    const statement = durable.access.use("acquire names", () => rows!.store.acquire(request))
    return rows!.guardAcquisition(request.sworm, request.first?.row !== undefined, statement)
  }

  #send(request: Acquisition, statementsLeft: number): AcquisitionResult {
    if (statementsLeft === 0) return HELD
    return Effect.flatMap(
      this.#run(request),
      (parts) => parts.outcome === "registered" ? REGISTERED : this.#interpret(request, parts, statementsLeft - 1)
    )
  }

  #interpret(request: Acquisition, parts: AcquiredParts, statementsLeft: number): AcquisitionResult {
    const { core, durable, owned } = this.#parts
    const { first, name, sworm } = request
    const { outcome, own: stored, row } = parts
    return Effect.flatMapEager(
      sleepingProcessIn(core, durable, sworm, name, parts),
      ({ record, sleeping }): AcquisitionResult => {
        if (sleeping?.name !== name && (sleeping !== undefined || first === undefined)) {
          if (outcome === "acquired") owned.release(sworm, name)
          return sleeping === undefined ? ABSENT : Exit.succeed({ _tag: "Alias", sleeping })
        }
        if (outcome === "refused") return this.#onRefused(request, stored, record, statementsLeft)
        if (sleeping === undefined) return Exit.succeed({ _tag: "Free", stored: stored!, record: record!, row })
        durable.rememberAcquiredRecord(stored!)
        return Exit.succeed({ _tag: "Sleeping", sleeping, row })
      }
    )
  }

  #onRefused(
    request: Acquisition,
    stored: StoredName | undefined,
    record: DurableName | undefined,
    statementsLeft: number
  ): AcquisitionResult {
    if (record?.claim !== undefined && !request.takesRegistered) return HELD
    // The name has a row that a new process may continue, or another node has just written the record.
    const next = { ...request, first: request.first && this.reservation() }
    if (record === undefined || (record.owner ?? request.owner) === request.owner) {
      return this.#send(next, statementsLeft)
    }
    return Effect.flatMap(this.#ownershipOf(record.owner!, request), (ownership) => {
      if (ownership !== "left") return ownership === "registering" ? ABSENT : HELD
      const replaces = { revision: stored!.revision, epoch: this.#parts.backend.epochOfReplaced(record.epoch) }
      return this.#send({ ...next, replaces }, statementsLeft)
    })
  }

  #ownershipOf(owner: SectionId, request: Acquisition): Effect.Effect<Ownership, string> {
    return Effect.flatMap(
      this.#ask(owner, request),
      (ownership) =>
        ownership !== "left" ? Exit.succeed(ownership) : Effect.map(
          this.#parts.backend.isAnnounced(request.sworm, request.name),
          (isAnnounced) => isAnnounced ? "claimed" : "left"
        )
    )
  }

  #ask(owner: SectionId, { name, sworm }: Acquisition): Effect.Effect<Ownership, string> {
    const { backend, core, owned } = this.#parts
    return isMember(core, owner) || owner === core.parts.node.section
      ? owned.ask(owner, sworm, name)
      : Effect.map(backend.hasEnded(owner), (hasEnded) => hasEnded ? "left" : "held")
  }
}
