/**
 * While a running cluster gets a database, some hosts of a sworm keep it in memory, and the others are durable.
 * Processes then move in one direction only: a process that may have a row runs only on a durable host, and so does a
 * new process, since its name may belong to one that sleeps.
 */
import type { SectionId } from "../../protocol/rules/ids.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import type { Directory } from "../directory/directory.ts"
import type { Hosts } from "./hosts.ts"

type StoreIds = Pick<Directory, "isStored" | "storeOf" | "view">

/** Whether only a durable host may run the process with this name. */
export const needsDurableHost = (directory: StoreIds, sworm: string, name: string): boolean => {
  if (!directory.isStored(sworm)) return false
  const [top] = directory.view(sworm, name).claims
  const isDurable = (section: SectionId | undefined): boolean =>
    section !== undefined && directory.storeOf(sworm, section) !== undefined
  return top === undefined || isTransactional(top.claim) || isDurable(top.section) || isDurable(top.claim.successor)
}

/** Whether the store decides who owns the names of a sworm, since no host keeps the sworm in memory. */
export const areAllHostsDurable = (hosts: Hosts, directory: StoreIds, sworm: string): boolean =>
  directory.isStored(sworm) && hosts.of(sworm).every(({ section }) => directory.storeOf(sworm, section) !== undefined)

/** Returns the reason if a host of the sworm can't take a process, because it isn't durable. */
export const whyHostIsNotDurable = (
  directory: StoreIds & Pick<Directory, "offer">,
  sworm: string,
  name: string,
  section: SectionId
): string | undefined =>
  directory.offer(sworm, section) !== undefined && directory.storeOf(sworm, section) === undefined &&
    needsDurableHost(directory, sworm, name)
    ? `it is durable, and that node keeps "${sworm}" in memory`
    : undefined

/** Says why a process can't run on the present hosts of a sworm that has been durable, and what to do. */
export const onlyInMemory = (sworm: string): string =>
  `"${sworm}" has been durable, and its present hosts keep it in memory. Start a node that hosts it with durable: true. ` +
  "To give up its stored processes instead, run sworm drop, and start a host with that database and durable: false"

/**
 * Returns the reason if there are hosts other than `excludedId`, but none can take a process, because none is durable.
 */
export const whyNoHostIsDurable = (
  hosts: Hosts,
  directory: StoreIds,
  sworm: string,
  name: string,
  excludedId?: string
): string | undefined => {
  const otherHosts = hosts.of(sworm).filter(({ id }) => id !== excludedId)
  return otherHosts.length === 0 || otherHosts.some(({ section }) => directory.storeOf(sworm, section) !== undefined) ||
      !needsDurableHost(directory, sworm, name)
    ? undefined
    : onlyInMemory(sworm)
}
