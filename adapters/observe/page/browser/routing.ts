/**
 * The URLs of the views, such as `#/messages?sort=-p99`. Routes are in the fragment, so that they work behind a proxy
 * with any path prefix.
 */
import { useEffect, useState } from "preact/hooks"
import { type Parameters, withQuery } from "./requests.ts"

export interface Route {
  /** The name of the view, followed by its arguments, as in `["node", "node-1"]`. */
  readonly path: ReadonlyArray<string>
  readonly query: Readonly<Record<string, string | undefined>>
}

/** Decodes a path segment. A segment with invalid escapes is returned unchanged. */
const decode = (segment: string): string => {
  try {
    return decodeURIComponent(segment)
  } catch {
    return segment
  }
}

export const parseRoute = (hash: string): Route => {
  const [path = "", query = ""] = hash.replace(/^#?\/?/, "").split(/\?(.*)/s)
  return {
    path: path.split("/").map(decode),
    query: Object.fromEntries(new URLSearchParams(query))
  }
}

export const hrefOf = (path: ReadonlyArray<string>, query: Parameters = {}): string =>
  withQuery(`#/${path.map((segment) => encodeURIComponent(segment.toWellFormed())).join("/")}`, query)

export const nodeHref = (node: string): string => hrefOf(["node", node])
export const processHref = (sworm: string, name: string): string => hrefOf(["process", sworm, name])

/** Navigates to another view. With `replace`, the current view is dropped from the browser's history. */
export const navigate = (href: string, replace = false): void => {
  if (!replace) return void (location.hash = href)
  history.replaceState(null, "", href)
  dispatchEvent(new Event("hashchange"))
}

export const useRoute = (): Route => {
  const [hash, setHash] = useState(location.hash)
  useEffect(() => {
    const update = (): void => setHash(location.hash)
    addEventListener("hashchange", update)
    return () => removeEventListener("hashchange", update)
  }, [])
  return parseRoute(hash)
}
