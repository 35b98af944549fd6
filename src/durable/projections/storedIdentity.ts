/**
 * Reads and writes the identities of projections (`durable/projections/identityRules.ts`). Each has an item of its own.
 */
import { Effect, Schema } from "effect"
import { ITEMS } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import { endOfPrefix } from "../collections/rules.ts"
import { type IdentityRecord, NO_IDENTITY_RECORD, observeHosts, type ProjectionHost } from "./identityRules.ts"
import { type ProjectionId, projectionIdOf } from "./rules.ts"
import { announcedIdentity } from "../indexes/announcements.ts"
import { readItems } from "../indexes/buildProgress.ts"
import { possibleHosts } from "../../kinds/formerHolders.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { MAX_UPDATE_ATTEMPTS, type StoredProjection } from "./storedProjection.ts"

const KEY_PREFIX = "identity of "
const MAX_PROJECTIONS = 10_000

const ItemJson = Schema.fromJsonString(Schema.Struct({
  revision: Schema.Int,
  record: Schema.Struct({
    schema: Schema.NullOr(Schema.String),
    version: Schema.String,
    table: Schema.NullOr(Schema.String),
    place: Schema.NullOr(Schema.String),
    sinceVersion: Schema.Int,
    hasAcceptedRow: Schema.Boolean,
    isOutdated: Schema.Boolean,
    isConfirmed: Schema.Boolean,
    hasChanged: Schema.Boolean,
    repeats: Schema.Array(Schema.Struct({ boot: Schema.Finite, untilMs: Schema.Finite }))
  })
}))

type IdentityItem = typeof ItemJson.Type

const NO_ITEM: IdentityItem = { revision: 0, record: NO_IDENTITY_RECORD }

/** A projection's identity, and the other declared projections that write to the same table. */
export interface StoredIdentity {
  readonly record: IdentityRecord
  readonly sharers: ReadonlyArray<ProjectionId>
}

/**
 * Returns the live hosts that declare a projection. A dead host delays no rebuild: if it is only cut off, it finds the
 * new identity in the store, and marks that identity as outdated again.
 */
export const projectionHosts = (core: Core, prefix: string): ReadonlyArray<ProjectionHost> =>
  possibleHosts(core, projectionIdOf(prefix).sworm).flatMap((member) => {
    const identity = member.status === "dead" ? undefined : announcedIdentity(core, member, prefix)
    return identity === undefined ? [] : [{ ...identity, boot: member.boot }]
  })

const readAll = ({ rows }: StoredProjection): Effect.Effect<ReadonlyMap<string, IdentityItem>, StoreRequestFailure> =>
  Effect.flatMap(
    readItems(rows, KEY_PREFIX, endOfPrefix(KEY_PREFIX), MAX_PROJECTIONS),
    (items) =>
      rows.requests.decoded("the identities of projections", () =>
        new Map(items.map(([key, bytes]) => [
          key.slice(KEY_PREFIX.length),
          Schema.decodeSync(ItemJson)(new TextDecoder().decode(bytes))
        ])))
  )

const withSharers = (
  { core, prefix }: StoredProjection,
  record: IdentityRecord,
  items: ReadonlyMap<string, IdentityItem>
): StoredIdentity => {
  const sharers = [...items].filter(([otherPrefix, { record: other }]) =>
    otherPrefix !== prefix && other.place !== null && other.place === record.place &&
    projectionHosts(core, otherPrefix).some(({ table }) => table === other.table)
  )
  return { record, sharers: sharers.map(([otherPrefix]) => projectionIdOf(otherPrefix)) }
}

/** Returns the record as it should be stored, given the hosts that this node sees. */
export const observed = ({ core, prefix }: StoredProjection, record: IdentityRecord): IdentityRecord =>
  observeHosts(record, projectionHosts(core, prefix), core.parts.wallMs())

export const readIdentity = (stored: StoredProjection): Effect.Effect<StoredIdentity, StoreRequestFailure> =>
  Effect.map(readAll(stored), (items) => withSharers(stored, (items.get(stored.prefix) ?? NO_ITEM).record, items))

/** Changes a projection's identity record, and returns the result. An unchanged record is not written. */
export const updateIdentity = Effect.fnUntraced(function* (
  stored: StoredProjection,
  change: (record: IdentityRecord) => IdentityRecord
): Effect.fn.Return<StoredIdentity, StoreRequestFailure> {
  const { prefix, rows } = stored
  const encode = Schema.encodeSync(ItemJson)
  for (let attempts = 0; attempts < MAX_UPDATE_ATTEMPTS; attempts++) {
    const items = yield* readAll(stored)
    const before = items.get(prefix) ?? NO_ITEM
    const record = change(before.record)
    if (encode({ ...before, record }) === encode(before)) return withSharers(stored, record, items)
    const revision = before.revision + 1
    const data = new TextEncoder().encode(encode({ revision, record }))
    const place = { sworm: ITEMS, name: KEY_PREFIX + prefix, version: revision, id: rows.newId(), over: undefined }
    const commit = () => rows.store.commit({ ...place, data, items: [] })
    if (yield* rows.requests.run("update a projection", commit)) return withSharers(stored, record, items)
  }
  return yield* Effect.fail({ detail: "another node keeps updating the projection" })
})
