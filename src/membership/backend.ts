/**
 * The interface between the engine and a backend: membership, replication of entries, and ownership of names in an
 * external store, if there is one. Registration, moves, failover and placement belong to the engine, and work the same on
 * any backend.
 */
import type { Effect, Scope, Stream } from "effect"
import type { MemberChange } from "../Membership.ts"
import type { Claim, NameEntry } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { Arrivals } from "../protocol/rules/arrivals.ts"
import type { VersionVector } from "../protocol/rules/deltas.ts"
import type { Replica } from "../protocol/rules/replica.ts"
import type { Announcement, MemberRecord } from "../protocol/rules/members.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { ProcessRef, Unavailable } from "../SwormError.ts"

/** The interface that the engine needs of a backend: who is in the cluster, and what each node claims. */
export interface Backend {
  readonly members: Members
  readonly sections: Sections
  /** Set if an external store owns the names. */
  readonly authority?: Authority | undefined
  /** Set if nodes replicate to each other, and may have different views for a while. */
  readonly convergence?: Convergence | undefined
  /** Set if a message can arrive before the changes that it refers to. */
  readonly causality?: Causality | undefined
  /** Joins the cluster, until the scope closes. */
  readonly begin: Effect.Effect<void, never, Scope.Scope>
}

/** An immutable view of the members; every change creates a new one. */
export interface View {
  /** All members that take part, including suspected ones. */
  readonly present: ReadonlyArray<MemberRecord>
  /** Members that get names and act as registrars: present, synced, not leaving. */
  readonly active: ReadonlyArray<MemberRecord>
  /** Hash of `active`, to compare the views of two nodes. */
  readonly hash: number
}

/** The members of the cluster, as a backend reports them to the engine. */
export interface Members {
  readonly view: () => View
  /**
   * Earlier views within `joinGrace`, latest first: their registrars may know registrations that others do not know yet.
   */
  readonly previous: () => ReadonlyArray<View>
  readonly member: (id: string) => MemberRecord | undefined
  readonly everyone: () => ReadonlyArray<MemberRecord>
  readonly isGone: (section: SectionId) => boolean
  readonly self: () => MemberRecord
  /** Why this node stays outside its cluster, if it does: another run has its id, for example. */
  readonly outside?: (() => string | undefined) | undefined
  /** Publishes a change of this node's own member entry. */
  readonly announce: (change: Announcement) => void
  readonly changes: Stream.Stream<MemberChange>
}

/**
 * The replicated key-value sections. Each node writes only its own: its claims, tombstones and hosted sworms. Every node
 * has a copy of all.
 */
export interface Sections {
  readonly replica: Replica
  /** Minimum epoch: epochs at or below it are not used again (H5). */
  readonly floor: number
  /** Whether this node has caught up with the cluster, or formed it. */
  readonly synced: boolean
  /**
   * Writes into the own section; sent to the others at the end of this turn. `undefined` erases. Returns the new version.
   */
  readonly write: (key: string, value: unknown) => number
  /** Like `write`, by `Replica.writeCold`. Absent if the backend needs an object for each entry. */
  readonly writeCold?: ((sworm: string, name: string, entry: NameEntry) => number | undefined) | undefined
  /** Sends pending writes now. */
  readonly flush: () => void
  /** Waits until own writes up to `version` are stored outside this node. */
  readonly stored: (version: number, operation: string) => Effect.Effect<void, Unavailable>
  /** Waits until this node has a section up to `version`. `teller`: a node that has it, if not its writer. */
  readonly have: (
    section: SectionId,
    version: number,
    operation: string,
    teller?: string
  ) => Effect.Effect<void, Unavailable>
  /** Waits until a node has everything that this one has now. */
  readonly inform: (node: string, operation: string) => Effect.Effect<void, Unavailable>
  /** Checks the conditions of all waiting callers again. */
  readonly wake: () => void
  /** Drops the section of a dead node that nothing depends on. */
  readonly bury: (section: SectionId) => void
  /** Whether this node has the last writes of a dead one: only then its names are taken over. */
  readonly isSettled: (section: SectionId) => boolean
}

