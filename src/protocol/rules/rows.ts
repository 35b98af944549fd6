/**
 * The row of a process is its snapshot in the snapshot store, with a head. A commit replaces the row that its writer
 * has read, or does nothing, so each row follows from the previous row. After a rejected commit the writer loads the
 * row, and `verdictOn` decides what the writer does next. Epochs decide only which instance has priority.
 *
 * `FencedSnapshots.put` acts as that compare-and-set if its epoch is the next version, and its `copy` field is the id
 * of the commit. Earlier releases write many snapshots under one epoch, so their rows are fenced before they are
 * replaced.
 */
import { applyChange, type Change, extrasOf, withExtras } from "./claimExtras.ts"
import { type Claim, type NameView, union } from "./claims.ts"
import { areEnded, hasLife, isLaterLife, overlap, withoutLives } from "./lives.ts"
import type { RegistrationId, SectionId } from "./ids.ts"
import type { Snapshot } from "./snapshots.ts"
import { type Generations, NO_GENERATIONS } from "./collections.ts"

/** The parts of a claim that an `Order` can change. */
export interface ClaimDetails {
  readonly metadata: unknown
  readonly groups: ReadonlyArray<string>
  readonly aliases: ReadonlyArray<string>
  /** The version of the writer's section at which its claim had these details, or 0 after an amendment. */
  readonly claimVersion: number
}

export interface RowHead {
  /** The version increases with each commit. It is 0 in a row of an earlier release. */
  readonly version: number
  /** Identifies the commit: `writer.seq`, followed by `+…` in an amendment, which leaves the state as it is. */
  readonly id: string
  readonly registrations: ReadonlyArray<RegistrationId>
  /** The latest registrations of the name that have ended. Their instances may still run. */
  readonly ended: ReadonlyArray<RegistrationId>
  /** The details of the claim, or `undefined` if only the claim has them. */
  readonly details: ClaimDetails | undefined
  readonly collections: Generations
  /**
   * The process's entries in the indexes of its type. Release 0.1.3 drops this list, but leaves the entries in the
   * store.
   */
  readonly indexed: ReadonlyArray<string>
  /** Keys of the items that `reset` has set aside. */
  readonly setAside: ReadonlyArray<string>
  /** Keys of unused items that a store without transactions may still have. */
  readonly garbage: ReadonlyArray<string>
}

export interface ProcessRow extends Snapshot {
  readonly state: Uint8Array
  readonly head: RowHead
}

export const NO_HEAD: RowHead = {
  version: 0,
  id: "",
  registrations: [],
  ended: [],
  details: undefined,
  collections: NO_GENERATIONS,
  indexed: [],
  setAside: [],
  garbage: []
}

// ---- commits

/** Consecutive commits of one writer. */
export type CommitRange = readonly [writer: string, first: number, last: number]

export const commitId = (writer: string, seq: number): string => `${writer}.${seq}`

/** The commit that has written the image of a row. */
export const commitOf = ({ id }: Pick<RowHead, "id">): CommitRange => {
  const dotAt = id.lastIndexOf(".")
  const seq = Number.parseInt(id.slice(dotAt + 1))
  return [id.slice(0, dotAt), seq, seq]
}

export const isCommitAmong = (ranges: ReadonlyArray<CommitRange>, head: Pick<RowHead, "id">): boolean => {
  const [writer, seq] = commitOf(head)
  return ranges.some(([rangeWriter, first, last]) => rangeWriter === writer && first <= seq && seq <= last)
}

/** Whether both commits come from the same writer, and `a` precedes `b`. */
export const isBefore = (a: Pick<RowHead, "id">, b: Pick<RowHead, "id">): boolean => {
  const [writer, seq] = commitOf(b)
  return isCommitAmong([[writer, 0, seq - 1]], a)
}

/** The condition of the next commit. */
export interface Precondition {
  /** The id of the row that was read; empty if there was none. */
  readonly id: string
  /** The version to write. */
  readonly version: number
  /** `"due"` means that the row must first be fenced at `version`, and then read again. */
  readonly fence: "none" | "due" | "set"
  /** The number of consecutive commits that were rejected although the row was unchanged. */
  readonly rejectionCount: number
}

export const preconditionAfter = ({ id, version }: Pick<RowHead, "id" | "version">): Precondition => ({
  id,
  version: version + 1,
  fence: "none",
  rejectionCount: 0
})

/**
 * Raises the version above an epoch, so that the store rejects the writes that an instance of an earlier release makes
 * with that epoch.
 */
export const aboveEpoch = (precondition: Precondition, epoch: number): Precondition =>
  precondition.version > epoch ? precondition : { ...precondition, version: epoch + 1, fence: "due" }

/**
 * Returns a fence version that locks the row's busy writer out for a few round trips, until that writer has guessed the
 * version.
 */
