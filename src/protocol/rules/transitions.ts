/**
 * The life of a name on one node, as a state machine: `transition(entry, event)` says what the node writes about the
 * name in its section when something happens to it, and `outputOf` whether its process serves then. This module is
 * pure: the event carries all epochs and stamps, and `node/names.ts` writes and performs what follows.
 *
 * ```text
 *              Start                              Release
 *   (nothing) -------> live, adopted ----------------------------> released
 *       |              ^    |    ^                                    |
 *       | Prepare      |    |    | Rise, Restart, Merge, Change       | Erase, once every node knows the next holder
 *       v              |    +----+                                    v
 *    prepared ---------+                                          (nothing)
 *               Serve                 End, from any state: a tombstone, and no claim
 * ```
 *
 * In the normal case a name is started by its registrar's request, changes, and ends. When it moves, the target
 * prepares an instance, the source releases its claim, and the target serves (two-phase handoff). After a failover the
 * new home starts the name above every epoch known of it. After a network partition two live claims meet: the first in
 * order merges the other, which is released. `decide` says which event is due when a node learns what others have
 * written.
 *
 * | event     | requires                             | the claim afterwards                            | rules       |
 * | --------- | ------------------------------------ | ----------------------------------------------- | ----------- |
 * | `Start`   | no serving claim above the new epoch | live, or adopted                                | R1, R4, R11 |
 * | `Prepare` | the same                             | as offered, prepared, at the offered epoch      | R6          |
 * | `Serve`   | prepared                             | live                                            | R6          |
 * | `Rise`    | not released; epoch not lower        | live at the given epoch; may gain registrations | R3 to R7    |
 * | `Restart` | live                                 | live at the next epoch, not down                | links       |
 * | `Merge`   | not released; epoch higher           | live at the next epoch, merged with the other   | R7          |
 * | `Release` | not released                         | released to its successor                       | R6, R7, R8  |
 * | `Decline` | as `Start`; no process here          | another node's, released at the next epoch      | R8, R9, R11 |
 * | `Change`  | not released                         | one field changed; epoch and registrations stay | R12         |
 * | `Erase`   | a claim                              | none                                            | R8          |
 * | `End`     |                                      | none; the tombstone gains these registrations   | R2, R3, R4  |
 * | `Inherit` |                                      | unchanged; a dead node's tombstone is adopted   | R9          |
 * | `Drop`    | a tombstone                          | unchanged; the tombstone is dropped or reduced  | R10         |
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
import type { Suspicion } from "./suspicion.ts"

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
    readonly _tag: "Rise"
    readonly epoch: number
    readonly registrations?: ReadonlyArray<RegistrationId>
    readonly continuity?: number
    /** The process has not stopped. Its epoch rises only because a replica has promised the name to another node. */
    readonly isRunning?: true
  }
  /** The process starts again, because it or a linked process has crashed. */
  | { readonly _tag: "Restart"; readonly epoch: number; readonly continuity: number; readonly link: Link | undefined }
  /** This instance has merged the state of another instance. If `other` is absent, that state came from a snapshot. */
  | { readonly _tag: "Merge"; readonly epoch: number; readonly continuity: number; readonly other?: MergedClaim }
  /** This node hands the process over to its successor. Without a successor, the name's home starts the process. */
  | { readonly _tag: "Release"; readonly successor: SectionId | undefined }
  /**
   * This node rejects a name with a claim above all known epochs, so that the successor or the name's home starts the
   * process.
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
    /** Whether the stores have already recorded this end, as they always have for the end of a life. */
    readonly isStored?: boolean | undefined
  }
  | { readonly _tag: "Inherit"; readonly tombstone: Tombstone }
  /** The tombstone is not needed any more, except for these registrations. */
  | { readonly _tag: "Drop"; readonly but: ReadonlyArray<string> }

