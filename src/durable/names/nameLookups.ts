/** Finds the sleeping process that has a name or an alias, without acquiring the name. */
import { Effect, Exit } from "effect"
import type { StoredParts } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import type { DurableName } from "../../protocol/rules/durableNames.ts"
import { haveRegistrationsEnded } from "../../protocol/rules/lives.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { DurableNames } from "./durableNames.ts"
import type { OwnedNames } from "./ownedNames.ts"
import { isMember } from "./ownerBackend.ts"

/** A stored name whose process still exists. */
export interface Sleeping {
  readonly name: string
  readonly record: DurableName
  readonly claim: Claim
}

export class NameLookups {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #owned: OwnedNames
  readonly #rows: RowStore | undefined

  constructor(core: Core, durable: DurableNames, owned: OwnedNames, rows: RowStore | undefined) {
    this.#core = core
    this.#durable = durable
    this.#owned = owned
    this.#rows = rows
  }

  /** Reads the record of a name or an alias. The process may still be in its first `init`. */
  read(sworm: string, name: string): Effect.Effect<Sleeping | undefined, string> {
    const [core, durable] = [this.#core, this.#durable]
    return Effect.suspend(() => durable.find(sworm, name, this.#rows!.store.lookUp, false)).pipe(
      Effect.flatMap((parts) => sleepingProcessIn(core, durable, sworm, name, parts)),
      Effect.map(({ sleeping }) => sleeping)
    )
  }

  /** Whether only the owner can tell if the process of a record is registered: its claim follows its first `init`. */
  mayBeRegistering(sworm: string, name: string, { owner }: DurableName): boolean {
    return owner !== undefined && !this.#core.parts.directory.isClaimed(sworm, name) && isMember(this.#core, owner)
  }

  /**
   * Works like `read`, and asks the owner whether the process is registered yet. An owner that has left the name may have
   * freed it after the read, so the record is then read again. `left` is the record of that owner.
   */
  find(sworm: string, name: string, left?: DurableName): Effect.Effect<Sleeping | undefined, string> {
    return Effect.flatMap(this.read(sworm, name), (sleeping) => {
      const { epoch, owner } = sleeping?.record ?? {}
      const isConfirmed = owner === undefined || (owner === left?.owner && epoch === left.epoch)
      if (isConfirmed || !isMember(this.#core, owner)) return Exit.succeed(sleeping)
      return Effect.flatMap(
        this.#owned.ask(owner, sworm, sleeping!.name),
        (ownership) =>
          ownership === "left"
            ? this.find(sworm, name, sleeping!.record)
            : Exit.succeed(ownership === "registering" ? undefined : sleeping)
      )
    })
  }
}

interface DecodedParts {
  /** The record that is stored under the name itself. Its process may have been deleted. */
  readonly record: DurableName | undefined
  /** The process with that name or alias. */
  readonly sleeping: Sleeping | undefined
}

/** Decodes what the store has for a name. A process that this node's registry shows as deleted doesn't count. */
export const sleepingProcessIn = (
  { parts: { directory } }: Core,
  durable: DurableNames,
  sworm: string,
  name: string,
  { aliased, own }: StoredParts
): Effect.Effect<DecodedParts, string> => {
  const processOf = (name: string, record: DurableName | undefined): Sleeping | undefined =>
    record?.claim === undefined ||
      haveRegistrationsEnded(record.claim.registrations, directory.view(sworm, name).deletedIds)
      ? undefined
      : { name, record, claim: record.claim }
  return Effect.flatMapEager(durable.decode(own), (record) => {
    const sleeping = processOf(name, record)
    if (sleeping !== undefined || aliased === undefined) return Exit.succeed({ record, sleeping })
    return Effect.mapEager(durable.decode(aliased), (other) => ({ record, sleeping: processOf(aliased.name, other) }))
  })
}
