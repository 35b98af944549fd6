/**
 * The row of a process: its snapshot in the snapshot store, with a head. A commit replaces the row that its writer has read, or
 * does nothing, so each row follows from the one before. After a refusal the writer loads the row, and `verdictOn` says what
 * it does next. Epochs decide only which copy goes first.
 *
 * `FencedSnapshots.put` acts as that compare-and-set if its epoch is the next version, and its copy the id of the commit.
 * Earlier releases write many snapshots under one epoch, so their rows are fenced before they are replaced.
 */
import { applyChange, type Change, extrasOf, withExtras } from "./claimExtras.ts"
import { type Claim, type NameView, union } from "./claims.ts"
import { areEnded, hasLife, isLaterLife, overlap, withoutLives } from "./lives.ts"
import type { RegistrationId, SectionId } from "./ids.ts"
import type { Snapshot } from "./snapshots.ts"
import { type Generations, NO_GENERATIONS } from "./collections.ts"

/** The parts of a claim that orders change. */
export interface ClaimDetails {
  readonly metadata: unknown
  readonly groups: ReadonlyArray<string>
  readonly aliases: ReadonlyArray<string>
  /** The version of the writer's section in which its claim had them; 0 after an amendment. */
  readonly claimVersion: number
}

export interface RowHead {
  /** One more with each commit; 0 in a row of an earlier release. */
  readonly version: number
  /** Identifies the commit: `writer.seq`, followed by `+…` in an amendment, which leaves the state as it is. */
  readonly id: string
  readonly registrations: ReadonlyArray<RegistrationId>
  /** The latest registrations of the name that have ended. Their copies may still run. */
  readonly ended: ReadonlyArray<RegistrationId>
  /** `undefined` where the claim alone has them. */
  readonly details: ClaimDetails | undefined
  readonly collections: Generations
  /** Its entries in the indexes of its type. 0.1.3 drops this list, and leaves the entries. */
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
  const cut = id.lastIndexOf(".")
  const seq = Number.parseInt(id.slice(cut + 1))
  return [id.slice(0, cut), seq, seq]
}

export const isAmong = (ranges: ReadonlyArray<CommitRange>, head: Pick<RowHead, "id">): boolean => {
  const [writer, seq] = commitOf(head)
  return ranges.some(([one, first, last]) => one === writer && first <= seq && seq <= last)
}

/** Whether both commits are of one writer, in this order. */
export const isBefore = (a: Pick<RowHead, "id">, b: Pick<RowHead, "id">): boolean => {
  const [writer, seq] = commitOf(b)
  return isAmong([[writer, 0, seq - 1]], a)
}

/** The condition of the next commit. */
export interface Precondition {
  /** The id of the row that was read; empty if there was none. */
  readonly id: string
  /** The version to write. */
  readonly version: number
  /** `"due"`: the row has to be fenced at that version, and read again. */
  readonly fence: "none" | "due" | "set"
  /** Commits in a row that were refused although the row was unchanged. */
  readonly misses: number
}

export const preconditionAfter = ({ id, version }: Pick<RowHead, "id" | "version">): Precondition => ({
  id,
  version: version + 1,
  fence: "none",
  misses: 0
})

/** Demands a version above an epoch, so that the store refuses a copy of an earlier release with that epoch. */
export const aboveEpoch = (over: Precondition, epoch: number): Precondition =>
  over.version > epoch ? over : { ...over, version: epoch + 1, fence: "due" }

/** The height of a fence that keeps the busy writer of a row out for a few round trips, until it has guessed that height. */
export const fenceAgainst = ({ head }: ProcessRow): number => head.version === 0 ? 0 : head.version + 2 ** 16

/**
 * Returns the condition for replacing a row that has just been read. `before` is that of a refused commit, or the one whose fence
 * has read the row.
 */
export const preconditionOf = (row: ProcessRow | undefined, before?: Precondition, wallMs = 0): Precondition => {
  const head = row?.head ?? NO_HEAD
  if (before?.fence === "due" && head.version < before.version) return { ...before, id: head.id, fence: "set" }
  if (before?.id !== head.id) {
    return head.version === 0 ? aboveEpoch(preconditionAfter(head), row?.epoch ?? 0) : preconditionAfter(head)
  }
  // a fence has refused the commit, and a store doesn't tell its height. Behind a split, epochs begin at the time of day
  const { misses, version } = before
  const guess = Math.max(version + 16 ** Math.min(misses + 1, 8), misses === 0 ? 0 : Math.floor(wallMs))
  return { id: head.id, version: guess, fence: "due", misses: misses + 1 }
}

// ---- after a refusal

/** A copy of a process, compared with a row. */
export interface CopyFacts extends Pick<Snapshot, "epoch" | "holder" | "type"> {
  readonly registrations: ReadonlyArray<RegistrationId>
  /** The commits that its image includes. */
  readonly included: ReadonlyArray<CommitRange>
  /** How it deals with the image of another commit. */
  readonly resolution: "take" | "merge" | "replace"
}

/** `"yield"`: another copy goes first. `"end"`: the registration of this one has ended. */
export type RowVerdict = CopyFacts["resolution"] | "yield" | "end"

