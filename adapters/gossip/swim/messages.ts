/** The messages, outputs and settings of the SWIM state machine. */
import type { MemberRecord, Update } from "../../../src/protocol/rules/members.ts"

export type SwimMessage =
  | { readonly _tag: "Ping"; readonly seq: number; readonly updates: ReadonlyArray<Update> }
  /** Responds to a `Ping`. `digest` is the hash of the sender's member list. */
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
   * Carries the sender's full member list, including the receiver's eviction if there is one. `answer` is `true` if the
   * message is the response to another `State`.
   */
  | {
    readonly _tag: "State"
    readonly updates: ReadonlyArray<Update>
    readonly answer: boolean
    readonly digest: number
  }

/** The result of an indirect probe. */
export type ProbeOutcome = "answered" | "refused" | "silent"

export type SwimOutput =
  | { readonly _tag: "Send"; readonly to: string; readonly message: SwimMessage }
  | { readonly _tag: "Changed"; readonly member: MemberRecord; readonly before: MemberRecord | undefined }
  /**
   * A peer reports a member as alive that this node considers dead. The member must be redialled, so that it can refute
   * its death.
   */
  | { readonly _tag: "Seen"; readonly id: string }
  /** A peer knows of a node that has this node's id and a later boot. */
  | { readonly _tag: "OtherRun"; readonly run: Update }
  /** This node was declared dead, so other nodes may have taken over its processes (rule R14 in protocol.md). */
  | { readonly _tag: "DeclaredDead" }
  /** Another member was evicted, either early or after `forgetAfterMs` (rule R11 in protocol.md). */
  | { readonly _tag: "Evicted" }
  /**
   * This node was evicted. Its data about other nodes is outdated, and they don't know its processes (rule R11 in
   * protocol.md).
   */
  | { readonly _tag: "Forgotten" }

export interface SwimConfig {
  /** The time between two probes. */
  readonly probeIntervalMs: number
  /** A ping that has no ack after this time is retried through other members. */
  readonly probeTimeoutMs: number
  readonly indirectProbes: number
  /** The duration of a suspicion that no other member confirms. */
  readonly suspicionMaxMs: number
  /** The duration of a suspicion that enough members have confirmed. */
  readonly suspicionMinMs: number
  /** An update is retransmitted this many times, multiplied by log2 of the cluster size. */
  readonly retransmit: number
  /** Dead members are evicted after this time. */
  readonly forgetAfterMs: number
}