/** Changes that any node may request, and those that only the holder makes. */
export type ClaimChange =
  | Change
  /** The process has crashed and waits for its restart. */
  | { readonly _tag: "Crashed" }
  /** The process has set, cancelled or consumed timers. */
  | { readonly _tag: "Timers"; readonly timers: ReadonlyArray<Timer> }
  /** Snapshots of the state are replicated to other nodes. */
  | { readonly _tag: "Replicated"; readonly replicas: Replicas }
  /** The process is about to store sends or records of senders, or has stored that no such data is left. */
  | { readonly _tag: "Sends"; readonly hasSends: boolean }
  /** A marked attempt of the process begins or ends. */
  | { readonly _tag: "Suspicion"; readonly suspicion: Suspicion }
  /** An adopted name was registered again, and gets back its groups and extras. */
  | { readonly _tag: "Restore"; readonly groups: Claim["groups"]; readonly extras: Claim["extras"] }

/** Limit of registrations in a tombstone, since all of them are replicated with each new registration. */
const MAX_ENDS = 1000

const addEnds = (
  before: Tombstone | undefined,
  registrations: ReadonlyArray<string>
): ReadonlyArray<string> =>
  before === undefined ? registrations : union(before.registrations, registrations).slice(-MAX_ENDS)

const servingModeOf = ({ mode }: Claim): Claim["mode"] => mode === "adopted" ? "adopted" : "live"

const mayReplace = (claim: Claim | undefined, epoch: number): boolean =>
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

/** The claim after an event; `undefined` where the event's requirement is not met. */
const claimAfter = (claim: Claim | undefined, event: Transition): Claim | undefined => {
  switch (event._tag) {
    case "Start":
      return mayReplace(claim, event.claim.epoch) ? event.claim : undefined
    case "Prepare": {
      const { continuity, epoch, offered } = event
      return mayReplace(claim, epoch) ? { ...offered, epoch, mode: "prepared", continuity } : undefined
    }
    case "Decline": {
      const { epoch, from, registrations, successor } = event
      return mayReplace(claim, epoch) ? { ...from, epoch, registrations, mode: "released", successor } : undefined
    }
  }
  if (claim === undefined || claim.mode === "released") return undefined
  switch (event._tag) {
    case "Serve":
      return claim.mode === "prepared" ? { ...claim, mode: "live" } : undefined
    case "Rise": {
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
 * Returns what the process does once an event is written: it begins to serve at the claim's epoch (`"serve"`), or takes
 * that epoch while it keeps running (`"rise"`).
 */
export const outputOf = (event: Transition): "serve" | "rise" | undefined => {
  switch (event._tag) {
    case "Start":
    case "Serve":
    case "Merge":
      return "serve"
    case "Rise":
      return event.isRunning === true ? "rise" : "serve"
    default:
      return undefined
  }
}

const NOTHING: NameEntry = { claim: undefined, tombstone: undefined }

/**
 * Returns the entry of a name after an event: the same object if nothing changes, `undefined` if the event's
 * requirement is not met.
 */
export const transition = (entry: NameEntry = NOTHING, event: Transition): NameEntry | undefined => {
  const { claim, tombstone } = entry
  switch (event._tag) {
    case "Erase":
      return claim === undefined ? undefined : { claim: undefined, tombstone }
    case "End": {
      const { reason } = event
      const epoch = Math.max(event.epoch, tombstone?.epoch ?? 0)
      return { claim: undefined, tombstone: { registrations: addEnds(tombstone, event.registrations), epoch, reason } }
    }
    case "Inherit": {
      const epoch = Math.max(event.tombstone.epoch, tombstone?.epoch ?? 0)
      const isLater = event.tombstone.registrations.length > 0 && event.tombstone.epoch > (tombstone?.epoch ?? 0)
      const { reason } = isLater ? event.tombstone : tombstone ?? event.tombstone
      return {
        claim,
        tombstone: { registrations: addEnds(tombstone, event.tombstone.registrations), epoch, reason }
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