export const verdictOn = (row: ProcessRow | undefined, copy: CopyFacts): RowVerdict => {
  if (row === undefined) return "replace"
  if (hasEndOf(row.head, copy.registrations)) return "end"
  if (isAmong(copy.included, row.head) || (isEmptyRow(row) && row.head.version > 0)) return "replace"
  if (row.epoch > copy.epoch || (row.epoch === copy.epoch && row.holder !== copy.holder)) return "yield"
  return row.type === copy.type ? copy.resolution : "replace"
}

export const isOfRegistration = ({ head }: ProcessRow, registrations: ReadonlyArray<RegistrationId>): boolean =>
  overlap(head.registrations, registrations)

// ---- orders

/** A change of a claim from outside its process. It holds whichever row it meets. */
export type Order = Extract<Change, { readonly _tag: "Join" | "Leave" | "Alias" | "Unalias" | "Metadata" | "Renew" }>

export const isOrder = (change: Change): change is Order =>
  change._tag !== "SetTimer" && change._tag !== "ClearTimer" && change._tag !== "Link"

const subjectOf = (order: Order): string =>
  "group" in order ? `group ${order.group}` : "alias" in order ? `alias ${order.alias}` : order._tag

/** Adds an order in place of the one that it overrides. */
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

/** The claim of a copy that has taken a row. Two registrations of one name are united, as in a conflict. */
export const claimAfter = (row: ProcessRow, claim: Claim, orders: ReadonlyArray<Order>): Claim => {
  const { details, registrations } = row.head
  const united = { ...claim, registrations: union(claim.registrations, registrations) }
  if (details === undefined) return united
  if (isOfRegistration(row, claim.registrations)) return withDetails(united, details, orders)
  const [groups, aliases] = [union(claim.groups, details.groups), union(extrasOf(claim).aliases, details.aliases)]
  return withDetails(united, { ...details, groups, aliases }, orders)
}

export const isAmendment = ({ id, version }: RowHead): boolean => version > 0 && id.includes("+")

/** `unique` is in no other id. */
export const amendmentId = (head: RowHead, unique: string): string => {
  const [writer, seq] = commitOf(head)
  return `${commitId(writer, seq)}+${unique}`
}

/** Applies the orders of an outdated copy to the row of another. */
export const amended = (row: ProcessRow, claim: Claim, orders: ReadonlyArray<Order>, unique: string): ProcessRow => {
  const details = row.head.details && detailsOf(withDetails(claim, row.head.details, orders), 0)
  return { ...row, head: { ...row.head, id: amendmentId(row.head, unique), details } }
}

// ---- ends

/** Limit of ended registrations in a head, which each commit writes. */
const MAX_ENDED = 8

/** Whether a row shows that these registrations have ended. */
export const hasEndOf = (head: RowHead, registrations: ReadonlyArray<RegistrationId>): boolean =>
  areEnded(registrations, head.ended) || isLaterLife(head.registrations, registrations)

/** An end leaves an empty row, and a life begins with one. No process has its type, so earlier releases ignore its state, too. */
export const isEmptyRow = ({ type }: Snapshot): boolean => type === ""

/** The end of registrations up to an epoch. */
export interface RowEnd {
  readonly registrations: ReadonlyArray<RegistrationId>
  readonly epoch: number
}

/** Whether an end replaces this row. A registration without a commit has continued from the row of an earlier one. */
export const isErasedBy = (row: ProcessRow | undefined, { epoch, registrations }: RowEnd): boolean => {
  if (row !== undefined && hasLife(row.head)) {
    return isOfRegistration(row, registrations) || isLaterLife(registrations, row.head.registrations)
  }
  if (row === undefined || (isEmptyRow(row) && row.head.garbage.length > 0)) return true
  if (isOfRegistration(row, registrations)) return true
  const isKnown = registrations.length > 0 && areEnded(registrations, row.head.ended)
  return isEmptyRow(row) ? registrations.length > 0 && !isKnown : !isKnown && row.epoch <= epoch
}

/** Whether the tombstones of a name apply to its row. Their epoch may be that of a copy which has outlived an earlier registration. */
export const isTombed = (
  { epoch, head }: ProcessRow,
  { endedEpoch, endReason, tombed }: Pick<NameView, "endedEpoch" | "endReason" | "tombed">
): boolean => {
  if (endReason === "GivenUp" || epoch > endedEpoch) return false
  return areEnded(head.registrations, tombed) || (!hasLife(head) && !areEnded(tombed.slice(-1), head.ended))
}

/** The registrations of a process that continues from a row whose copy may still run. The end of either then ends both. */
export const joinedRegistrations = (head: RowHead, own: RegistrationId): ReadonlyArray<RegistrationId> =>
  union(withoutLives(head.registrations), [own]).slice(-MAX_ENDED)

/** The commit that writes a row without a turn. */
export interface RowStamp {
  readonly holder: SectionId
  readonly id: string
  readonly wallMs: number
}

const endedAfter = (before: RowHead, registrations: RowEnd["registrations"]): RowHead["ended"] => {
  const ended = union(before.ended, registrations, before.registrations)
  return ended.length === 0 ? NO_HEAD.ended : ended.slice(-MAX_ENDED)
}

/** The row that an end leaves. It has no data of the process, and refuses the late commits of its copies. */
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
  // `null`, packed
  state: Uint8Array.of(0xc0),
  handled: [[], [], []],
  head: { ...NO_HEAD, id, ended: endedAfter(before, registrations) }
})

/** The row with which a life begins: an empty one, or the state of a row that has not ended. */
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
