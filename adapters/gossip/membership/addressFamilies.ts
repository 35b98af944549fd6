/**
 * Detects an unused address family. A DNS name may resolve to both the IPv4 and the IPv6 address of a node, although
 * the node listens on only one of them.
 */

type Family = "IPv4" | "IPv6"

const otherFamily = { IPv4: "IPv6", IPv6: "IPv4" } as const

/** Returns the family of a `host:port` address, or `undefined` if the host is a name. */
const familyOf = (address: string): Family | undefined =>
  address.startsWith("[") ? "IPv6" : /^\d+\.\d+\.\d+\.\d+(:|$)/.test(address) ? "IPv4" : undefined

/** Returns the family in which every address has failed, provided that an address of the other family has responded. */
export const unusedFamily = (addresses: Iterable<string>, failedAddresses: ReadonlySet<string>): Family | undefined => {
  const isReachableByFamily = new Map<Family, boolean>()
  for (const address of addresses) {
    const family = familyOf(address)
    if (family !== undefined) {
      isReachableByFamily.set(family, isReachableByFamily.get(family) === true || !failedAddresses.has(address))
    }
  }
  return [...isReachableByFamily].find(([family, isReachable]) =>
    !isReachable && isReachableByFamily.get(otherFamily[family]) === true
  )?.[0]
}

export const hasFamily = (family: Family | undefined, address: string): boolean =>
  family !== undefined && familyOf(address) === family
