/**
 * The registry entry that one node writes for a name, as a state machine. `transition(entry, event)` returns the entry
 * after an event, and `processActionAfterTransition` says whether the process serves then. This module is pure: the event carries all
 * epochs and timestamps, and `node/ownClaims.ts` writes the entry and performs what follows.
 *
 * ```text
 *              Start                              Release
 *   (nothing) -------> live, adopted ----------------------------> released
 *       |              ^    |    ^                                    |
 *       | Prepare      |    |    | RaiseEpoch, Restart, Merge, Change | Erase, once every node knows the next holder
 *       v              |    +----+                                    v
 *    prepared ---------+                                          (nothing)
 *               Serve                 End, from any state: a tombstone, and no claim
 * ```
 *
 * In the normal case a process is started at its registrar's request, changes its claim, and is deleted. When the
 * process moves, the target prepares an instance, the source releases its claim, and the target serves (two-phase
 * handoff). After a failover the new home starts the name above every epoch known of it. After a network partition two
 * live claims meet: the first in order merges the other, which is released. `decide` says which event is due when a
 * node learns what others have written.
 *
 * | event        | requires                             | the claim afterwards                            | rules       |
 * | ------------ | ------------------------------------ | ----------------------------------------------- | ----------- |
 * | `Start`      | no serving claim above the new epoch | live, or adopted                                | R1, R4, R11 |
 * | `Prepare`    | the same                             | as offered, prepared, at the offered epoch      | R6          |
 * | `Serve`      | prepared                             | live                                            | R6          |
 * | `RaiseEpoch` | not released; epoch not lower        | live at the given epoch; may gain registrations | R3 to R7    |
 * | `Restart`    | live                                 | live at the next epoch, not down                | links       |
 * | `Merge`      | not released; epoch higher           | live at the next epoch, merged with the other   | R7          |
 * | `Release`    | not released                         | released to its successor                       | R6, R7, R8  |
 * | `Decline`    | as `Start`; no process here          | another node's, released at the next epoch      | R8, R9, R11 |
 * | `Change`     | not released                         | one field changed; epoch and registrations stay | R12         |
 * | `Erase`      | a claim                              | none                                            | R8          |
 * | `End`        |                                      | none; the tombstone gains these registrations   | R2, R3, R4  |
 * | `Inherit`    |                                      | unchanged; a dead node's tombstone is adopted   | R9          |
 * | `Drop`       | a tombstone                          | unchanged; the tombstone is dropped or reduced  | R10         |
 *
 * The rules are those of protocol.md: registration (R1), deletion (R2), claims that a tombstone covers (R3), failover
 * (R4), raising an epoch (R5), moves (R6), conflicts (R7), released claims (R8), dropping the sections of dead nodes
 * (R9), dropping tombstones (R10), eviction (R11) and replication (R12).
 */
import { applyChange, type Change, withExtras } from "./claimExtras.ts"
import {
  type Claim,
  type EndReason,
  type Link,
  type NameEntry,
  type Replicas,
  type Timer,
  type Tombstone,
  union
} from "./claims.ts"
import type { RegistrationId, SectionId } from "./ids.ts"
import type { Suspicion } from "./quarantine.ts"
import { isSpentMarker } from "./spentKeys.ts"

/** The parts of a claim that are merged from another instance of its process. */
export type MergedClaim =
  & Pick<Claim, "registrations" | "groups" | "extras" | "merged">
  & Partial<Pick<Claim, "metadata">>

