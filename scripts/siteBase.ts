// The path under which the site is served. GitHub Pages, for example, serves a repository's site under `/NAME/`.
import process from "node:process"

/** Returns the path with one slash at each end. */
export const baseOf = (path: string): string => {
  if (!/^[\w./~-]*$/.test(path)) throw new Error(`SITE_BASE must be a path such as "/sworm/", but is "${path}"`)
  return `/${path}/`.replace(/\/+/g, "/")
}

export const siteBase: string = baseOf(process.env["SITE_BASE"] ?? "")
