/** Sends HTTP requests to the node that serves the dashboard, with the access token that the user has entered. */

const TOKEN_KEY = "sworm token"
let token = sessionStorage.getItem(TOKEN_KEY) ?? ""

/** Stores the access token in `sessionStorage`, where it lasts until the browser tab is closed. */
export const setToken = (newToken: string): void => {
  token = newToken
  sessionStorage.setItem(TOKEN_KEY, newToken)
}

/** This error means that the node requires a token, and the request's token was missing or wrong. */
export class TokenNeeded extends Error {}

export const NO_RESPONSE = "The node does not respond"

/** `fetch` throws a `TypeError` if the connection fails, and a `DOMException` at a timeout. */
export const messageOf = (error: unknown): string =>
  error instanceof TypeError || error instanceof DOMException ? NO_RESPONSE : (error as Error).message

interface Options {
  /** The JSON body. A request with a body uses POST. */
  readonly body?: unknown
  readonly signal?: AbortSignal
}

/**
 * Sends an HTTP request to the node. If the status is not a success, throws an error with the message from the
 * response.
 */
export const request = async (path: string, { body, signal }: Options = {}): Promise<Response> => {
  const headers: Record<string, string> = token === "" ? {} : { authorization: `Bearer ${token}` }
  if (body !== undefined) headers["content-type"] = "application/json"
  const postOptions = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) }
  const response = await fetch(path, { headers, ...postOptions, ...signal === undefined ? {} : { signal } })
  if (response.ok) return response
  const { error } = await response.json().catch(() => ({}))
  const reason = error ?? `The node responded with status ${response.status}`
  throw response.status === 401 ? new TokenNeeded(reason) : new Error(reason)
}

export type Parameters = Readonly<Record<string, string | number | undefined>>

/** Appends a query to a path, omitting parameters that are empty or undefined. */
export const withQuery = (path: string, parameters: Parameters): string => {
  const entries = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== "")
  const query = new URLSearchParams(entries.map(([name, value]) => [name, String(value)])).toString()
  return query === "" ? path : `${path}?${query}`
}
