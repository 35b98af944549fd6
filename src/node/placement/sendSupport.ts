/**
 * Determines which hosts can run a process whose stored data includes pending sends, or the list of processes from
 * which it has received sends. Only hosts with durable names can run such a process.
 */
import { withoutSendsSuffix } from "../../protocol/rules/claimExtras.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Directory } from "../directory/directory.ts"
import type { Hosts } from "./hosts.ts"

type Offers = Pick<Directory, "firstClaim" | "offer">

/** Whether a node hosts the sworm, and can run processes that have a ledger. */
export const supportsSends = (directory: Offers, sworm: string, section: SectionId): boolean =>
  directory.offer(sworm, section)?.types.some((type) => withoutSendsSuffix(type) !== type) === true

/** Whether the claim of a process says that the process has a ledger. */
export const hasSendsMark = (directory: Offers, sworm: string, name: string): boolean =>
  directory.firstClaim(sworm, name)?.extras?.hasSends === true

const HAS_SENDS = "it has stored sends or senders"

/** Returns the reason if a host of the sworm can't take the process because the process has stored sends. */
export const whyHostDropsSends = (
  directory: Offers,
  sworm: string,
  name: string,
  section: SectionId
): string | undefined =>
  hasSendsMark(directory, sworm, name) && directory.offer(sworm, section) !== undefined &&
    !supportsSends(directory, sworm, section)
    ? `${HAS_SENDS}, which that node would erase: it lacks names: "durable"`
    : undefined

/**
 * Returns the reason if there are hosts other than `excludedId`, but none can take the process because it has stored
 * sends.
 */
export const whyHostsDropSends = (
  hosts: Hosts,
  directory: Offers,
  sworm: string,
  name: string,
  excludedId?: string
): string | undefined => {
  if (!hasSendsMark(directory, sworm, name)) return undefined
  const otherHosts = hosts.of(sworm).filter(({ id }) => id !== excludedId)
  return otherHosts.length === 0 || otherHosts.some(({ section }) => supportsSends(directory, sworm, section))
    ? undefined
    : `${HAS_SENDS}, which the other hosts would erase. Start a node that hosts "${sworm}" with durable names`
}