export const fenceAgainst = ({ head }: ProcessRow): number => head.version === 0 ? 0 : head.version + 2 ** 16

/**
 * Returns the condition for replacing a row that has just been read. `before` is the condition of a rejected commit, or
 * the condition whose fence led to this read.
 */
export const preconditionOf = (row: ProcessRow | undefined, before?: Precondition, wallMs = 0): Precondition => {
  const head = row?.head ?? NO_HEAD
  if (before?.fence === "due" && head.version < before.version) return { ...before, id: head.id, fence: "set" }
  if (before?.id !== head.id) {
    return head.version === 0 ? aboveEpoch(preconditionAfter(head), row?.epoch ?? 0) : preconditionAfter(head)
  }
  // A fence has rejected the commit, and a store doesn't report the fence's version, so the version is guessed. After a
  // network partition, epochs begin at the wall-clock time.
  const { rejectionCount, version } = before
  const guessedVersion = Math.max(
    version + 16 ** Math.min(rejectionCount + 1, 8),
    rejectionCount === 0 ? 0 : Math.floor(wallMs)
  )
  return { id: head.id, version: guessedVersion, fence: "due", rejectionCount: rejectionCount + 1 }
}

// ---- after a refusal

/** The facts about an instance of a process that are compared with a row. */
export interface InstanceFacts extends Pick<Snapshot, "epoch" | "holder" | "type"> {
  readonly registrations: ReadonlyArray<RegistrationId>
  /** The commits that the instance's image includes. */
  readonly included: ReadonlyArray<CommitRange>
  /** What the instance does with the image of a commit that it doesn't include. */
  readonly resolution: "take" | "merge" | "replace"
}

/**
 * What an instance does after a rejected commit. `"yield"` means that another instance has priority, and `"end"` that
 * this instance's registration has ended.
 */
export type RowVerdict = InstanceFacts["resolution"] | "yield" | "end"

/** Decides what an instance does after its commit was rejected, given the row that it has read since. */
export const verdictOn = (row: ProcessRow | undefined, instance: InstanceFacts): RowVerdict => {
  if (row === undefined) return "replace"
  if (hasEndOf(row.head, instance.registrations)) return "end"
  if (isCommitAmong(instance.included, row.head) || (isEmptyRow(row) && row.head.version > 0)) return "replace"
  if (row.epoch > instance.epoch || (row.epoch === instance.epoch && row.holder !== instance.holder)) return "yield"
  return row.type === instance.type ? instance.resolution : "replace"
}

export const sharesRegistration = ({ head }: ProcessRow, registrations: ReadonlyArray<RegistrationId>): boolean =>
  overlap(head.registrations, registrations)

// ---- orders

/** A change of a claim that is requested from outside its process. An order stays valid on top of any row. */
export type Order = Extract<Change, { readonly _tag: "Join" | "Leave" | "Alias" | "Unalias" | "Metadata" | "Renew" }>

export const isOrder = (change: Change): change is Order =>
  change._tag !== "SetTimer" && change._tag !== "ClearTimer" && change._tag !== "Link"

const subjectOf = (order: Order): string =>
  "group" in order ? `group ${order.group}` : "alias" in order ? `alias ${order.alias}` : order._tag

/** Adds an order, and removes the earlier order that it overrides. */
export const withOrder = (orders: ReadonlyArray<Order>, order: Order): ReadonlyArray<Order> => [
  ...orders.filter((earlier) => subjectOf(earlier) !== subjectOf(order)),
  order
]

export const detailsOf = (claim: Claim, claimVersion: number): ClaimDetails => ({
  metadata: claim.metadata,
  groups: claim.groups,
  aliases: extrasOf(claim).aliases,
  claimVersion
})

/** Returns a claim with the details of a row, and with the orders that the row lacks. */
export const withDetails = (
  claim: Claim,
  { aliases, groups, metadata }: ClaimDetails,
  orders: ReadonlyArray<Order>
): Claim => orders.reduce<Claim>(applyChange, withExtras({ ...claim, groups, metadata }, { aliases }))

/**
 * Returns the claim of an instance that has taken over the state of a row. Two registrations of one name are merged, as
 * in a conflict.
 */
export const claimAfter = (row: ProcessRow, claim: Claim, orders: ReadonlyArray<Order>): Claim => {
  const { details, registrations } = row.head
  const mergedClaim = { ...claim, registrations: union(claim.registrations, registrations) }
  if (details === undefined) return mergedClaim
  if (sharesRegistration(row, claim.registrations)) return withDetails(mergedClaim, details, orders)
  const [groups, aliases] = [union(claim.groups, details.groups), union(extrasOf(claim).aliases, details.aliases)]
  return withDetails(mergedClaim, { ...details, groups, aliases }, orders)
}

export const isAmendment = ({ id, version }: RowHead): boolean => version > 0 && id.includes("+")

