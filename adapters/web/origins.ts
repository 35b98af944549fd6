/** Which pages may call: the option `origins`, and what browsers state about the page that sends a request. */
import type { RequestHeaders } from "./access.ts"

/** The entries of the option `origins`. */
export interface Origins {
  readonly isListed: (origin: string) => boolean
  /** Whether `"*"` is among them. */
  readonly admitsAll: boolean
  /** Entries that no origin can match, each with the reason. */
  readonly unusable: ReadonlyArray<readonly [entry: string, why: string]>
}

const ENTRY = /^(?:([a-z][a-z\d+.-]*):\/\/)?(\*\.)?(\[[^\]]*\]|[^:/?#@*,\s]+)(?::(\d+|\*))?(\/.*)?$/iu

const isLocal = (host: string): boolean => /^(?:(?:.*\.)?localhost|127(?:\.\d+){3}|\[::1\])$/iu.test(host)

const escaped = (text: string): string => text.replace(/[$()*+.?[\\\]^{|}]/gu, "\\$&")

/** Returns the pattern of the origins that an entry means, or why there are none. */
const patternOf = (entry: string): RegExp | string => {
  // the origin of sandboxed frames and of files
  if (entry === "null") return /^null$/u
  const [, scheme, subdomains, host, port, path = "/"] = ENTRY.exec(entry) ?? []
  if (host === undefined) return `write one origin, like "https://chat.example" or "https://*.chat.example"`
  if (path !== "/") return "an origin has no path"
  if (/^(?:wss?|file)$/iu.test(scheme ?? "")) return "write the address of the page, which begins with http or https"
  // without a scheme only https counts: anybody on the way can forge a page that came by http
  const schemes = scheme === undefined ? isLocal(host) ? ["http", "https"] : ["https"] : [scheme]
  const addresses = schemes.map((one) => `${one}://${host}${port === undefined || port === "*" ? "" : `:${port}`}`)
  if (!addresses.every((address) => URL.canParse(address))) return "its host or its port is invalid"
  // as browsers write origins: lower case, Punycode, no default port
  const forms = addresses.map((address) => new URL(address)).map(({ host, protocol }) =>
    `${escaped(protocol)}//${subdomains === undefined ? "" : "(?:[a-z\\d_-]+\\.)+"}${escaped(host)}`
  )
  return new RegExp(`^(?:${forms.join("|")})${port === "*" ? "(?::\\d+)?" : ""}$`, "iu")
}

export const parseOrigins = (given: ReadonlyArray<string>): Origins => {
  const entries = given.map((entry) => entry.trim())
  const parsed = entries.filter((entry) => entry !== "*").map((entry) => [entry, patternOf(entry)] as const)
  return {
    isListed: (origin) => parsed.some(([, pattern]) => typeof pattern !== "string" && pattern.test(origin)),
    admitsAll: entries.includes("*"),
    unusable: parsed.flatMap(([entry, why]) => typeof why === "string" ? [[entry, why] as const] : [])
  }
}

const isOfHost = (origin: string, host: string | undefined): boolean => {
  if (host === undefined || !URL.canParse(origin)) return false
  const page = new URL(origin)
  // a proxy may add the default port
  const server = `${page.protocol}//${host}`
  return URL.canParse(server) && new URL(server).host === page.host
}

/**
 * - `listed`: a page of a listed origin.
 * - `own`: a page of this server, or no browser.
 * - `anonymous`: a page that only `"*"` admits. It must not act with the login of its visitor.
 * - `refused`: any other page.
 */
export type PageTrust = "listed" | "own" | "anonymous" | "refused"

/**
 * Judges the page that sent a request. Browsers state its origin and, except for WebSockets in some of them, whether it is
 * this server's, whatever a proxy does to `host`. Other clients send neither.
 */
export const trustOf = ({ host, origin, "sec-fetch-site": site }: RequestHeaders, origins: Origins): PageTrust => {
  if (origin !== undefined && origins.isListed(origin)) return "listed"
  const isOwn = site === undefined
    ? origin === undefined || isOfHost(origin, host)
    : site === "same-origin" || site === "none"
  if (isOwn) return "own"
  return origin !== undefined && origins.admitsAll ? "anonymous" : "refused"
}

/** The headers of a request that a browser adds by itself to log its user in. */
export const credentialsIn = ({ authorization = "", cookie }: RequestHeaders): ReadonlyArray<string> => [
  ...cookie === undefined ? [] : ["cookie"],
  .../^(?:basic|digest|negotiate|ntlm)\b/iu.test(authorization) ? ["authorization"] : []
]
