/** Members of a cluster, and which of two updates about one is newer. */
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
  /** How often it has rejoined after it was evicted. Updates about earlier lives are void (R11). Absent: never. */
  readonly life?: number | undefined
  readonly status: Status
  /** Where it listens; empty if it can only be reached through a connection that it has opened. */
  readonly address: string
  readonly synced: boolean
  readonly labels: Readonly<Record<string, string>>
  /** Whether it is cordoned: it keeps its processes, and gets no new names and no handoffs. Absent: no. */
  readonly cordoned?: boolean | undefined
  /**
   * Whether it was evicted: it has been dead for so long that updates about this life are ignored (R11). Absent: no.
   */
  readonly forgotten?: boolean | undefined
  /** Hash of the id, for rendezvous hashing. Computed here, never sent. */
  readonly hash: number
}

/** The data about a member that nodes send each other. */
export interface Update extends Omit<MemberRecord, "hash"> {
  /**
   * Time since it died or left, in ms, as its sender knows it, so that all nodes evict it together. Absent: 0, or not
   * gone.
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

/** The part of a member that is sent to others. */
export const updateOf = ({ hash: _, ...update }: MemberRecord): Update => update

const RANK: Record<Status, number> = { alive: 0, leaving: 1, suspect: 2, dead: 3, left: 4 }

export const isGone = (status: Status): boolean => status === "dead" || status === "left"

const isForgotten = ({ forgotten = false }: Update): boolean => forgotten

export const lifeOf = ({ life = 0 }: Update): number => life

/**
 * Hash of what two nodes must agree on about a member; its other fields change together with these. The hashes of all
 * members are summed, so their order doesn't matter.
 */
export const digestOf = (member: MemberRecord): number => {
  const { boot, forgotten, hash, incarnation, status } = member
  return hash32(`${boot}/${lifeOf(member)}/${forgotten === true ? "forgotten" : `${incarnation}/${status}`}`, hash)
}

/** Whether `b` is a newer update about a member than `a`. An eviction can't be refuted, except by a new life. */
export const overrides = (b: Update, a: Update): boolean =>
  b.boot !== a.boot
    ? b.boot > a.boot
    : lifeOf(b) !== lifeOf(a)
    ? lifeOf(b) > lifeOf(a)
    : isForgotten(b) !== isForgotten(a)
    ? isForgotten(b)
    : b.incarnation !== a.incarnation
    ? b.incarnation > a.incarnation
    : RANK[b.status] > RANK[a.status]