/** This node's knowledge of the others' copies: entries are dropped only when nobody can need them. */
export interface Convergence {
  /** Settings of the backend that should be equal on all nodes. */
  readonly settings: { readonly preset: string; readonly forgetAfterMs: number }
  /** Whether every member, dead ones included, has this version of a section. */
  readonly seenByAll: (section: SectionId, version: number) => boolean
  /**
   * Whether every member has reported since `sinceMs` to have these versions of all living sections, and nothing that
   * this node lacks.
   */
  readonly haveAll: (wanted: VersionVector, sinceMs: number, isLiving: (section: SectionId) => boolean) => boolean
  /** Whether the tombstones of a dead section have been copied to living ones. */
  readonly isDischarged: (section: SectionId) => boolean
  /** Whether a peer has found all claims of a dead section superseded, and this node knows all that the peer knew. */
  readonly isSuperseded: (section: SectionId) => boolean
  /** Whether every member has dropped a section. */
  readonly isBuriedByAll: (section: SectionId) => boolean
  /** Evicts a dead member, unless it can be reached. Absent for a visitor. */
  readonly forget?: ((id: string) => Effect.Effect<boolean>) | undefined
  /** Raises the minimum epoch. */
  readonly raiseFloor: (epoch: number) => void
  /** Whether a section belongs to an evicted run. */
  readonly isForgotten: (section: SectionId) => boolean
  /** Evicts the member that has been dead the longest, if that is at least this long (R11); returns its id. */
  readonly forgetLongestDead: (leastMs: number) => string | undefined
  /**
   * Drops the copies of all foreign sections and rejoins the cluster (R11); done when this node is synced. `isLast`: all other
   * members have just rejoined, too, so none of them has kept its data.
   */
  readonly rejoin: () => Effect.Effect<{ readonly isLast: boolean }>
}

/** Revisions that are attached to requests and responses, so that their receiver knows at least what the sender knew. */
export interface Causality {
  /** The revision that this node has applied. */
  readonly known: () => number
  /** Waits until this node has applied a revision, within a time limit. */
  readonly reached: (known: number) => Effect.Effect<void>
  /** Waits until this node's own announcement is applied here. */
  readonly announced: Effect.Effect<void>
}

/** The store has assigned the name to another node. */
export interface Refused {
  readonly _tag: "Refused"
  readonly ref: ProcessRef | undefined
}

/** Why this node has not got a name. */
export type Unowned = Refused | Unavailable

/** The process that holds a name; `waitsAt` is the name's epoch if no node runs it now; `undefined` if it is not registered. */
export type Holder = ProcessRef | { readonly waitsAt: number } | undefined

/** This node owns the name. */
export interface Acquired {
  /** At least the requested epoch. */
  readonly epoch: number
  /** Whether the name had no owner, and was not registered. */
  readonly wasFree?: boolean
  /** The encoded state of an interrupted move that neither node has survived. */
  readonly state: { readonly encoded: unknown; readonly answers?: Uint8Array | undefined } | undefined
}

/** The store does not accept the state of a move. */
export interface NotKept {
  readonly _tag: "NotKept"
  readonly reason: "StateTooLarge" | "Unreachable"
  readonly detail: string
}

/** An external store that owns the names: only the node that is named there runs a process. */
export interface Authority {
  /** Name of the store, for messages. */
  readonly store: string
  /** The option `sleepingNames`. */
  readonly letsSleep: boolean
  /** Whether this node has its lease, and may run processes. Checked before each message. */
  readonly holds: () => boolean
  /** When this node has last failed to get or to renew its lease, by the steady clock. */
  readonly failedMs?: number
  /** The last transaction that has failed, by the steady clock. A lock on a table can cause that while leases are renewed. */
  readonly lastFailure?: { readonly text: string; readonly atMs: number } | undefined
  /** Acquires a name for this node, before its process starts. */
  readonly acquire: (sworm: string, name: string, epoch: number) => Effect.Effect<Acquired, Unowned>
  /**
   * Runs `use` while this node owns the name and knows all that happened to it before, so that nothing stored of the name can
   * change. `acquire` answers at once meanwhile. Afterwards the name is released, unless it has a claim here.
   */
  readonly owning: <A, E>(
    sworm: string,
    name: string,
    epoch: number,
    use: Effect.Effect<A, E>
  ) => Effect.Effect<A, E | Unowned>
  /**
   * Returns a test for use within a later `owning`: whether it is certain that the name has had no owner between this call and
   * that acquisition. What was read of the name meanwhile is then still current.
   */
  readonly watchVacancy?: (sworm: string, name: string) => () => boolean
  /** Releases an acquired name whose process did not start. */
  readonly release: (sworm: string, name: string) => void
  /** Whether this node owns the name. If not, the process serves, or is closed, once that is decided. */
  readonly admits: (process: LocalProcess, epoch: number) => boolean
  /** Whether another registered process has this name or alias than the one named `of` (`""`: any), as far as this node knows. */
  readonly isOthers: (sworm: string, alias: string, of: string) => boolean
  /** Whether a process waits for its name. */
  readonly awaits: (process: LocalProcess) => boolean
  /** Waits for the store's decision about own writes up to `version`; `false` if they were rejected and reverted. */
  readonly accepted: (version: number) => Effect.Effect<boolean>
  /** Stores the state of a process during a move, with its answers to messages with a key. */
  readonly keep: (
    sworm: string,
    name: string,
    epoch: number,
    state: unknown,
    answers?: Uint8Array
  ) => Effect.Effect<void, NotKept>
  /** Removes that state once the process serves at its target. */
  readonly forget: (sworm: string, name: string) => void
  /** Reads from the store who has a name. */
  readonly registered: (sworm: string, name: string) => Effect.Effect<Holder, Unavailable>
  /** Runs an operation, and fails it once this node has been cut off from the store for longer than its lease. */
  readonly unlessAway: <A, E>(operation: string, effect: Effect.Effect<A, E>) => Effect.Effect<A, E | Unavailable>
  /** Reads from the store who has a name; waits while the name is registered and nobody has it. */
  readonly lookup: (sworm: string, name: string) => Effect.Effect<ProcessRef | undefined, Unavailable>
}