export type Transition =
  /** A process was started here, or a running process was adopted. */
  | { readonly _tag: "Start"; readonly claim: Claim }
  /** The target of a handoff has an instance, which does not serve yet. */
  | { readonly _tag: "Prepare"; readonly offered: Claim; readonly epoch: number; readonly continuity: number }
  /** The source of a handoff has released the name to this node. */
  | { readonly _tag: "Serve" }
  /** This instance takes an epoch above all epochs that other nodes have, or have been promised. */
  | {
    readonly _tag: "RaiseEpoch"
    readonly epoch: number
    readonly registrations?: ReadonlyArray<RegistrationId>
    readonly continuity?: number
    /**
     * This flag means that the process has not stopped. Its epoch rises only because a replica has promised another
     * node to reject snapshots of the current epoch.
     */
    readonly isRunning?: true
  }
  /** The process starts again, because it or a linked process has crashed. */
  | { readonly _tag: "Restart"; readonly epoch: number; readonly continuity: number; readonly link: Link | undefined }
  /** This instance has merged the state of another instance. If `other` is absent, that state came from a snapshot. */
  | { readonly _tag: "Merge"; readonly epoch: number; readonly continuity: number; readonly other?: MergedClaim }
  /** This node hands the process over to its successor. Without a successor, the name's home starts the process. */
  | { readonly _tag: "Release"; readonly successor: SectionId | undefined }
  /**
   * This node rejects a process that it won't run. The node writes a released claim above all known epochs, so that the
   * successor or the name's home starts the process.
   */
  | {
    readonly _tag: "Decline"
    readonly from: Claim
    readonly epoch: number
    readonly registrations: ReadonlyArray<RegistrationId>
    readonly successor: SectionId | undefined
  }
  | { readonly _tag: "Change"; readonly change: ClaimChange }
  | { readonly _tag: "Erase" }
  /** Registrations have ended permanently. */
  | {
    readonly _tag: "End"
    readonly registrations: ReadonlyArray<string>
    readonly epoch: number
    readonly reason: EndReason
    /** Whether the stores have already recorded this deletion, as they always have for a life. */
    readonly isStored?: boolean | undefined
  }
  | { readonly _tag: "Inherit"; readonly tombstone: Tombstone }
  /** This node's tombstone for the name is not needed any more, except for the registrations in `but`. */
  | { readonly _tag: "Drop"; readonly but: ReadonlyArray<string> }

/**
 * A change of a claim: either a `Change` that any node may request, or a change that only the process's own node makes.
 */
export type ClaimChange =
  | Change
  /** The process has crashed and waits for its restart. */
  | { readonly _tag: "Crashed" }
  /** The process has set, cancelled or consumed timers. */
  | { readonly _tag: "Timers"; readonly timers: ReadonlyArray<Timer> }
  /** Snapshots of the state are replicated to other nodes. */
  | { readonly _tag: "Replicated"; readonly replicas: Replicas }
  /**
   * Sets or clears the flag `hasSends`. The flag is set before the process stores sends, or records of the senders
   * whose sends it has handled. The flag is cleared once the store has no such data left.
   */
  | { readonly _tag: "Sends"; readonly hasSends: boolean }
  /** A process that is suspected of killing nodes begins or finishes an attempt of the suspected work. */
  | { readonly _tag: "Suspicion"; readonly suspicion: Suspicion }
  /** An adopted name was registered again, and gets back its groups and its `extras`, such as aliases. */
  | { readonly _tag: "Restore"; readonly groups: Claim["groups"]; readonly extras: Claim["extras"] }

/**
 * The most registrations that a tombstone lists, and the most spent keys. The list is limited because it is replicated with each new
 * registration of the name.
 */
const MAX_ENDS = 1000

const addEndedRegistrations = (
  before: Tombstone | undefined,
  registrations: ReadonlyArray<string>
): ReadonlyArray<string> => {
  if (before === undefined) return registrations
  const all = union(before.registrations, registrations)
  return all.length <= MAX_ENDS
    ? all
    : [...all.filter(isSpentMarker).slice(-MAX_ENDS), ...all.filter((id) => !isSpentMarker(id)).slice(-MAX_ENDS)]
}

const servingModeOf = ({ mode }: Claim): Claim["mode"] => mode === "adopted" ? "adopted" : "live"

const mayReplaceClaim = (claim: Claim | undefined, epoch: number): boolean =>
  claim === undefined || claim.mode === "released" || epoch > claim.epoch

const applyClaimChange = (claim: Claim, change: ClaimChange): Claim => {
  switch (change._tag) {
    case "Crashed":
      return withExtras(claim, { isDown: true })
    case "Timers":
      return withExtras(claim, { timers: change.timers })
    case "Replicated":
      return withExtras(claim, { replicas: change.replicas })
    case "Sends": {
      const hasSends = change.hasSends || undefined
      return hasSends === claim.extras?.hasSends ? claim : withExtras(claim, { hasSends })
    }
    case "Suspicion":
      return withExtras(claim, { suspicion: change.suspicion })
    case "Restore":
      return { ...claim, groups: change.groups, extras: change.extras }
    default:
      return applyChange(claim, change)
  }
}

