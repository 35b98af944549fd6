/** The records of a cluster's members, and the rule that decides which of two updates about a member is newer. */
import { hash32 } from "./hash.ts"

/**
 * The status of a member. A member that stops responding becomes `"suspect"` and then `"dead"`. A member that shuts
 * down becomes `"leaving"` and then `"left"`.
 */
export type Status = "alive" | "leaving" | "suspect" | "dead" | "left"

export interface MemberRecord {
  readonly id: string
  readonly boot: number
  readonly incarnation: number
  /**
   * How often the member has rejoined after an eviction, 0 by default. Updates with a lower count are ignored (rule R11
   * in protocol.md).
   */
  readonly life?: number | undefined
  readonly status: Status
  /**
   * The address at which the member listens. It is empty if the member is reachable only through connections that it
   * has opened.
   */
  readonly address: string
  readonly synced: boolean
  readonly labels: Readonly<Record<string, string>>
  /**
   * Whether the member is cordoned, `false` by default. A cordoned member continues to run its processes, but gets no
   * new names and no handoffs.
   */
  readonly cordoned?: boolean | undefined
  /**
   * Whether the member was evicted, `false` by default. An evicted member has been dead for so long that updates about
   * it are ignored until it rejoins, which increases `life` (rule R11 in protocol.md).
   */
  readonly forgotten?: boolean | undefined
  /**
   * Whether the member has certainly stopped, because an operator has evicted it, or because a node has a proof of its
   * death. `false` by default.
   * Invariant: `confirmedStopped` implies that the status is `"dead"`.
   */
  readonly confirmedStopped?: boolean | undefined
  /** The hash of the id, for rendezvous hashing. Each node computes the hash locally, so it is never sent. */
  readonly hash: number
}

/** The data about a member that nodes send each other. */
export interface Update extends Omit<MemberRecord, "hash"> {
  /**
   * The time in ms since the member died or left, according to the sender, so that all nodes evict the member together.
   * The field is absent if the time is 0 or the member is not gone.
   */
  readonly goneMs?: number | undefined
}

/** The changes that a node may announce about itself. */
export interface Announcement {
  readonly synced?: boolean
  readonly status?: "alive" | "leaving" | "left"
  readonly cordoned?: boolean
  readonly labels?: MemberRecord["labels"]
}

/** Returns the fields of a member's record that are sent to other nodes. */
export const toMemberUpdate = ({ hash: _, ...update }: MemberRecord): Update => update

const STATUS_RANK: Record<Status, number> = { alive: 0, leaving: 1, suspect: 2, dead: 3, left: 4 }

export const isGone = (status: Status): boolean => status === "dead" || status === "left"

const isForgotten = ({ forgotten = false }: Update): boolean => forgotten

const rankOf = ({ confirmedStopped, status }: Update): number => 2 * STATUS_RANK[status] + (confirmedStopped ? 1 : 0)

export const lifeOf = ({ life = 0 }: Update): number => life

/**
 * Hashes the fields of a member on which two nodes must agree. The other fields change only together with these fields.
 * The hashes of all members are summed, so their order doesn't matter.
 */
export const digestOf = (member: MemberRecord): number => {
  const { boot, confirmedStopped, forgotten, hash, incarnation } = member
  const status = confirmedStopped === true ? "stopped" : member.status
  return hash32(`${boot}/${lifeOf(member)}/${forgotten === true ? "forgotten" : `${incarnation}/${status}`}`, hash)
}

/**
 * Whether `b` is a newer update about a member than `a`. An eviction can't be refuted, except by a rejoin, which
 * increases `life`.
 */
export const overrides = (b: Update, a: Update): boolean =>
  b.boot !== a.boot
    ? b.boot > a.boot
    : lifeOf(b) !== lifeOf(a)
    ? lifeOf(b) > lifeOf(a)
    : isForgotten(b) !== isForgotten(a)
    ? isForgotten(b)
    : b.incarnation !== a.incarnation
    ? b.incarnation > a.incarnation
    : rankOf(b) > rankOf(a)