/** Callbacks of a backend into the engine. */
export interface EngineEvents {
  /** A member joined, left, or changed its entry. */
  readonly onChange: (member: MemberRecord, before: MemberRecord | undefined) => void
  /** An entry of a section has changed. */
  readonly onEntry: (section: SectionId, key: string, value: unknown) => void
  /**
   * Prepares for many names of another node: those that nothing here depends on are stored without `onEntry`. `expected`:
   * the number of keys that this node is about to receive, while it joins.
   */
  readonly arrivals: (section: SectionId, sworm: string, expected?: number) => Arrivals | undefined
  /** This node has caught up with the cluster. */
  readonly onCaughtUp: () => void
  /** Decisions may differ now: sections are settled, or the store has granted a lease. */
  readonly lookAgain: () => void
  /** To be called every `syncInterval`, for periodic cleanup. */
  readonly tend: () => void
  /** Whether `tend` has something to do soon, even if nothing happens. */
  readonly isTending: () => boolean
  /** This node was wrongly declared dead: it takes nothing over until it has caught up (R14). */
  readonly thoughtDead: () => void
  /** This node was evicted while it was away (R11). */
  readonly onForgotten: () => void
  /** This node comes back, since the run that had replaced it is gone (R15). */
  readonly onReplaced: () => void
  /** A dead member was evicted early, because it had too many tombstones. */
  readonly onForgets: (id: string, deadMs: number) => void
  /** The store has assigned the name of a running process to another node. */
  readonly nameLost: (sworm: string, name: string) => void
  /** This node declines a name that was released to it as `left`: others may continue from this epoch. */
  readonly declines: (sworm: string, name: string, left: Claim, epoch: number) => void
  /** The store has granted this node a lease, or ended it. */
  readonly lease: (isHeld: boolean) => void
  /** Whether an operation on the name is under way on this node. */
  readonly isBusy: (sworm: string, name: string) => boolean
  /** Whether a sworm would lose its quorum without this node. */
  readonly isNeeded: () => boolean
  /** Runs an effect in the background, while the node lives. */
  readonly fork: (effect: Effect.Effect<unknown>) => void
  /** Absent if the transport doesn't tell versions. */
  readonly releases?: ReleaseChecks | undefined
  /** Asks a node of a strict backend whether it lists this one as a member, as of a revision. `false` if it doesn't answer. */
  readonly isListedBy?: ((node: string, revision: number) => Effect.Effect<boolean>) | undefined
}

/** Whether a node's release mixes with this one; `"silent"` if the node has not answered. */
export type ReleaseVerdict = "compatible" | "older" | "silent"

/** Finds the nodes of older releases, whose cluster a backend must not join. */
export interface ReleaseChecks {
  /** Whether its handshake shows that a node runs this release or a later one. */
  readonly isCurrent: (node: string) => boolean
  /** Returns the latest verdict on a member; `undefined` before the first one. */
  readonly verdictOn: (member: MemberRecord) => ReleaseVerdict | undefined
  /** Asks a node, which need not be known as a member. */
  readonly probe: (node: MemberRecord) => Effect.Effect<ReleaseVerdict>
}
