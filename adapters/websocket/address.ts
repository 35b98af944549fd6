/** Parses and formats `host:port` addresses. */
import { isIPv4, isIPv6 } from "node:net"
import { hostname } from "node:os"
import { TransportError } from "../../src/SwormError.ts"

export interface Address {
  readonly host: string
  readonly port: number
}

/** The default port of a Sworm node. */
export const DEFAULT_PORT = 4100

/**
 * Parses `host:port`, `host`, `[v6]:port`, a bare IPv6 address as Kubernetes writes it, or `:port` for all interfaces.
 */
export const parseAddress = (text: string, defaultPort = DEFAULT_PORT): Address | TransportError => {
  if (isIPv6(text)) return { host: text, port: defaultPort }
  const match = /^(?:\[([^\]]*)\]|([^:[\]]*))(?::(\d{1,5}))?$/.exec(text)
  const [, v6, name, digits] = match ?? []
  const host = v6 ?? name
  const port = digits === undefined ? defaultPort : Number(digits)
  const isHost = v6 === undefined ? name !== undefined && isHostName(name) : isIPv6(v6)
  if (host === undefined || text === "" || !isHost || port > 65535) {
    return new TransportError({
      reason: "Configuration",
      address: text,
      detail: 'this is not an address: write "host:port", or "[address]:port" for IPv6'
    })
  }
  return { host: host === "" ? "0.0.0.0" : host, port }
}

/** True if this is an IPv4 address, a DNS name, or empty (all interfaces). */
const isHostName = (host: string): boolean =>
  host === "" || isIPv4(host) ||
  (!/^[\d.]+$/.test(host) && host.length <= 253 && /^(?:[a-z0-9_](?:[a-z0-9_-]*[a-z0-9_])?(?:\.|$))+$/i.test(host))

export const formatAddress = ({ host, port }: Address): string =>
  host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`

export const isLoopback = (host: string): boolean =>
  host === "localhost" || host === "::1" || (isIPv4(host) && host.startsWith("127."))

export const isWildcard = (host: string): boolean => host === "0.0.0.0" || host === "::"

/** Returns the address to advertise. A node that listens on all interfaces advertises its hostname. */
export const advertised = ({ host, port }: Address): string =>
  formatAddress({ host: isWildcard(host) ? hostname() : host, port })
