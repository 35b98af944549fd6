/**
 * The record of a durable name, as a `NameStore` keeps it: the last claim of the name, and its registrations that have
 * ended. `written` decides what a write makes of the stored record. Both sides of a network partition may write: of two
 * claims the one with the higher epoch stays, and with equal epochs the one that was written first. An end holds against
 * any epoch, and so does the first of two registrations. An expiry holds only up to its epoch.
 */
import { extrasOf, nextAt, withExtras } from "./claimExtras.ts"
import { madeExact, wakeAt, withMissedTicks } from "./timers.ts"
import { type Claim, type Replicas, union } from "./claims.ts"
import { msgpack } from "../wire/codec.ts"
import { decodeClaim, encodeClaim } from "../wire/entries.ts"
import { isLapse, lapsedIn, type RegistrationId, type SectionId } from "./ids.ts"
import { areApart, areEnded, hasLife, lifeIn, overlap } from "./lives.ts"
import { asArray, asCount, asMillis, asText, fail } from "../wire/reading.ts"

/** A registration that has ended for good. */
interface EndedRegistration {
  readonly registration: RegistrationId
  /** In ms since 1970. */
  readonly atMs: number
}

export interface DurableName {
  /** When the store was to wake it. Set in records that were read; it is stored beside the encoded one. */
  readonly dueMs?: number | undefined
  /** The highest epoch of a claim or of an end. */
  readonly epoch: number
  /** The section that has written the last claim. */
  readonly holder: SectionId
  /** `undefined`: the name has ended. */
  readonly claim: Claim | undefined
  readonly ended: ReadonlyArray<EndedRegistration>
  /** When the name last ended, or was reset, with the mark `hasSends`: sends of it may be lost, and senders forgotten. */
  readonly forcedEndMs?: number | undefined
  /** When any copy last stored a renewal of its lease. Only its changes count, since clocks differ. */
  readonly renewedMs?: number | undefined
}

/** What a node writes of a name: its claim, ended registrations, or both. */
export interface NameWrite {
  readonly holder: SectionId
  readonly atMs: number
  readonly claim: Claim | undefined
  /** Registrations whose lease has expired are written as `lapseOf`. */
  readonly ended: ReadonlyArray<RegistrationId>
  /** The epoch up to which they have ended; 0 without any. */
  readonly endedEpoch: number
  /** Ended registrations whose row has been erased. */
  readonly erased?: ReadonlyArray<RegistrationId> | undefined
  readonly renewedMs?: number | undefined
  /** Set until the holder has stored a snapshot: the store may have sends of another copy, so their mark has to stay. */
  readonly preservesMark?: boolean | undefined
  /** Set for a process with snapshots, which must not replace a rival: the registrations that are known to have ended. */
  readonly tombed?: ReadonlyArray<RegistrationId> | undefined
  /** Set before `reset` drops the senders of a process: they must not repeat what it has handled. */
  readonly dropsSenders?: boolean | undefined
  /** When the store is last known to have had the claim's life, in ms since 1970. */
  readonly livedMs?: number | undefined
}

/**
 * The outcome of a write. `"outdated"`: another copy of the process stands above this claim. `"ended"`: its registrations
 * have ended elsewhere.
 */
export type WriteOutcome = "written" | "outdated" | "ended"

/** How long an end is kept at least: a node that returns later may register the name again. */
export const END_RETENTION_MS = 7 * 24 * 60 * 60 * 1000
/** Limit of ended registrations in a record, which is written as a whole. */
const MAX_ENDED = 100

/** The registrations whose ends a record lists. */
export const endedOf = (record: DurableName | undefined): ReadonlyArray<RegistrationId> =>
  record?.ended.map(({ registration }) => registration) ?? []

/**
 * Whether a record shows that these registrations don't have the name, and never will again. A life has its record from its
 * beginning to its end, unless that was restored from before the beginning.
 */
export const isOverIn = (record: DurableName | undefined, registrations: ReadonlyArray<RegistrationId>): boolean => {
  if (record === undefined) return false
  if (areEnded(registrations, endedOf(record))) return true
  return areApart(record.claim?.registrations ?? [], registrations) && record.epoch >= lifeIn(registrations)
}

/** The end of all registrations in a record. */
export const endOf = (
  record: DurableName
): { readonly registrations: ReadonlyArray<RegistrationId>; readonly epoch: number } => ({
  registrations: [...endedOf(record), ...record.claim?.registrations ?? []],
  epoch: record.epoch
})

