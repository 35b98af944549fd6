/** The history of a name, merged from what several nodes have observed and from its claim. */
import type { Claim } from "./claims.ts"
import { nodeOf, type SectionId } from "./ids.ts"
import { asArray, asCount, asFlag, asMillis, asText } from "./reading.ts"
import { stampMillis } from "./stamp.ts"

/** The parts of a `Held` that tell one copy from another. */
export interface NotedHolder {
  readonly section: SectionId
  readonly claim: Pick<Claim, "epoch" | "continuity">
}

/** A change of a name's holder, as one node has observed it. */
export interface HolderChange {
  readonly atMs: number
  readonly before: NotedHolder | undefined
  readonly after: NotedHolder | undefined
  readonly endReason: string | undefined
}

/**
 * Ranks reports of one change by how much their observer knows: the holder, a node that received the update at once, a node
 * that joined later.
 */
const RANK = { holder: 0, witness: 1, late: 2 } as const

/** A node's report of a change, as it is sent to others. */
export interface Account {
  /** Epoch and section of the claim that began or ended. They identify the change on all nodes. */
  readonly epoch: number
  readonly section: SectionId
  readonly isEnd: boolean
  readonly rank: number
  readonly atMs: number
  readonly what: string
}

export interface Happened {
  readonly atMs: number
  readonly what: string
}

/** Updates arrive within milliseconds. Later ones were received after a join or a network partition. */
const LATE_MS = 1000
const MAX_HAPPENED = 100

const endOf = (reason: string | undefined): string =>
  reason === undefined ? "left without a holder" : `ended: ${reason}`

/** Describes a change for other nodes; `undefined` if there is nothing to say. `own`: the section of the observer. */
export const accountOf = ({ after, atMs, before, endReason }: HolderChange, own: SectionId): Account | undefined => {
  const held = after ?? before
  if (held === undefined) return undefined
  const { claim: { continuity, epoch }, section } = held
  const rank = section === own ? RANK.holder : RANK.witness
  const account = { epoch, section, isEnd: after === undefined, rank, atMs }
  if (after === undefined) return { ...account, what: endOf(endReason) }
  const where = `"${nodeOf(section)}" at epoch ${epoch}`
  const isStart = before?.claim.continuity !== continuity
  // the holder stamps a start, so every node knows its time
  const startedMs = isStart && rank !== RANK.holder ? stampMillis(continuity) : atMs
  if (before === undefined) {
    // the process may have moved since
    return atMs - startedMs > LATE_MS
      ? { ...account, rank: RANK.late, atMs: startedMs, what: `started; later on ${where}` }
      : { ...account, atMs: startedMs, what: `started on ${where}` }
  }
  const what = before.section !== section
    ? `went from "${nodeOf(before.section)}" to ${where}`
    : isStart
    ? `started again on ${where}`
    : `renewed on ${where}`
  return { ...account, atMs: startedMs, what }
}

const isBetter = (a: Account, b: Account): boolean => a.rank < b.rank || (a.rank === b.rank && a.atMs < b.atMs)

/** Orders by epoch, since the clocks of nodes may differ. */
const compare = (a: Account, b: Account): number =>
  a.epoch - b.epoch || Number(a.isEnd) - Number(b.isEnd) || a.atMs - b.atMs

/**
 * Returns the latest changes, oldest first, each as reported by the node that knows most. `claim` is the present one.
 */
export const historyOf = (accounts: Iterable<Account>, claim: Claim | undefined): ReadonlyArray<Happened> => {
  const best = new Map<string, Account>()
  for (const account of accounts) {
    const key = `${account.isEnd}/${account.epoch}/${account.section}`
    const known = best.get(key)
    if (known === undefined || isBetter(account, known)) best.set(key, account)
  }
  const history = [...best.values()].sort(compare).map(({ atMs, what }): Happened => ({ atMs, what }))
  const registeredMs = claim === undefined ? Infinity : stampMillis(claim.start)
  // no node remembers the registration, but the claim has its time
  if (registeredMs < (history[0]?.atMs ?? Infinity) - LATE_MS) {
    history.unshift({ atMs: registeredMs, what: "registered" })
  }
  return history.slice(-MAX_HAPPENED)
}

// ---- on the wire

export const encodeAccounts = (accounts: ReadonlyArray<Account>): ReadonlyArray<unknown> =>
  accounts.slice(-MAX_HAPPENED).map(({ atMs, epoch, isEnd, rank, section, what }) => [
    epoch,
    section,
    isEnd,
    rank,
    atMs,
    what
  ])

export const decodeAccounts = (u: unknown): ReadonlyArray<Account> =>
  asArray(u).slice(-MAX_HAPPENED).map((one) => {
    const [epoch, section, isEnd, rank, atMs, what] = asArray(one)
    return {
      epoch: asCount(epoch),
      section: asText(section),
      isEnd: asFlag(isEnd),
      rank: asCount(rank),
      atMs: asMillis(atMs),
      what: asText(what)
    }
  })
