/**
 * The two kinds of process, as the registry, the supervisor and the handoff see them. A sworm's declaration decides its
 * kind, and `src/replicas` and `src/durable` implement the two.
 *
 * | | in memory | durable |
 * | --- | --- | --- |
 * | the truth | the instance, and its replicas | the row in the store |
 * | begins and ends by | a claim and a tombstone | a transaction |
 * | a commit goes to | the replicas | the store |
 * | a failover asks | the other nodes | the store |
 * | two instances meet | their states are merged | the row wins |
 *
 * A cluster may get a database while it runs, so the hosts of a sworm can differ for the time of that deploy. A process
 * then moves only towards the durable hosts (`node/placement/durableHosts.ts`).
 */
import type { Effect } from "effect"
import type { Acquired } from "../membership/backend.ts"
import type { MergeReply, SupersededImage } from "../messaging/requests/messages/images.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { Attachments } from "../process/image/image.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { SpentKeyLookup } from "../process/messages/callIdentity.ts"
import type { CommitOutcome, Committer } from "../process/state/storage.ts"
import type { Claim, Spec } from "../protocol/rules/claims.ts"
import type { ClaimId, SectionId } from "../protocol/rules/ids.ts"
import type { TimerList } from "../protocol/rules/timers.ts"
import type { ProcessRef } from "../SwormError.ts"
import type { Exits } from "./exits.ts"
import type { FinalStateKeeper } from "./finalStateKeeper.ts"
import type { RestoredState, UndecodableSnapshot } from "./restoredState.ts"
import type { SleepingNames } from "./sleepingNames.ts"
import type { StartAttempt, StartCommand, StartSteps } from "./startCommand.ts"

/** What a kind does in the life of its processes, in the order of that life. */
export interface Kind {
  /** Starts a newly registered process on this node. */
  begin(command: StartCommand, steps: StartSteps): StartAttempt
  readonly commit: Committer<LocalProcess>
  readonly restore: Restorer
  readonly conflicts: Conflicts
  readonly exit: FinalStateKeeper
  /** This is `undefined` if a tombstone alone ends a process. */
  readonly end: StoredEnd | undefined
}

/** The kinds of a node. */
export interface Kinds {
  /** Returns the kind of a sworm that this node hosts. Without a sworm, the result is the kind in memory. */
  of(hosted: Hosted | undefined): Kind
  /** Like `of`, for the id of a sworm. */
  ofSworm(sworm: string): Kind
  readonly all: ReadonlyArray<Kind>
  readonly exits: Exits
  readonly sleeping: SleepingNames
}

// ---- failovers

/** A failover that is about to start a process on this node, under this epoch or a higher one. */
export interface RestoreRequest {
  readonly slot: NameSlot
  readonly spec: Spec
  readonly epoch: number
  /** The states that a `reset` discards. */
  readonly discards?: "undecodable" | "all" | undefined
  /** The state that the source of an unfinished move has left in a strict backend. */
  readonly moved?: Acquired["state"]
  /** The instance that an unfinished move has prepared on this node. */
  readonly prepared?: LocalProcess | undefined
}

/** The state with which a process continues, and what its next instance and its next claim take from the search. */
export interface FoundState {
  readonly _tag: "Found"
  /** This is `undefined` if no state exists, or if the prepared instance has the newest. */
  readonly state: RestoredState | UndecodableSnapshot | undefined
  /** Whether a newer state may exist that the search couldn't reach. `report` then says so. */
  readonly isUncertain?: boolean
  /** Returns the claim that the next instance continues, given the last claim in the registry. */
  claimFrom?(claim: Claim): Claim
  /** Returns the timers with which the next instance starts, given the last claim in the registry. */
  timersOf?(claim: Claim): TimerList
  /** Prepares the new instance for its first commit, and returns its finished claim. `from` is the last claim. */
  install?(process: LocalProcess, claim: Claim, from: Claim): Claim
  report?(ref: ProcessRef): void
}

/** The result of a search for a state. `Deleted` means that the registry has missed the deletion of the process. */
export type Recovery =
  | FoundState
  | { readonly _tag: "Deleted" }
  | {
    readonly _tag: "Wait"
    readonly why: string
    readonly isOutage: boolean
    /** The dead nodes that may have the state, if the process waits for them. */
    readonly cutOffNodes?: ReadonlyArray<SectionId>
  }

