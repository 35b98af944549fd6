/**
 * Each checker of the bank compares the ledger of one account with its audits. The checkers require the following:
 *
 * - After the faults, each account responds. A closed account stays closed.
 * - No acknowledged deposit is lost, and no deposit is made twice.
 * - A timer exists only if the turn that set it has committed. Each of its turns then commits once, without a call. A
 *   quarantined account gets 5 more minutes for that.
 * - A client sees only changes that are stored and that stay, and a view never goes back.
 *
 * No fault excuses a violation. An account may be missing only if a client has tried to close it, or if none of its
 * operations was acknowledged. If a node has left during a network partition and doesn't return, the first audit waits
 * for the end of the minute in which reads may be stale.
 */
import type { Judge } from "../tally.ts"
import { type Books, subjects, timeOf, turnsOf, withSubject } from "./entries.ts"
import type { AccountRecord, Audit, Ledger, Showing } from "./ledger.ts"

export interface Checker {
  readonly name: string
  /** Returns violations. The word before the colon of each names its kind. */
  readonly check: (account: AccountRecord, ledger: Ledger, judge: Judge) => ReadonlyArray<string>
}

export const excuses = {
  closed: "a client has closed the account",
  unopened: "neither its registration nor any change was acknowledged"
}

const isBooks = (found: Audit["found"]): found is Books => Array.isArray(found)
const isGone = ({ found }: Audit): boolean => found === "NotRegistered"

/** The audits that have learnt what the account has: one that doesn't exist has nothing. */
const resultsOf = ({ audits }: AccountRecord): ReadonlyArray<Audit & { readonly books: Books }> =>
  audits.flatMap((audit) =>
    isBooks(audit.found) ? [{ ...audit, books: audit.found }] : isGone(audit) ? [{ ...audit, books: [] }] : []
  )

/** An order to close excuses an account that is gone, and not one that goes on with less. */
const excuseOf = (account: AccountRecord): string | undefined =>
  account.isClosing && account.audits.some(isGone) ? excuses.closed : undefined

/** An account that has vanished loses everything, so all checkers report that as one kind. */
const lossIn = (audit: Audit, kind: string): string => isGone(audit) ? "vanished" : kind

const where = ({ node, when }: Audit): string => `${when}, asked on ${node}`
const described = ({ atMs, by, node }: Showing): string => `${by} on ${node} at ${Math.round(atMs)} ms`
const first = (violations: ReadonlyArray<string>): ReadonlyArray<string> => violations.slice(0, 1)

/** No acknowledged deposit is lost, and no deposit is made twice. */
const deposits: Checker = {
  name: "deposits",
  check: (account, _, judge) =>
    [...account.deposits].flatMap(([id, { acknowledgedMs }]) => {
      const subject = subjects.deposit(id)
      const what = `deposit ${id} to ${account.name}`
      const doubled = account.showings.filter(({ books }) => withSubject(books, subject).length > 1)
        .map((showing) => `doubled: ${what} is there twice in the ${described(showing)}`)
      const once = judge({ unit: "deposits", id, violations: first(doubled) })
      if (acknowledgedMs === undefined) return once
      const later = resultsOf(account).filter(({ sinceMs }) => sinceMs >= acknowledgedMs)
      const lost = later.filter(({ books }) => withSubject(books, subject).length === 0).map((audit) =>
        `${lossIn(audit, "lost")}: ${what}, acknowledged at ${Math.round(acknowledgedMs)} ms, is missing ${
          where(audit)
        }`
      )
      return [
        ...once,
        ...judge({ unit: "acknowledged deposits", id, violations: first(lost), excuse: excuseOf(account) })
      ]
    })
}

/** Entries have whole ms, and so have the times of timers. */
const ROUNDING_MS = 2

/** A timer exists if the turn that set it has committed, and then each of its turns commits once, without a call. */
const timers: Checker = {
  name: "timers",
  check: (account, { auditMs }, judge) =>
    [...account.timers.values()].flatMap(({ afterMs, id, isAcknowledged, turns }) => {
      const what = `timer ${id} of ${account.name}`
      const violations = resultsOf(account).flatMap((audit) => {
        const [armed, ...again] = withSubject(audit.books, subjects.armed(id))
        const fired = turnsOf(audit.books, id).map(timeOf).sort((a, b) => a - b)
        const wrong = (kind: string, text: string) => [`${kind}: ${what} ${text} ${where(audit)}`]
        if (armed === undefined) {
          if (isAcknowledged) {
            return wrong(lossIn(audit, "lost"), "was acknowledged, and the turn that set it is missing")
          }
          return fired.length > 0 ? wrong("stray timer", "has fired without the turn that set it") : []
        }
        if (again.length > 0) return wrong("doubled", "was set twice with one key")
        if (fired.length > turns) return wrong("refired", `has committed ${fired.length} turns of ${turns}`)
        const early = fired.findIndex((atMs, index) => atMs + ROUNDING_MS < timeOf(armed) + (index + 1) * afterMs)
        if (early > 0) return wrong("refired", `has committed ${early + 1} turns in fewer periods`)
        const inTime = fired.filter((atMs) => atMs < auditMs).length
        return inTime < turns ? wrong("unfired", `has committed ${inTime} turns of ${turns} by itself`) : []
      })
      return judge({ unit: "timers", id, violations: first(violations), excuse: excuseOf(account) })
    })
}

