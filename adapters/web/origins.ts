/**
 * Decides which pages may call, from the option `origins` and the headers with which a browser identifies the calling
 * page.
 */
import type { RequestHeaders } from "./httpHelpers.ts"

/** The parsed option `origins`. */
export interface Origins {
  readonly isListed: (origin: string) => boolean
  /** Whether the option contains `"*"`. */
  readonly admitsAll: boolean
  /** Entries that no origin can match, each with the reason. */
  readonly unusable: ReadonlyArray<readonly [entry: string, why: string]>
}

const ENTRY_PATTERN = /^(?:([a-z][a-z\d+.-]*):\/\/)?(\*\.)?(\[[^\]]*\]|[^:/?#@*,\s]+)(?::(\d+|\*))?(\/.*)?$/iu

const isLocal = (host: string): boolean => /^(?:(?:.*\.)?localhost|127(?:\.\d+){3}|\[::1\])$/iu.test(host)

/** Returns a pattern for the origins that an entry matches, or a string that explains why the entry is unusable. */
const patternOf = (entry: string): RegExp | string => {
  // Browsers send the origin "null" for sandboxed frames and local files.
  if (entry === "null") return /^null$/u
  const [, scheme, subdomains, host, port, path = "/"] = ENTRY_PATTERN.exec(entry) ?? []
  if (host === undefined) return `write one origin, like "https://chat.example" or "https://*.chat.example"`
  if (path !== "/") return "an origin has no path"
  if (/^(?:wss?|file)$/iu.test(scheme ?? "")) return "write the address of the page, which begins with http or https"
  // An entry without a scheme matches only HTTPS, except on localhost, because anybody on the network path can forge an
  // HTTP page.
  const schemes = scheme === undefined ? isLocal(host) ? ["http", "https"] : ["https"] : [scheme]
  const addresses = schemes.map((scheme) =>
    `${scheme}://${host}${port === undefined || port === "*" ? "" : `:${port}`}`
  )
  if (!addresses.every((address) => URL.canParse(address))) return "its host or its port is invalid"
  // `URL` normalizes origins as browsers do: in lower case, in Punycode, and without the default port.
  const originPatterns = addresses.map((address) => new URL(address)).map(({ host, protocol }) =>
    `${RegExp.escape(protocol)}//${subdomains === undefined ? "" : "(?:[a-z\\d_-]+\\.)+"}${RegExp.escape(host)}`
  )
  return new RegExp(`^(?:${originPatterns.join("|")})${port === "*" ? "(?::\\d+)?" : ""}$`, "iu")
}

/** Parses the option `origins`. */
export const parseOrigins = (option: ReadonlyArray<string>): Origins => {
  const entries = option.map((entry) => entry.trim())
  const parsed = entries.filter((entry) => entry !== "*").map((entry) => [entry, patternOf(entry)] as const)
  return {
    isListed: (origin) => parsed.some(([, pattern]) => typeof pattern !== "string" && pattern.test(origin)),
    admitsAll: entries.includes("*"),
    unusable: parsed.flatMap(([entry, reason]) => typeof reason === "string" ? [[entry, reason] as const] : [])
  }
}

const isSameHost = (origin: string, host: string | undefined): boolean => {
  if (host === undefined || !URL.canParse(origin)) return false
  const page = new URL(origin)
  // The hosts are compared as URLs, because a proxy may add the default port.
  const server = `${page.protocol}//${host}`
  return URL.canParse(server) && new URL(server).host === page.host
}

/**
 * How far the server trusts the page that sent a request.
 *
 * - `listed`: a page of a listed origin.
 * - `own`: a page of this server, or a client that isn't a browser.
 * - `anonymous`: a page that only `"*"` admits. It must not act with the login of its visitor.
 * - `refused`: any other page.
 */
export type PageTrust = "listed" | "own" | "anonymous" | "refused"

/**
 * Classifies the page that sent a request. Browsers send `Origin`, and `Sec-Fetch-Site`, which is reliable even if a
 * proxy rewrites `Host`. Some browsers omit `Sec-Fetch-Site` for WebSockets. Other clients send neither header.
 */
export const classifyPageTrust = (
  { host, origin, "sec-fetch-site": site }: RequestHeaders,
  origins: Origins
): PageTrust => {
  if (origin !== undefined && origins.isListed(origin)) return "listed"
  const isOwn = site === undefined
    ? origin === undefined || isSameHost(origin, host)
    : site === "same-origin" || site === "none"
  if (isOwn) return "own"
  return origin !== undefined && origins.admitsAll ? "anonymous" : "refused"
}

/** Returns the names of the request's credential headers that a browser adds automatically, such as `cookie`. */
export const credentialHeaderNames = ({ authorization = "", cookie }: RequestHeaders): ReadonlyArray<string> => [
  ...cookie === undefined ? [] : ["cookie"],
  .../^(?:basic|digest|negotiate|ntlm)\b/iu.test(authorization) ? ["authorization"] : []
]