/** Whether a claim has had no snapshot yet, in any copy that it knows of. */
export const isUnstored = (claim: Claim): boolean => claim.extras?.replicas === undefined

/** Whether a record is that of another registration, which was made while this claim was on its way to the store. */
export const isRival = (record: Claim | undefined, claim: Claim): record is Claim =>
  record !== undefined && isUnstored(claim) && !hasLife(claim) && !overlap(claim.registrations, record.registrations)

/** Registrations as tombstones list them, without the marks of lapsed ones. */
export const endedIn = (named: ReadonlyArray<string>): ReadonlyArray<RegistrationId> =>
  named.map((id) => isLapse(id) ? lapsedIn(id) : id)

/** The snapshots of a lost cluster: that there were some means that a state without one is lost, not new. */
export const LOST: Replicas = { epoch: 0, seq: 0, nodes: [], after: [] }

/**
 * The claim as its record has it: without the nodes that keep snapshots, which are gone when the record is needed. `dueMs` is
 * the time of a timer that the image in the store may have, and the claim doesn't show.
 */
export const claimToStore = (claim: Claim, wallMs = 0, dueMs = Infinity): Claim => {
  const { replicas, timers } = extrasOf(claim)
  const isEarlier = dueMs < (dueAt(claim, wallMs) ?? Infinity)
  if (replicas === undefined && !isEarlier) return claim
  return withExtras(claim, {
    replicas: replicas === undefined ? undefined : LOST,
    timers: isEarlier ? [...timers, wakeAt(dueMs)] : timers
  })
}

/** Whether a claim only lists the first replicas of its epoch, in place of earlier ones: its record stays as it is. */
export const isRelisted = (before: Claim | undefined, after: Claim | undefined): boolean =>
  before?.mode === "live" && after?.epoch === before.epoch &&
  (before.extras?.replicas?.epoch ?? Infinity) < after.epoch && after.extras?.replicas?.epoch === after.epoch

/** The claim with which a stored name wakes: with a message for each repeated timer that was due while it slept. */
export const claimToWake = (claim: Claim, dueMs: number | undefined, wallMs: number): Claim => {
  const { timers } = extrasOf(claim)
  return dueMs === undefined || timers.length === 0
    ? claim
    : withExtras(claim, { timers: madeExact(withMissedTicks(timers, dueMs, wallMs), wallMs) })
}

/** Combines a write with a later one of the same node that has not been sent yet. */
export const combined = (before: NameWrite, after: NameWrite): NameWrite => {
  const ended = union(before.ended, after.ended)
  const claim = after.claim ?? before.claim
  const { preservesMark, livedMs, tombed } = after.claim === undefined ? before : after
  return {
    ...after,
    preservesMark,
    livedMs,
    tombed,
    renewedMs: after.renewedMs ?? before.renewedMs,
    erased: after.erased ?? before.erased,
    dropsSenders: after.dropsSenders ?? before.dropsSenders,
    claim: claim === undefined || areEnded(claim.registrations, endedIn(ended)) ? undefined : claim,
    ended,
    endedEpoch: Math.max(before.endedEpoch, after.endedEpoch)
  }
}

/** Whether a life without a record may have ended, and been forgotten. Otherwise the store has lost its record. */
const mayBeForgotten = ({ atMs, claim, livedMs = atMs }: NameWrite): boolean =>
  hasLife(claim) && atMs - livedMs >= END_RETENTION_MS