/** Returns the commit id of an amendment. `uniqueSuffix` must not occur in any other id. */
export const amendmentId = (head: RowHead, uniqueSuffix: string): string => {
  const [writer, seq] = commitOf(head)
  return `${commitId(writer, seq)}+${uniqueSuffix}`
}

/** Applies the orders of an outdated instance to the row of another instance. */
export const amendedRow = (
  row: ProcessRow,
  claim: Claim,
  orders: ReadonlyArray<Order>,
  uniqueSuffix: string
): ProcessRow => {
  const details = row.head.details && detailsOf(withDetails(claim, row.head.details, orders), 0)
  return { ...row, head: { ...row.head, id: amendmentId(row.head, uniqueSuffix), details } }
}

// ---- ends

/** Limit of ended registrations in a head, which each commit writes. */
const MAX_ENDED = 8

/** Whether a row shows that these registrations have ended. */
export const hasEndOf = (head: RowHead, registrations: ReadonlyArray<RegistrationId>): boolean =>
  areEnded(registrations, head.ended) || isLaterLife(head.registrations, registrations)

/**
 * Whether a row is empty, as it is after a deletion and at the beginning of a life. No process has the empty type, so
 * earlier releases ignore the row's state, too.
 */
export const isEmptyRow = ({ type }: Snapshot): boolean => type === ""

/** The end of registrations up to an epoch. */
export interface RowEnd {
  readonly registrations: ReadonlyArray<RegistrationId>
  readonly epoch: number
}

/**
 * Whether an end erases this row. A registration that has never committed has continued from the row of an earlier
 * registration, so its end erases that row.
 */
export const isErasedBy = (row: ProcessRow | undefined, { epoch, registrations }: RowEnd): boolean => {
  if (row !== undefined && hasLife(row.head)) {
    return sharesRegistration(row, registrations) || isLaterLife(registrations, row.head.registrations)
  }
  if (row === undefined || (isEmptyRow(row) && row.head.garbage.length > 0)) return true
  if (sharesRegistration(row, registrations)) return true
  const isKnown = registrations.length > 0 && areEnded(registrations, row.head.ended)
  return isEmptyRow(row) ? registrations.length > 0 && !isKnown : !isKnown && row.epoch <= epoch
}

/**
 * Whether the tombstones of a name apply to its row. The epoch alone doesn't decide that, since it may belong to an
 * instance that has outlived an earlier registration.
 */
export const isTombed = (
  { epoch, head }: ProcessRow,
  { endedEpoch, endReason, tombed }: Pick<NameView, "endedEpoch" | "endReason" | "tombed">
): boolean => {
  if (endReason === "GivenUp" || epoch > endedEpoch) return false
  return areEnded(head.registrations, tombed) || (!hasLife(head) && !areEnded(tombed.slice(-1), head.ended))
}

/**
 * Returns the registrations of a process that continues from the row of an instance that may still run. Deleting either
 * instance then deletes both.
 */
export const joinedRegistrations = (head: RowHead, own: RegistrationId): ReadonlyArray<RegistrationId> =>
  union(withoutLives(head.registrations), [own]).slice(-MAX_ENDED)

/** Identifies a commit that writes a row outside any turn. */
export interface RowStamp {
  readonly holder: SectionId
  readonly id: string
  readonly wallMs: number
}

const endedAfter = (before: RowHead, registrations: RowEnd["registrations"]): RowHead["ended"] => {
  const ended = union(before.ended, registrations, before.registrations)
  return ended.length === 0 ? NO_HEAD.ended : ended.slice(-MAX_ENDED)
}

/**
 * Returns the row that a deletion leaves behind. The row has no data of the process, and makes the store reject late
 * commits of its instances.
 */
export const endedRow = (
  before: RowHead,
  { epoch, registrations }: RowEnd,
  { holder, id, wallMs }: RowStamp
): ProcessRow => ({
  epoch,
  seq: Number.MAX_SAFE_INTEGER,
  holder,
  after: [],
  takenMs: Math.floor(wallMs),
  continuity: 0,
  isComplete: false,
  type: "",
  // This byte is `null` in MessagePack.
  state: Uint8Array.of(0xc0),
  handled: [[], [], []],
  head: { ...NO_HEAD, id, ended: endedAfter(before, registrations) }
})

/**
 * Returns the row with which a life begins. The row is empty, unless the life continues the state of a row that has not
 * ended.
 */
export const firstRow = (
  before: RowHead,
  continued: ProcessRow | undefined,
  { epoch, registrations }: Claim,
  stamp: RowStamp
): ProcessRow => {
  const row = continued ?? endedRow(before, { epoch, registrations: [] }, stamp)
  const head = { ...row.head, id: stamp.id, registrations, details: undefined }
  return { ...row, epoch, seq: 0, holder: stamp.holder, head }
}
