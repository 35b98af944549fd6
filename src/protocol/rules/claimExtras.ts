/**
 * Optional parts of a claim, which few processes have: aliases, timers, a lease, a link, replicas. A claim survives
 * restart, handoff and failover, and so do they. Also the changes that the holder of a name makes to its claim on
 * request.
 */
import type { Claim, Extras, Link, Timer } from "./claims.ts"

/** Shortest period of a repeated timer: a shorter one would keep its node busy. */
export const SHORTEST_PERIOD_MS = 10

export const NO_EXTRAS: Extras = {
  aliases: [],
  timers: [],
  leaseMs: undefined,
  link: undefined,
  isDown: false,
  replicas: undefined
}

export const extrasOf = ({ extras }: { readonly extras?: Extras | undefined }): Extras => extras ?? NO_EXTRAS

const isEmpty = ({ aliases, hasSends, isDown, leaseMs, link, replicas, suspicion, timers }: Extras): boolean =>
  aliases.length === 0 && timers.length === 0 && leaseMs === undefined && link === undefined && !isDown &&
  replicas === undefined && hasSends === undefined && suspicion === undefined

const SENDS_MARK = "\nsends"

/** The type of a process with `hasSends`, as other nodes get it. Hosts without durable names have no such type. */
export const markedType = (type: string): string => type + SENDS_MARK

export const unmarkedType = (type: string): string =>
  type.endsWith(SENDS_MARK) ? type.slice(0, -SENDS_MARK.length) : type

/** Replaces some extras of a claim. A claim whose extras are all empty carries none. */
export const withExtras = (claim: Claim, change: Partial<Extras>): Claim => {
  const extras: Extras = { ...extrasOf(claim), ...change }
  return { ...claim, extras: isEmpty(extras) ? undefined : extras }
}

/** The extras of the surviving copy, with the other's aliases, and with the other's link if it has none itself. */
export const mergedExtras = (mine: Claim, theirs: Claim): Claim["extras"] => {
  const { aliases, link } = extrasOf(theirs)
  if (aliases.length === 0 && link === undefined) return mine.extras
  const own = extrasOf(mine)
  return withExtras(mine, { aliases: [...new Set([...own.aliases, ...aliases])], link: own.link ?? link }).extras
}

/** Changes that any node may request from the holder of a name. */
export type Change =
  | { readonly _tag: "Join"; readonly group: string }
  | { readonly _tag: "Leave"; readonly group: string }
  | { readonly _tag: "Alias"; readonly alias: string }
  | { readonly _tag: "Unalias"; readonly alias: string }
  | { readonly _tag: "Metadata"; readonly metadata: unknown }
  | { readonly _tag: "SetTimer"; readonly timer: Timer }
  | { readonly _tag: "ClearTimer"; readonly id: string }
  | { readonly _tag: "Link"; readonly link: Link | undefined }
  /** Changes nothing in the claim: the holder restarts the lease. */
  | { readonly _tag: "Renew" }

const without = (all: ReadonlyArray<string>, one: string): ReadonlyArray<string> => all.filter((other) => other !== one)

export const isSameLink = (a: Link, b: Link): boolean =>
  a.names.length === b.names.length && a.names.every((name, index) => name === b.names[index])

/**
 * The link of a process that declares it again. Failures that other processes have yet to follow still count. With
 * another strategy the process may depend on other processes than before, and does not follow their earlier failures.
 */
const declared = (link: Link, before: Link | undefined): Link => {
  if (before === undefined || !isSameLink(before, link)) return link
  const answered = before.strategy === link.strategy ? before.answered : Math.max(before.answered, link.answered)
  return { ...link, failed: before.failed, answered }
}

