// Finds the entry of the API reference for a name that a guide mentions, such as `Process.make`.
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { anchorOf } from "./anchors.ts"
import { apiModules, routeOf } from "./apiModules.ts"
import { anchorsOf } from "./links.ts"
import { root } from "./run.ts"

/** The methods of a sworm's client whose names have no other meaning in the manual. */
const CLIENT_METHOD = /^((ensure|register|unregister)(All)?|whereis(OrRegister)?|cast|multicall|publish|follow|adopt)$/

const anchors = new Map<string, ReadonlySet<string>>()

/** The anchors of a page that typedoc has written. */
const anchorsOn = (page: string): ReadonlySet<string> => {
  const file = join(root, "docs/api", `${page}.md`)
  if (!anchors.has(page)) anchors.set(page, anchorsOf(existsSync(file) ? readFileSync(file, "utf8") : ""))
  return anchors.get(page)!
}

/** Returns the address for the text of inline code, or `undefined` if the reference has no such entry. */
export const apiLinkOf = (code: string): string | undefined => {
  const [, qualifier, member] = /^(?:([A-Z]\w+)\.)?(\w+)(?:\(.*\))?$/.exec(code) ?? []
  if (member === undefined) return undefined
  const namespace = qualifier ?? (CLIENT_METHOD.test(member) ? "SwormClient" : /^[A-Z]/.test(member) && "SwormError")
  const module = apiModules.find(({ name }) => name === namespace)
  return module && anchorsOn(module.page).has(anchorOf(member)) ? `${routeOf(module)}#${anchorOf(member)}` : undefined
}
