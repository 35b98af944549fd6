/**
 * The record of a durable name in a `NameStore`: the last claim of the name, and its ended registrations. `applyWrite`
 * decides how a write changes the stored record. Both sides of a network partition may write. Of two claims, the higher
 * epoch wins, and with equal epochs the first write wins. An end wins against any epoch, and so does the first of two
 * registrations. The expiry of a lease wins only up to its epoch.
 */
import { extrasOf, nextAt, withExtras } from "./claimExtras.ts"
import { wakeAt, withMissedTicks, withNextTicks } from "./timers.ts"
import { type Claim, type Replicas, union } from "./claims.ts"
import { msgpack } from "../wire/codec.ts"
import { decodeClaim, encodeClaim } from "../wire/entries.ts"
import { isLapse, lapsedIn, type RegistrationId, type SectionId } from "./ids.ts"
import { areDifferentLives, areEnded, hasLife, lifeIn, overlap } from "./lives.ts"
import { asArray, asCount, asMillis, asText, fail } from "../wire/reading.ts"

/** A registration that has ended permanently. */
interface EndedRegistration {
  readonly registration: RegistrationId
  /** When the registration ended, in ms since 1970. */
  readonly atMs: number
}

export interface DurableName {
  /**
   * When the process is due to wake. The time is stored beside the encoded record, so only records that were read have
   * it.
   */
  readonly dueMs?: number | undefined
  /** The highest epoch of a claim or of an end. */
  readonly epoch: number
  /** The section that has written the last claim. */
  readonly holder: SectionId
  /** The last claim, or `undefined` if the process was deleted. */
  readonly claim: Claim | undefined
  readonly ended: ReadonlyArray<EndedRegistration>
  /**
   * When the process was last deleted or reset while it had the mark `hasSends`. Its pending sends and its records of
   * senders may have been lost then.
   */
  readonly forcedEndMs?: number | undefined
  /**
   * When any instance last stored a renewal of the lease. Clocks differ, so readers only check whether the value has
   * changed.
   */
  readonly renewedMs?: number | undefined
}

/** What a node writes of a name: its claim, ended registrations, or both. */
export interface NameWrite {
  readonly holder: SectionId
  readonly atMs: number
  readonly claim: Claim | undefined
  /** Registrations whose lease has expired are written as `lapseOf`. */
  readonly ended: ReadonlyArray<RegistrationId>
  /** The epoch up to which the registrations in `ended` have ended, or 0 if the list is empty. */
  readonly endedEpoch: number
  /** Ended registrations whose row has been erased. */
  readonly erased?: ReadonlyArray<RegistrationId> | undefined
  readonly renewedMs?: number | undefined
  /**
   * This flag is set until the holder has stored a snapshot. Until then the store may have sends of another instance,
   * so the mark `hasSends` must stay.
   */
  readonly preservesMark?: boolean | undefined
  /**
   * The registrations that are known to have ended. The list is set for a process with snapshots, which may replace a
   * rival registration only if that rival has ended.
   */
  readonly tombed?: ReadonlyArray<RegistrationId> | undefined
  /**
   * This flag is set before `reset` drops the process's records of senders, so that those senders don't deliver handled
   * sends again.
   */
  readonly dropsSenders?: boolean | undefined
  /** The last time at which the store was known to have the claim's life, in ms since 1970. */
  readonly livedMs?: number | undefined
}

/**
 * The outcome of a write. `"outdated"` means that another instance has a higher claim. `"ended"` means that another
 * node has ended the claim's registrations.
 */
export type WriteOutcome = "written" | "outdated" | "ended"

/**
 * The minimum time for which a record lists an ended registration, since a node that returns later may try to register
 * the name again.
 */
export const END_RETENTION_MS = 7 * 24 * 60 * 60 * 1000
/** Limit of ended registrations in a record, which is written as a whole. */
const MAX_ENDED = 100

/** The registrations whose ends a record lists. */
export const endedOf = (record: DurableName | undefined): ReadonlyArray<RegistrationId> =>
  record?.ended.map(({ registration }) => registration) ?? []

/**
 * Whether a record proves that these registrations have lost the name permanently. A life has its record from beginning
 * to end, unless the record was restored from a backup that is older than the life.
 */
export const hasEndedIn = (record: DurableName | undefined, registrations: ReadonlyArray<RegistrationId>): boolean => {
  if (record === undefined) return false
  if (areEnded(registrations, endedOf(record))) return true
  return areDifferentLives(record.claim?.registrations ?? [], registrations) && record.epoch >= lifeIn(registrations)
}

/** Returns an end that covers all registrations in a record. */
export const endOf = (
  record: DurableName
): { readonly registrations: ReadonlyArray<RegistrationId>; readonly epoch: number } => ({
  registrations: [...endedOf(record), ...record.claim?.registrations ?? []],
  epoch: record.epoch
})