/** Returns the changed claim, or the same object if there is nothing to change. */
export const applyChange = (claim: Claim, change: Change): Claim => {
  const extras = extrasOf(claim)
  switch (change._tag) {
    case "Join":
      return claim.groups.includes(change.group) ? claim : { ...claim, groups: [...claim.groups, change.group] }
    case "Leave":
      return claim.groups.includes(change.group) ? { ...claim, groups: without(claim.groups, change.group) } : claim
    case "Alias":
      if (extras.aliases.includes(change.alias)) return claim
      return withExtras(claim, { aliases: [...extras.aliases, change.alias] })
    case "Unalias":
      if (!extras.aliases.includes(change.alias)) return claim
      return withExtras(claim, { aliases: without(extras.aliases, change.alias) })
    case "Metadata":
      return { ...claim, metadata: change.metadata }
    case "SetTimer": {
      const others = extras.timers.filter(({ id }) => id !== change.timer.id)
      return withExtras(claim, { timers: [...others, change.timer] })
    }
    case "ClearTimer": {
      const others = extras.timers.filter(({ id }) => id !== change.id)
      return others.length === extras.timers.length ? claim : withExtras(claim, { timers: others })
    }
    case "Link":
      if (change.link === undefined && extras.link === undefined) return claim
      return withExtras(claim, { link: change.link === undefined ? undefined : declared(change.link, extras.link) })
    case "Renew":
      return claim
  }
}

/** Whether the process `name` of this link restarts when `failed` does. */
const follows = ({ names, strategy }: Link, name: string, failed: string): boolean =>
  name !== failed && (strategy === "one_for_all" || names.indexOf(failed) < names.indexOf(name))

/** Returns the stamp of a process's last failure; `undefined` if it has none in this link. */
export type FailedAt = (name: string) => number | undefined

/**
 * The failures that a process has restarted for, by the process that failed. The claim has only the latest of all, and
 * that may hide a failure elsewhere at the same time: clocks differ, so its stamp can be lower.
 */
export interface AnsweredFailures {
  /** As the process wrote it when it restarted. Once its claim has another, `answered` counts for all names. */
  readonly link: Link
  readonly stamps: ReadonlyMap<string, number>
}

const answeredOf = (link: Link, answers: AnsweredFailures | undefined, other: string): number => {
  const stamp = answers?.stamps.get(other)
  if (answers === undefined || stamp === undefined || !isSameLink(answers.link, link)) return link.answered
  const isCurrent = answers.link.answered === link.answered && answers.link.strategy === link.strategy
  // a link that arrives late, after an `unlink`, can be older than failures that the process has followed
  return isCurrent ? stamp : Math.max(stamp, link.answered)
}

/**
 * What a moving process has answered, in the order of its link's names; `undefined` if its claim says all of it.
 */
export const stampsOf = (link: Link, answers: AnsweredFailures | undefined): ReadonlyArray<number> | undefined => {
  const stamps = link.names.map((name) => answeredOf(link, answers, name))
  return stamps.every((stamp) => stamp === link.answered) ? undefined : stamps
}

/** The inverse of `stampsOf`. */
export const answeredWith = (link: Link, stamps: ReadonlyArray<number>): AnsweredFailures => ({
  link,
  stamps: new Map(link.names.flatMap((name, at) => stamps[at] === undefined ? [] : [[name, stamps[at]]]))
})

/** Whether a process must restart because one that it depends on has failed since it last restarted for that one. */
export const mustFollow = (name: string, link: Link, failedAt: FailedAt, answers?: AnsweredFailures): boolean =>
  link.names.some((other) => follows(link, name, other) && (failedAt(other) ?? 0) > answeredOf(link, answers, other))

/**
 * Returns the link of a process that restarts, and what it has answered by that: all failures known. `failed` is the
 * stamp of its own failure, `undefined` if it follows others.
 */
export const answerAll = (
  name: string,
  link: Link,
  failedAt: FailedAt,
  answers: AnsweredFailures | undefined,
  failed: number | undefined
): AnsweredFailures => {
  const stamps = new Map<string, number>()
  let answered = failed ?? link.answered
  for (const other of link.names) {
    if (!follows(link, name, other)) continue
    const stamp = Math.max(answeredOf(link, answers, other), failedAt(other) ?? 0)
    stamps.set(other, stamp)
    answered = Math.max(answered, stamp)
  }
  return { link: { ...link, failed: failed ?? link.failed, answered }, stamps }
}

/** Returns the next time after `nowMs` at which a repeated timer fires. Missed firings are skipped. */
export const nextAt = (atMs: number, everyMs: number, nowMs: number): number =>
  atMs > nowMs ? atMs : Math.max(nowMs + 1, atMs + everyMs * (Math.floor((nowMs - atMs) / everyMs) + 1))
