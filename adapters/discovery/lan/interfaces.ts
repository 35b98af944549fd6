/** Selects the network interfaces for announcements. */
import { isIPv4 } from "node:net"
import type { NetworkInterfaceInfo } from "node:os"

export interface Interface {
  readonly name: string
  readonly address: string
  /** The broadcast address of the interface's network. */
  readonly broadcast: string
}

/** The maximum number of network interfaces that are used. Container hosts can have hundreds of interfaces. */
const MAX_INTERFACES = 16

/**
 * Returns the interfaces that have the `selected` name or address. By default, the result is all external interfaces,
 * or loopback if the node listens only on loopback or has no external interface. If no interface fits, the result is a
 * string that explains why.
 */
export const chooseInterfaces = (
  allInterfaces: NodeJS.Dict<ReadonlyArray<NetworkInterfaceInfo>>,
  selected: string | undefined,
  listensOnLoopback: boolean
): ReadonlyArray<Interface> | string => {
  const ipv4Interfaces = Object.entries(allInterfaces).flatMap(([name, infos = []]) =>
    infos.filter(({ address }) => isIPv4(address)).map((info) => ({ ...info, name }))
  )
  const externalInterfaces = ipv4Interfaces.filter(({ internal }) => !internal)
  const chosenInterfaces = selected !== undefined
    ? ipv4Interfaces.filter(({ address, name }) => name === selected || address === selected)
    : listensOnLoopback || externalInterfaces.length === 0
    ? ipv4Interfaces.filter(({ internal }) => internal)
    : externalInterfaces
  if (chosenInterfaces.length === 0) {
    return `there is no network interface ${selected === undefined ? "with an IPv4 address" : `"${selected}"`}`
  }
  if (listensOnLoopback && !chosenInterfaces.every(({ internal }) => internal)) {
    return `this node listens on loopback, which "${selected}" doesn't lead to: set the option listen of its transport`
  }
  // Additional addresses of an interface, which Linux names like "eth0:1", reach the same nodes, so only the first
  // address is used.
  const firstByName = new Map(chosenInterfaces.toReversed().map((info) => [info.name.replace(/:\d+$/, ""), info]))
  return [...firstByName.values()].reverse().slice(0, MAX_INTERFACES).map(({ address, name, netmask }) => ({
    name,
    address,
    broadcast: broadcastOf(address, netmask)
  }))
}

const broadcastOf = (address: string, netmask: string): string => {
  const mask = netmask.split(".")
  return address.split(".").map((octet, index) => Number(octet) | (255 - Number(mask[index]))).join(".")
}
