/** The messages, outputs and settings of the SWIM state machine. */
import type { MemberRecord, Update } from "../../../src/protocol/rules/members.ts"

export type SwimMessage =
  | { readonly _tag: "Ping"; readonly seq: number; readonly updates: ReadonlyArray<Update> }
  /** `digest`: digest of the sender's member list. */
  | {
    readonly _tag: "Ack"
    readonly seq: number
    readonly updates: ReadonlyArray<Update>
    readonly digest: number
  }
  | { readonly _tag: "PingReq"; readonly seq: number; readonly target: string }
  | { readonly _tag: "Nack"; readonly seq: number; readonly outcome: ProbeOutcome }
  | { readonly _tag: "Gossip"; readonly updates: ReadonlyArray<Update> }
  /**
   * The sender's full member list; it includes the eviction of the receiver, if any. `answer`: sent in response to
   * another State.
   */
  | {
    readonly _tag: "State"
    readonly updates: ReadonlyArray<Update>
    readonly answer: boolean
    readonly digest: number
  }

/** Result of an indirect probe. */
export type ProbeOutcome = "answered" | "refused" | "silent"

export type SwimOutput =
  | { readonly _tag: "Send"; readonly to: string; readonly message: SwimMessage }
  | { readonly _tag: "Changed"; readonly member: MemberRecord; readonly before: MemberRecord | undefined }
  /** A member that is dead here was seen alive by a peer: redial it, so that it learns of its death and refutes it. */
  | { readonly _tag: "Seen"; readonly id: string }
  /** A peer knows a later run of this node's id. */
  | { readonly _tag: "OtherRun"; readonly run: Update }
  /** This node was declared dead: others may have taken over its processes (R14). */
  | { readonly _tag: "DeclaredDead" }
  /** Eviction of another member, early or after `forgetAfterMs` (R11). */
  | { readonly _tag: "Evicted" }
  /** This node was evicted: its data about others is outdated, and its processes are unknown to them (R11). */
  | { readonly _tag: "Forgotten" }

export interface SwimConfig {
  /** Time between two probes. */
  readonly probeIntervalMs: number
  /** A ping without an ack after this time is repeated through other members. */
  readonly probeTimeoutMs: number
  readonly indirectProbes: number
  /** Duration of a suspicion that no other member confirms. */
  readonly suspicionMaxMs: number
  /** Duration of a suspicion that enough members confirm. */
  readonly suspicionMinMs: number
  /** Number of times that an update is passed on, multiplied by log2 of the cluster size. */
  readonly retransmit: number
  /** Dead members are evicted after this time. */
  readonly forgetAfterMs: number
}