/** Whether no instance that the claim knows of has taken a snapshot yet. */
export const isUnstored = (claim: Claim): boolean => claim.extras?.replicas === undefined

/** Whether a record is that of another registration, which was made while this claim was on its way to the store. */
export const isRival = (record: Claim | undefined, claim: Claim): record is Claim =>
  record !== undefined && isUnstored(claim) && !hasLife(claim) && !overlap(claim.registrations, record.registrations)

/** Returns the registrations that a tombstone lists, without the prefix that marks a lapse. */
export const withoutLapseMarks = (listedEnds: ReadonlyArray<string>): ReadonlyArray<RegistrationId> =>
  listedEnds.map((id) => isLapse(id) ? lapsedIn(id) : id)

/**
 * A placeholder for the replicas of a lost cluster. It shows that snapshots once existed, so a missing snapshot means
 * that the state is lost, not that the process is new.
 */
export const LOST_REPLICAS: Replicas = { epoch: 0, seq: 0, nodes: [], after: [] }

/**
 * Returns the claim in its stored form, without the replica nodes, which are gone by the time that the record is
 * needed. `dueMs` is the time of a timer that the stored image may have, but that the claim doesn't show.
 */
export const claimToStore = (claim: Claim, wallMs = 0, dueMs = Infinity): Claim => {
  const { replicas, timers } = extrasOf(claim)
  const isEarlier = dueMs < (dueAt(claim, wallMs) ?? Infinity)
  if (replicas === undefined && !isEarlier) return claim
  return withExtras(claim, {
    replicas: replicas === undefined ? undefined : LOST_REPLICAS,
    timers: isEarlier ? [...timers, wakeAt(dueMs)] : timers
  })
}

/**
 * Whether a change only replaces the replicas of an earlier epoch by the first replicas of the current epoch. The
 * stored record then needs no write.
 */
export const isRelisted = (before: Claim | undefined, after: Claim | undefined): boolean =>
  before?.mode === "live" && after?.epoch === before.epoch &&
  (before.extras?.replicas?.epoch ?? Infinity) < after.epoch && after.extras?.replicas?.epoch === after.epoch

/**
 * Returns the claim with which a sleeping process wakes. The claim has one message for each repeated timer that was due
 * during the sleep.
 */
export const claimToWake = (claim: Claim, dueMs: number | undefined, wallMs: number): Claim => {
  const { timers } = extrasOf(claim)
  return dueMs === undefined || timers.length === 0
    ? claim
    : withExtras(claim, { timers: withNextTicks(withMissedTicks(timers, dueMs, wallMs), wallMs) })
}

/** Combines a write with a later one of the same node that has not been sent yet. */
export const combineWrites = (before: NameWrite, after: NameWrite): NameWrite => {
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
    claim: claim === undefined || areEnded(claim.registrations, withoutLapseMarks(ended)) ? undefined : claim,
    ended,
    endedEpoch: Math.max(before.endedEpoch, after.endedEpoch)
  }
}

/**
 * Whether a life that has no record may have ended so long ago that its record was removed. Otherwise the store has
 * lost the record.
 */
const mayBeForgotten = ({ atMs, claim, livedMs = atMs }: NameWrite): boolean =>
  hasLife(claim) && atMs - livedMs >= END_RETENTION_MS

