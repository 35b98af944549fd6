/** A list of members that a test changes by hand, for the tests of voters and silences. */
import type { Members } from "../../../../src/membership/backend.ts"
import { sectionOf } from "../../../../src/membership/memberViews.ts"
import { bootOf, nodeOf, type SectionId } from "../../../../src/protocol/rules/ids.ts"
import { isGone, type MemberRecord } from "../../../../src/protocol/rules/members.ts"
import type { Standing } from "../../../../src/protocol/rules/nextSeats.ts"
import type { Seats } from "../../../../src/protocol/rules/voterLists.ts"
import { stub } from "../../../support/stubs.ts"

/**
 * An `"ended"` member is dead, and has certainly ended. A `"replaced"` one is only suspected, but a later boot has its
 * address. An `"expired"` one has been gone for so long that it is no longer listed. A `"restarted"` one is alive with the
 * boot 2, and all others have the boot 1.
 */
export type Status = MemberRecord["status"] | "ended" | "replaced" | "expired" | "restarted"
export type Statuses = Readonly<Record<string, Status>>

export const sectionsOf = (ids: string): Array<SectionId> => [...ids].map((id) => `1/${id}`)

/** Returns the seats of these voting hosts, and of these witnesses. */
export const seatsOf = (hosts: string, witnesses = ""): Seats => ({
  voters: sectionsOf(hosts + witnesses).sort(),
  witnesses: sectionsOf(witnesses),
  hosts: sectionsOf(hosts),
  outvoted: []
})

/** Returns the standing of a young member that stays, on a machine of its own. */
export const standingOf = (id: string, isHost: boolean): Standing => ({
  isHost,
  isResigning: false,
  admitsWitnesses: true,
  mayWitness: true,
  stopWithinMs: 6000,
  isEstablished: false,
  machine: id.charCodeAt(0)
})

export const alive = (ids: string): Statuses => Object.fromEntries([...ids].map((id) => [id, "alive"]))

/** Returns the members as the node `self` sees them. They follow each change of the returned `statuses`. */
export const rosterOf = (self: string, others: Statuses) => {
  const statuses: Record<string, Status> = { [self]: "alive", ...others }
  const member = (id: string): MemberRecord | undefined => {
    const status = statuses[id]
    if (status === undefined || status === "expired") return undefined
    if (status === "restarted") return stub({ id, boot: 2, status: "alive", synced: true })
    return stub({
      id,
      boot: 1,
      status: status === "ended" ? "dead" : status === "replaced" ? "suspect" : status,
      synced: true
    })
  }
  const everyone = (): Array<MemberRecord> => Object.keys(statuses).flatMap((id) => member(id) ?? [])
  const members = stub<Members>({
    member,
    self: () => member(self),
    view: () => ({ active: everyone().filter(({ status }) => status === "alive" || status === "suspect") }),
    isGone: (section: SectionId) => {
      const known = member(nodeOf(section))
      if (known === undefined) return statuses[nodeOf(section)] === "expired"
      return sectionOf(known) === section ? isGone(known.status) : known.boot > bootOf(section)
    }
  })
  const notEnded = () => everyone().filter(({ id }) => !["left", "ended", "replaced"].includes(statuses[id]!))
  return { members, notEnded, statuses }
}
