/**
 * Decides whether a projection's table was built with the identity that its hosts have now.
 *
 * Whoever sees an identity that differs from the stored one marks the stored one as outdated. Once all hosts agree, the
 * writer starts a rebuild and stores their identity. Only writers with that identity can therefore complete the rebuild.
 */

/** The parts of an identity. A part that is `null` is unknown, and matches every value. */
export interface ProjectionIdentity {
  /** A hash of the row's schema. */
  readonly schema: string | null
  /** The option `version`, which is empty if the projection has none. */
  readonly version: string
  /** Names the table. It is empty for a custom store. A host without a writer has no table. */
  readonly table: string | null
}

/** The identity of a projection about which nothing is known, such as one that has stored no identity yet. */
export const UNKNOWN_IDENTITY: ProjectionIdentity = { schema: null, version: "", table: null }

/** A live host that declares the projection. */
export interface ProjectionHost extends ProjectionIdentity {
  readonly boot: number
}

/**
 * A rebuild that was requested on a node while older hosts were running. That may have been during a deploy, in which an
 * old program has done the work, so the rebuild is repeated if all those hosts leave before `untilMs`.
 */
export interface RebuildToRepeat {
  readonly boot: number
  readonly untilMs: number
}

/** The identity with which the table was built, or is being built. */
export interface IdentityRecord extends ProjectionIdentity {
  /** Identifies the table across all databases, if the table can tell. */
  readonly place: string | null
  /** Rows with a lower version were in the table before the projection began to write there. */
  readonly sinceVersion: number
  /** Whether the table has ever accepted a row of the projection. Until then, a version doesn't show who wrote a row. */
  readonly hasAcceptedRow: boolean
  /** Whether the table needs a rebuild that has not begun. */
  readonly isOutdated: boolean
  /** Whether that rebuild may begin although the table looks foreign. */
  readonly isConfirmed: boolean
  /** Whether the identity has ever changed. */
  readonly hasChanged: boolean
  readonly repeats: ReadonlyArray<RebuildToRepeat>
}

export const NO_IDENTITY_RECORD: IdentityRecord = {
  ...UNKNOWN_IDENTITY,
  place: null,
  sinceVersion: 0,
  hasAcceptedRow: false,
  isOutdated: false,
  isConfirmed: false,
  hasChanged: false,
  repeats: []
}

const MAX_DEPLOY_MS = 24 * 3_600_000
const MAX_REPEATS = 20

const partsDiffer = (a: string | null, b: string | null): boolean => a !== null && b !== null && a !== b

export const identitiesDiffer = (a: ProjectionIdentity, b: ProjectionIdentity): boolean =>
  a.version !== b.version || partsDiffer(a.schema, b.schema) || partsDiffer(a.table, b.table)

const differingParts = (identities: ReadonlyArray<ProjectionIdentity>): ReadonlyArray<keyof ProjectionIdentity> =>
  (["schema", "version", "table"] as const).filter((part) =>
    new Set(identities.flatMap((identity) => identity[part] ?? [])).size > 1
  )

const hostsDiffer = (hosts: ReadonlyArray<ProjectionIdentity>): boolean => differingParts(hosts).length > 0

/**
 * Whether a caller has the stored identity during a deploy. A caller that doesn't know a part in which the hosts differ may
 * belong to either side.
 */
export const hasStoredIdentity = (
  caller: ProjectionIdentity,
  record: IdentityRecord,
  hosts: ReadonlyArray<ProjectionIdentity>
): boolean =>
  differingParts([caller, record, ...hosts]).every((part) => caller[part] !== null && caller[part] === record[part])

/** Whether a rebuild must wait, because some host may have another identity than the rest. */
export const isDeployUnfinished = (hosts: ReadonlyArray<ProjectionIdentity>): boolean =>
  hostsDiffer(hosts) || hosts.some(({ schema }) => schema === null)

