/**
 * Address families: a DNS name may resolve to the IPv4 and the IPv6 address of a node that listens on one of them only.
 */

type Family = "IPv4" | "IPv6"

const other = { IPv4: "IPv6", IPv6: "IPv4" } as const

/** The family of an address `host:port`; a host name has none. */
const familyOf = (address: string): Family | undefined =>
  address.startsWith("[") ? "IPv6" : /^\d+\.\d+\.\d+\.\d+(:|$)/.test(address) ? "IPv4" : undefined

/** The family on which no address answers although the other family has one that does. */
export const unusedFamily = (addresses: Iterable<string>, failed: ReadonlySet<string>): Family | undefined => {
  const families = new Map<Family, boolean>()
  for (const address of addresses) {
    const family = familyOf(address)
    if (family !== undefined) families.set(family, families.get(family) === true || !failed.has(address))
  }
  return [...families].find(([family, answers]) => !answers && families.get(other[family]) === true)?.[0]
}

export const isOfFamily = (family: Family | undefined, address: string): boolean =>
  family !== undefined && familyOf(address) === family