/** Returns the node's claim after an event, or `undefined` if the event is not allowed in the claim's current state. */
const claimAfter = (claim: Claim | undefined, event: Transition): Claim | undefined => {
  switch (event._tag) {
    case "Start":
      return mayReplaceClaim(claim, event.claim.epoch) ? event.claim : undefined
    case "Prepare": {
      const { continuity, epoch, offered } = event
      return mayReplaceClaim(claim, epoch) ? { ...offered, epoch, mode: "prepared", continuity } : undefined
    }
    case "Decline": {
      const { epoch, from, registrations, successor } = event
      return mayReplaceClaim(claim, epoch) ? { ...from, epoch, registrations, mode: "released", successor } : undefined
    }
  }
  if (claim === undefined || claim.mode === "released") return undefined
  switch (event._tag) {
    case "Serve":
      return claim.mode === "prepared" ? { ...claim, mode: "live" } : undefined
    case "RaiseEpoch": {
      const { continuity = claim.continuity, epoch, registrations = claim.registrations } = event
      return epoch < claim.epoch
        ? undefined
        : { ...claim, mode: servingModeOf(claim), epoch, registrations, continuity }
    }
    case "Restart": {
      const { continuity, epoch, link } = event
      if (claim.mode !== "live" || epoch <= claim.epoch) return undefined
      return withExtras({ ...claim, epoch, continuity }, { isDown: false, link })
    }
    case "Merge": {
      const { continuity, epoch, other } = event
      return epoch <= claim.epoch ? undefined : { ...claim, mode: servingModeOf(claim), epoch, continuity, ...other }
    }
    case "Release":
      return { ...claim, mode: "released", successor: event.successor }
    case "Change":
      return applyClaimChange(claim, event.change)
    default:
      return undefined
  }
}

/**
 * Returns what the process does once an event is written to the registry. The process begins to serve at the claim's
 * epoch (`"serve"`), or takes that epoch while it keeps running (`"rise"`).
 */
export const processActionAfterTransition = (event: Transition): "serve" | "rise" | undefined => {
  switch (event._tag) {
    case "Start":
    case "Serve":
    case "Merge":
      return "serve"
    case "RaiseEpoch":
      return event.isRunning === true ? "rise" : "serve"
    default:
      return undefined
  }
}

const EMPTY_ENTRY: NameEntry = { claim: undefined, tombstone: undefined }

/**
 * Returns this node's registry entry for a name after an event. The result is the same object if nothing changes, and
 * `undefined` if the event is not allowed in the entry's current state.
 */
export const transition = (entry: NameEntry = EMPTY_ENTRY, event: Transition): NameEntry | undefined => {
  const { claim, tombstone } = entry
  switch (event._tag) {
    case "Erase":
      return claim === undefined ? undefined : { claim: undefined, tombstone }
    case "End": {
      const { reason } = event
      const epoch = Math.max(event.epoch, tombstone?.epoch ?? 0)
      return {
        claim: undefined,
        tombstone: { registrations: addEndedRegistrations(tombstone, event.registrations), epoch, reason }
      }
    }
    case "Inherit": {
      const epoch = Math.max(event.tombstone.epoch, tombstone?.epoch ?? 0)
      const isLater = event.tombstone.registrations.length > 0 && event.tombstone.epoch > (tombstone?.epoch ?? 0)
      const { reason } = isLater ? event.tombstone : tombstone ?? event.tombstone
      return {
        claim,
        tombstone: { registrations: addEndedRegistrations(tombstone, event.tombstone.registrations), epoch, reason }
      }
    }
    case "Drop": {
      if (tombstone === undefined) return undefined
      return { claim, tombstone: event.but.length === 0 ? undefined : { ...tombstone, registrations: event.but } }
    }
    default: {
      const after = claimAfter(claim, event)
      return after === undefined ? undefined : after === claim ? entry : { claim: after, tombstone }
    }
  }
}
