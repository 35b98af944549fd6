/**
 * Explains why a process can't run if no host of its sworm has its type, for example after the type was renamed. Such a
 * process waits for a node that has the type.
 */
import type { Directory } from "../directory/directory.ts"
import type { Hosts } from "./hosts.ts"

/** Returns why a process of this type can't run, if the sworm has hosts and none of them has the type. */
export const whyTypeIsMissing = (hosts: Hosts, sworm: string, type: string | undefined): string | undefined =>
  type === undefined || hosts.of(sworm, type).length > 0 || hosts.of(sworm).length === 0
    ? undefined
    : `its process type is "${type}", which no node that hosts "${sworm}" has. Its name and what is stored of it are ` +
      `kept: start a node that has "${type}", or unregister it`

/** Returns the reason of `whyTypeIsMissing` for a registered process that no node runs. */
export const whyNameHasNoHost = (
  hosts: Hosts,
  directory: Directory,
  sworm: string,
  name: string
): string | undefined => {
  if (directory.ref(sworm, name) !== undefined) return undefined
  const claim = directory.resolve(sworm, name)?.view.claims[0]?.claim
  return claim?.mode === "adopted" ? undefined : whyTypeIsMissing(hosts, sworm, claim?.spec?.type)
}