const hasOlderHost = (hosts: ReadonlyArray<ProjectionHost>, boot: number): boolean =>
  hosts.some((host) => host.boot < boot)

/** Returns the record as it should be stored, given the hosts that this node sees. */
export const observeHosts = (
  record: IdentityRecord,
  hosts: ReadonlyArray<ProjectionHost>,
  wallMs: number
): IdentityRecord => {
  if (hosts.length === 0) return record
  const unexpired = record.repeats.filter(({ untilMs }) => wallMs < untilMs)
  const repeats = unexpired.filter(({ boot }) => hasOlderHost(hosts, boot))
  const isOutdated = record.isOutdated || repeats.length < unexpired.length || hostsDiffer([record, ...hosts])
  return { ...record, isOutdated, repeats }
}

/** Returns the record after a program or an operator has requested a rebuild on the node with this boot. */
export const requestRebuild = (
  record: IdentityRecord,
  hosts: ReadonlyArray<ProjectionHost>,
  boot: number,
  wallMs: number
): IdentityRecord => {
  const observed = observeHosts(record, hosts, wallMs)
  const otherRepeats = observed.repeats.filter((repeat) => repeat.boot !== boot)
  const ownRepeat = hasOlderHost(hosts, boot) ? [{ boot, untilMs: wallMs + MAX_DEPLOY_MS }] : []
  const repeats = [...otherRepeats, ...ownRepeat].sort((a, b) => a.boot - b.boot).slice(0, MAX_REPEATS)
  return { ...observed, isConfirmed: observed.isOutdated, repeats }
}

/**
 * Whether the stored identity can't be trusted until a writer has started. The program may have another database under the
 * same table name, or the writer may find that the identity is outdated (`durable/migrations/upgradeProjection.ts`).
 */
export const awaitsWriter = (
  record: IdentityRecord,
  hosts: ReadonlyArray<ProjectionHost>,
  writerBoot: number | undefined
): boolean =>
  !isDeployUnfinished(hosts) && !hosts.some(({ boot }) => boot === writerBoot) &&
  hosts.some(({ table }) => table !== null && (table !== "" || record.hasChanged))

/** A writer, and the table to which it writes. */
export interface WriterIdentity extends ProjectionIdentity {
  readonly place: string | null
  /** No write of this writer has a lower version. */
  readonly sinceVersion: number
}

/** Whether another writer has used a different table last. */
export const isOtherTable = (record: IdentityRecord, writer: WriterIdentity): boolean =>
  record.table !== null && (record.table !== writer.table || record.place !== writer.place)

/** Returns the record that must be stored before a writer changes its table. */
export const admitWriter = (record: IdentityRecord, writer: WriterIdentity): IdentityRecord => {
  const { place, table } = writer
  const hasMoved = isOtherTable(record, writer)
  return {
    ...record,
    schema: record.schema ?? writer.schema,
    table,
    place,
    sinceVersion: hasMoved || record.table === null ? writer.sinceVersion : record.sinceVersion,
    hasAcceptedRow: record.hasAcceptedRow && !hasMoved,
    isOutdated: record.isOutdated || hasMoved || identitiesDiffer(record, writer)
  }
}

/** Returns the record after the writer's table has accepted a row. */
export const recordAcceptedRow = (record: IdentityRecord, writer: WriterIdentity): IdentityRecord =>
  isOtherTable(record, writer) ? record : { ...record, hasAcceptedRow: true }

/** Returns the lowest version that shows that the projection has written a row itself. */
export const firstOwnVersion = (record: IdentityRecord): number =>
  record.hasAcceptedRow ? record.sinceVersion : Number.MAX_SAFE_INTEGER

/** Returns the record after a writer has started the rebuild. */
export const beginRebuild = (record: IdentityRecord, writer: WriterIdentity): IdentityRecord => ({
  ...admitWriter(record, writer),
  schema: writer.schema,
  version: writer.version,
  isOutdated: false,
  isConfirmed: false,
  hasChanged: true
})