/** Returns the record after a write, and the outcome of the write. */
export const applyWrite = (
  before: DurableName | undefined,
  write: NameWrite
): readonly [after: DurableName, outcome: WriteOutcome] => {
  const { atMs, claim, endedEpoch, holder, preservesMark, renewedMs = before?.renewedMs, tombed } = write
  const listedEnds = before === undefined && mayBeForgotten(write)
    ? [...write.ended, ...claim!.registrations]
    : write.ended
  // An expiry may arrive after a failover, when the next instance may already have renewed its lease.
  const continuedRegistrations = before?.claim !== undefined && before.claim.epoch > endedEpoch
    ? before.claim.registrations
    : []
  const addedEnds = [
    ...new Set(
      withoutLapseMarks(listedEnds.filter((id) => !isLapse(id) || !continuedRegistrations.includes(lapsedIn(id))))
    )
  ]
  const recentEnds = (before?.ended ?? []).filter((end) => atMs - end.atMs < END_RETENTION_MS)
  const isNew = (id: RegistrationId): boolean => !recentEnds.some(({ registration }) => registration === id)
  const ended = [...recentEnds, ...addedEnds.filter(isNew).map((registration) => ({ registration, atMs }))].slice(
    -MAX_ENDED
  )
  const endedIds = ended.map(({ registration }) => registration)
  const survivingClaim = before?.claim === undefined || areEnded(before.claim.registrations, endedIds)
    ? undefined
    : before.claim
  // The late end of another registration must not raise the epoch, or the current life would count as outdated.
  const epoch = Math.max(before?.epoch ?? 0, hasLife(survivingClaim) ? 0 : endedEpoch)
  const isDropped = survivingClaim === undefined || write.dropsSenders === true
  const forcedEndMs = isDropped && before?.claim?.extras?.hasSends === true ? atMs : before?.forcedEndMs
  const forcedEndField = forcedEndMs !== undefined && atMs - forcedEndMs < END_RETENTION_MS ? { forcedEndMs } : {}
  const renewalField = renewedMs === undefined || survivingClaim === undefined ? {} : { renewedMs }
  const base: DurableName = {
    epoch,
    holder: before?.holder ?? holder,
    claim: survivingClaim,
    ended,
    ...forcedEndField,
    ...renewalField
  }
  if (claim === undefined) return [base, "written"]
  if (hasEndedIn({ ...base, epoch: before?.epoch ?? 0 }, claim.registrations)) return [base, "ended"]
  const isLater = before === undefined || claim.epoch > before.epoch ||
    (claim.epoch === before.epoch && holder === before.holder)
  const losesToRival = tombed !== undefined && isRival(survivingClaim, claim) &&
    !areEnded(survivingClaim.registrations, tombed)
  if (!isLater || losesToRival) return [base, "outdated"]
  const wasMarked = survivingClaim?.extras?.hasSends === true
  const claimToWrite = preservesMark === true && wasMarked ? withExtras(claim, { hasSends: true }) : claim
  // The next registration may reach the store before the end of the current registration does.
  const isReplaced = wasMarked && !overlap(claim.registrations, survivingClaim.registrations)
  const after = { ...base, epoch: Math.max(claim.epoch, epoch), holder, claim: claimToWrite }
  return [isReplaced ? { ...after, forcedEndMs: atMs } : after, "written"]
}

/** Whether a record still has the mark `hasSends` after the write of a claim that lacks the mark. */
export const hasPreservedMark = (after: DurableName, { claim }: NameWrite): boolean =>
  claim !== undefined && claim.extras?.hasSends !== true && after.claim?.extras?.hasSends === true

/**
 * Whether the process was deleted with the mark `hasSends` after `sinceMs`. `tombed` lists ended registrations that the
 * record may still lack.
 */
export const hasEndedByForce = (
  { claim, forcedEndMs = -Infinity }: DurableName,
  tombed: ReadonlyArray<RegistrationId>,
  sinceMs: number
): boolean => forcedEndMs > sinceMs || (claim?.extras?.hasSends === true && areEnded(claim.registrations, tombed))

/**
 * Returns when a sleeping process must wake by itself: to deliver its sends, for its next timer, or to be deleted if
 * nobody renews its lease.
 */
export const dueAt = (claim: Claim, wallMs: number): number | undefined => {
  const { hasSends, leaseMs, timers } = extrasOf(claim)
  let dueMs = hasSends === true ? wallMs : leaseMs === undefined ? Infinity : wallMs + leaseMs
  for (const { atMs, everyMs } of timers) {
    dueMs = Math.min(dueMs, everyMs === undefined ? atMs : nextAt(atMs, everyMs, wallMs))
  }
  return dueMs === Infinity ? undefined : Math.floor(dueMs)
}

/** The version of the format. Later releases may append fields. */
const VERSION = 1

export const encodeDurableName = ({ claim, ended, epoch, forcedEndMs, holder, renewedMs }: DurableName): Uint8Array =>
  new Uint8Array(msgpack.encode([
    VERSION,
    epoch,
    holder,
    claim === undefined ? null : encodeClaim(claim),
    ended.map(({ atMs, registration }) => [registration, atMs]),
    // A `forcedEndMs` of 0 only fills the position, since an end in 1970 has no effect.
    ...renewedMs !== undefined ? [forcedEndMs ?? 0, renewedMs] : forcedEndMs === undefined ? [] : [forcedEndMs]
  ]))

/** Decodes a stored record. Throws `BadFrame` if the bytes are not a valid record. */
export const decodeDurableName = (bytes: Uint8Array): DurableName => {
  const [version, epoch, holder, claim, ended, forcedEndMs, renewedMs] = asArray(msgpack.decode(bytes))
  if (version !== VERSION) return fail(`a record of version ${VERSION}, not ${String(version)}`)
  return {
    epoch: asCount(epoch),
    holder: asText(holder),
    claim: claim === null ? undefined : decodeClaim(claim),
    ended: asArray(ended).map((end) => {
      const [registration, atMs] = asArray(end, 2)
      return { registration: asText(registration), atMs: asMillis(atMs) }
    }),
    ...forcedEndMs === undefined ? {} : { forcedEndMs: asMillis(forcedEndMs) },
    ...typeof renewedMs === "number" ? { renewedMs } : {}
  }
}