/** Returns the record after a write, and what became of the write. */
export const written = (
  before: DurableName | undefined,
  write: NameWrite
): readonly [after: DurableName, outcome: WriteOutcome] => {
  const { atMs, claim, endedEpoch, holder, preservesMark, renewedMs = before?.renewedMs, tombed } = write
  const named = before === undefined && mayBeForgotten(write) ? [...write.ended, ...claim!.registrations] : write.ended
  // an expiry may arrive after a failover, and the next copy's lease may have been renewed
  const continued = before?.claim !== undefined && before.claim.epoch > endedEpoch ? before.claim.registrations : []
  const more = [...new Set(endedIn(named.filter((id) => !isLapse(id) || !continued.includes(lapsedIn(id)))))]
  const known = (before?.ended ?? []).filter((one) => atMs - one.atMs < END_RETENTION_MS)
  const isNew = (id: RegistrationId): boolean => !known.some(({ registration }) => registration === id)
  const ended = [...known, ...more.filter(isNew).map((registration) => ({ registration, atMs }))].slice(-MAX_ENDED)
  const ids = ended.map(({ registration }) => registration)
  const rest = before?.claim === undefined || areEnded(before.claim.registrations, ids) ? undefined : before.claim
  // the late end of another registration must not make a life outdated
  const epoch = Math.max(before?.epoch ?? 0, hasLife(rest) ? 0 : endedEpoch)
  const isDropped = rest === undefined || write.dropsSenders === true
  const forcedEndMs = isDropped && before?.claim?.extras?.hasSends === true ? atMs : before?.forcedEndMs
  const forced = forcedEndMs !== undefined && atMs - forcedEndMs < END_RETENTION_MS ? { forcedEndMs } : {}
  const renewed = renewedMs === undefined || rest === undefined ? {} : { renewedMs }
  const base: DurableName = { epoch, holder: before?.holder ?? holder, claim: rest, ended, ...forced, ...renewed }
  if (claim === undefined) return [base, "written"]
  if (isOverIn({ ...base, epoch: before?.epoch ?? 0 }, claim.registrations)) return [base, "ended"]
  const isLater = before === undefined || claim.epoch > before.epoch ||
    (claim.epoch === before.epoch && holder === before.holder)
  const isSecond = tombed !== undefined && isRival(rest, claim) && !areEnded(rest.registrations, tombed)
  if (!isLater || isSecond) return [base, "outdated"]
  const wasMarked = rest?.extras?.hasSends === true
  const marked = preservesMark === true && wasMarked ? withExtras(claim, { hasSends: true }) : claim
  // the next registration may reach the store before the end of this one
  const isReplaced = wasMarked && !overlap(claim.registrations, rest.registrations)
  const after = { ...base, epoch: Math.max(claim.epoch, epoch), holder, claim: marked }
  return [isReplaced ? { ...after, forcedEndMs: atMs } : after, "written"]
}

/** Whether a record has the mark `hasSends` after the write of a claim without it. */
export const hasPreservedMark = (after: DurableName, { claim }: NameWrite): boolean =>
  claim !== undefined && claim.extras?.hasSends !== true && after.claim?.extras?.hasSends === true

/** Whether a name has ended with the mark `hasSends` since this time. `tombed`: ends that the record may not have yet. */
export const hasEndedByForce = (
  { claim, forcedEndMs = -Infinity }: DurableName,
  tombed: ReadonlyArray<RegistrationId>,
  sinceMs: number
): boolean => forcedEndMs > sinceMs || (claim?.extras?.hasSends === true && areEnded(claim.registrations, tombed))

/** When a stored name has to run again by itself: for its sends, for its next timer, or to end if nobody renews its lease. */
export const dueAt = (claim: Claim, wallMs: number): number | undefined => {
  const { hasSends, leaseMs, timers } = extrasOf(claim)
  let dueMs = hasSends === true ? wallMs : leaseMs === undefined ? Infinity : wallMs + leaseMs
  for (const { atMs, everyMs } of timers) {
    dueMs = Math.min(dueMs, everyMs === undefined ? atMs : nextAt(atMs, everyMs, wallMs))
  }
  return dueMs === Infinity ? undefined : Math.floor(dueMs)
}

/** Version of the format; later ones may append fields. */
const VERSION = 1

export const encodeDurableName = ({ claim, ended, epoch, forcedEndMs, holder, renewedMs }: DurableName): Uint8Array =>
  new Uint8Array(msgpack.encode([
    VERSION,
    epoch,
    holder,
    claim === undefined ? null : encodeClaim(claim),
    ended.map(({ atMs, registration }) => [registration, atMs]),
    // a forced end in 1970 counts as none
    ...renewedMs !== undefined ? [forcedEndMs ?? 0, renewedMs] : forcedEndMs === undefined ? [] : [forcedEndMs]
  ]))

/** Throws `BadFrame` on anything else. */
export const decodeDurableName = (bytes: Uint8Array): DurableName => {
  const [version, epoch, holder, claim, ended, forcedEndMs, renewedMs] = asArray(msgpack.decode(bytes))
  if (version !== VERSION) return fail(`a record of version ${VERSION}, not ${String(version)}`)
  return {
    epoch: asCount(epoch),
    holder: asText(holder),
    claim: claim === null ? undefined : decodeClaim(claim),
    ended: asArray(ended).map((one) => {
      const [registration, atMs] = asArray(one, 2)
      return { registration: asText(registration), atMs: asMillis(atMs) }
    }),
    ...forcedEndMs === undefined ? {} : { forcedEndMs: asMillis(forcedEndMs) },
    ...typeof renewedMs === "number" ? { renewedMs } : {}
  }
}