const missingFrom = (books: Books): (entry: string) => boolean => {
  const present = new Set(books)
  return (entry) => !present.has(entry)
}

/** Each value of a followed view has all entries of the one before. */
const followers: Checker = {
  name: "followers",
  check: (account, _, judge) =>
    account.followers.flatMap((values, follower) =>
      values.slice(1).flatMap((value, index) => {
        const violations = values[index]!.books.filter(missingFrom(value.books))
          .map((entry) => `went back: the ${described(value)} of ${account.name} no longer has ${entry}`)
        return judge({
          unit: "changes of views",
          id: `${account.name}/${follower}/${index}`,
          violations: first(violations)
        })
      })
    )
}

/** What a client sees is in the store by then, was written by a handler that didn't die, and stays. */
const shown: Checker = {
  name: "shown",
  check: (account, ledger, judge) => {
    const firstShown = new Map<string, Showing>()
    for (const showing of account.showings) {
      for (const entry of showing.books) if (!firstShown.has(entry)) firstShown.set(entry, showing)
    }
    const results = resultsOf(account).map((audit) => ({ audit, lacks: missingFrom(audit.books) }))
    return [...firstShown].flatMap(([entry, showing]) => {
      const what = `the ${described(showing)} shows ${entry} of ${account.name}`
      const wrong = ledger.died.has(entry)
        ? [`undead: ${what}, whose handler died`]
        : (ledger.storedMs.get(entry) ?? Infinity) > showing.atMs
        ? [`unstored: ${what} before the store has it`]
        : []
      const undone = results.filter(({ audit }) => audit.sinceMs >= showing.atMs).filter(({ lacks }) => lacks(entry))
        .map(({ audit }) => `${lossIn(audit, "undone")}: ${what}, which is missing ${where(audit)}`)
      return [
        ...judge({ unit: "entries when shown", id: entry, violations: wrong }),
        ...judge({ unit: "entries in the end", id: entry, violations: first(undone), excuse: excuseOf(account) })
      ]
    })
  }
}

/** Once the faults are over, each node gets an answer for each name, and an account that was opened exists. */
const answers: Checker = {
  name: "answers",
  check: (account, _, judge) => {
    const { audits, isOpened, name, refusal, showings } = account
    const stuck = audits.flatMap((audit) =>
      typeof audit.found === "object" && "failure" in audit.found
        ? [`stuck: ${name} doesn't answer ${where(audit)}: ${audit.found.failure}`]
        : []
    )
    if (refusal !== undefined) stuck.push(`stuck: ${name} takes no deposit after the calm: ${refusal}`)
    const vanished = audits.filter(isGone).map((audit) => `vanished: ${name} is not registered ${where(audit)}`)
    const exists = isOpened || showings.some(({ books }) => books.length > 0)
    return [
      ...judge({ unit: "names", id: name, violations: first(stuck) }),
      ...judge({
        unit: "accounts",
        id: name,
        violations: first(vanished),
        excuse: exists ? excuseOf(account) : excuses.unopened
      })
    ]
  }
}

/** A closed account stays closed, and takes no deposit that was first sent after its end. */
const closed: Checker = {
  name: "closed",
  check: ({ audits, closedMs, deposits, isClosing, name }, _, judge) => {
    // without an acknowledgement the account is closed from the first audit on that finds it so
    const since = closedMs !== undefined ? 0 : audits.findIndex(isGone)
    if (!isClosing || since < 0) return []
    const returned = audits.slice(since).filter(({ found }) => isBooks(found))
      .map((audit) => `returned: ${name} was closed, and answers ${where(audit)}`)
    const taken = [...deposits]
      .filter(([, { acknowledgedMs, sentMs }]) => acknowledgedMs !== undefined && sentMs > (closedMs ?? Infinity))
      .map(([id]) => `posthumous: ${name} has acknowledged deposit ${id}, which was first sent after its end`)
    return judge({ unit: "closed accounts", id: name, violations: [...first(returned), ...first(taken)] })
  }
}

export const checkers: ReadonlyArray<Checker> = [answers, deposits, timers, closed, followers, shown]
