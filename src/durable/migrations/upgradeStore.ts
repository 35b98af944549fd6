/**
 * Upgrades the index builds of a sworm, before a node offers to host that sworm.
 *
 * A node that has drawn a ticket without `TICKET_MARK` has changed states without updating their indexes, and without
 * invalidating the builds. An old build therefore counts the tickets that it has checked, and is void if a later ticket
 * lacks the mark. No such node can use the store any more, so one last check suffices.
 */
import { Effect } from "effect"
import { ALL_TICKETS, type Build, NO_BUILD, type StoredBuild, TICKET_MARK } from "../../protocol/rules/builds.ts"
import type { TicketLog } from "./ticketLog.ts"

export interface BuildStore<E> {
  readonly readTickets: Effect.Effect<TicketLog | undefined, E>
  /** Stores a build as its next version, and returns that version. */
  readonly write: (prefix: string, build: Build) => Effect.Effect<Build, E>
}

/** A ticket that has dropped out of the log may have lacked the mark. */
const areLaterTicketsMarked = (log: TicketLog | undefined, checkedCount: number): boolean => {
  const laterCount = (log?.count ?? 0) - checkedCount
  return laterCount <= 0 ||
    log!.tickets.slice(0, laterCount).filter((ticket) => ticket.endsWith(TICKET_MARK)).length === laterCount
}

/**
 * Returns the builds in their current form, and stores those that were old. If such a write fails, for example because
 * another host was first, the result is the same, and the next read of the builds repeats the upgrade.
 */
export const upgradeStore = Effect.fnUntraced(function* <E>(
  storedBuilds: ReadonlyMap<string, StoredBuild>,
  store: BuildStore<E>
): Effect.fn.Return<ReadonlyMap<string, Build>, E> {
  const builds = new Map<string, Build>()
  for (const [prefix, { tickets, ...build }] of storedBuilds) {
    builds.set(prefix, build)
    if (tickets === ALL_TICKETS) continue
    const isValid = areLaterTicketsMarked(yield* store.readTickets, tickets)
    const upgraded = isValid ? build : { ...NO_BUILD, version: build.version }
    builds.set(prefix, yield* Effect.orElseSucceed(store.write(prefix, upgraded), () => upgraded))
  }
  return builds
})