export const NOTHING_FOUND: FoundState = { _tag: "Found", state: undefined }

/** Finds the states of processes that have no instance. */
export interface Restorer {
  /**
   * Whether a store has the state of this claim's process, and rejects the commits of a second instance. A failover
   * then waits for no silent node, but takes its turn at the store.
   */
  usesStore(claim: Claim): boolean
  /**
   * Acquires the name in the kind's store, once a strict backend has given it to this node for a failover. Returns the lowest
   * epoch that the store accepts, or `"replaced"` if the name's claims were outdated, so that the failover is decided again.
   */
  acquire(slot: NameSlot): Effect.Effect<number | "replaced", string>
  /** Returns the newest state, or `undefined` if there is nothing to search. */
  find(request: RestoreRequest): Effect.Effect<Recovery> | undefined
}

// ---- conflicts

/** The instance that has lost a conflict, as its node has sent it to the survivor. */
export interface Loser extends Omit<SupersededImage, "attachments"> {
  readonly attachments: Attachments
  /** Whether the survivor has won only because the loser's node couldn't decode its state. */
  readonly wasOutranked: boolean
}

/** The result of a merge, after which the survivor is frozen. */
export interface Merge {
  /** Whose state the survivor has now. */
  readonly source: "mine" | "theirs" | "both"
  /** Corrects the claim that has the groups and the extras of both instances. */
  amend?(combined: Claim): Claim
}

/** Decides what becomes of the states if two instances of a process meet. */
export interface Conflicts {
  /** Whether the loser sends its state to the survivor. */
  readonly sendsState: boolean
  /** Whether the loser must win instead, because the instance on this other node couldn't take its place. */
  mustSurvive(process: LocalProcess, survivor: SectionId): boolean
  /** Freezes the survivor, and brings it up to date. A reply means that the loser has to try again. */
  merge(process: LocalProcess, claim: Claim, loser: Loser): Effect.Effect<Merge | MergeReply>
  /** Whether the last snapshot of a loser was merged, because that instance has sent no state. */
  hasRecalled(process: LocalProcess, loser: ClaimId): boolean
  /**
   * Returns the work that brings this node's instance up to date, if the name's claims show a former instance whose
   * changes it may lack. The work needs the name's lock.
   */
  catchUp(slot: NameSlot): (() => Effect.Effect<unknown>) | undefined
}

// ---- deletions

/**
 * The result of a deletion in the store. `"over"` means that the process had been deleted before. `"bound"` means that
 * it was not deleted, since the store may still have its pending sends, or its records of received sends.
 */
export type EndOfLife = "ended" | "over" | "bound"

/** Deletes processes in the store. Their tombstones follow, and only notify the other nodes. */
export interface StoredEnd {
  /** Deletes the registration of `claim`. With `isForced`, the process is deleted even if it may have pending sends. */
  delete(sworm: string, name: string, claim: Claim, isForced: boolean): Effect.Effect<EndOfLife, unknown>
  /** Deletes a process whose lease has expired, unless `isDue` fails or another instance has stored a renewal. */
  expire(process: LocalProcess, leaseMs: number, isDue: () => boolean): Effect.Effect<CommitOutcome> | undefined
  /**
   * Stores a renewal for a process that has no instance on this side of a network partition, so that the other side's
   * instance doesn't let the lease expire. Returns whether the renewal is stored.
   */
  postponeExpiry(sworm: string, name: string, claim: Claim): Effect.Effect<boolean>
  /** Checks that the store has neither a deletion nor a `stop` of this claim's process. */
  isLiving(sworm: string, name: string, claim: Claim): Effect.Effect<boolean, unknown>
  /** Tells the senders to a process that a `reset` may make it forget their sends. Returns whether that is stored. */
  prepareReset(sworm: string, name: string): Effect.Effect<boolean>
  /** Returns the lookup of a name's spent keys, or `undefined` if it has none. An instance that knows its row needs no read. */
  spentKeysOf(sworm: string, name: string): Effect.Effect<SpentKeyLookup | undefined, string>
  /** Erases the spent keys of a name that has no process, and returns whether none are left. */
  eraseSpentKeys(sworm: string, name: string): Effect.Effect<boolean>
}
