/** The hosts that can run a process with stored sends or senders. Only those with durable names can. */
import { unmarkedType } from "../../protocol/rules/claimExtras.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import type { Directory } from "../directory/directory.ts"
import type { Hosts } from "./hosts.ts"

type Offers = Pick<Directory, "firstClaim" | "offer">

/** Whether a node hosts the sworm, and may run its processes that have the mark `hasSends`. */
export const takesSends = (directory: Offers, sworm: string, section: SectionId): boolean =>
  directory.offer(sworm, section)?.types.some((type) => unmarkedType(type) !== type) === true

export const isMarked = (directory: Offers, sworm: string, name: string): boolean =>
  directory.firstClaim(sworm, name)?.extras?.hasSends === true

const HAS_SENDS = "it has stored sends or senders"

/** Returns why a host of the sworm can't take the name, if its mark is the reason. */
export const whyHostDropsSends = (
  directory: Offers,
  sworm: string,
  name: string,
  section: SectionId
): string | undefined =>
  isMarked(directory, sworm, name) && directory.offer(sworm, section) !== undefined &&
    !takesSends(directory, sworm, section)
    ? `${HAS_SENDS}, which that node would erase: it lacks names: "durable"`
    : undefined

/** Returns why no host besides `without` can take the name, if there are some and its mark is the reason. */
export const whyHostsDropSends = (
  hosts: Hosts,
  directory: Offers,
  sworm: string,
  name: string,
  without?: string
): string | undefined => {
  if (!isMarked(directory, sworm, name)) return undefined
  const others = hosts.of(sworm).filter(({ id }) => id !== without)
  return others.length === 0 || others.some(({ section }) => takesSends(directory, sworm, section))
    ? undefined
    : `${HAS_SENDS}, which the other hosts would erase. Start a node that hosts "${sworm}" with durable names`
}
