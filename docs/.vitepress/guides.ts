// Adds type hovers and links to the API reference to the pages of the manual, whose Markdown stays plain for code hosts.
import type { MarkdownRenderer } from "vitepress"
import { apiLinkOf } from "../../scripts/apiLinks.ts"
import { mainPath } from "../../scripts/manual.ts"
import { addHovers } from "./hovers.ts"

export type State = Parameters<Parameters<MarkdownRenderer["core"]["ruler"]["push"]>[1]>[0]

/** Type hovers are the most expensive part of the build, so only the home page and the main path have them. */
const pagesWithHovers: ReadonlySet<string> = new Set(["index", ...mainPath].map((page) => `${page}.md`))

/** Links the first mention of a name in each section, unless the name is part of a heading or of another link. */
const addApiLinks = ({ Token, tokens }: State): void => {
  const linked = new Set<string>()
  for (const [at, token] of tokens.entries()) {
    if (token.type === "heading_open") linked.clear()
    if (token.children === null || tokens[at - 1]?.type === "heading_open") continue
    let isInLink = false
    token.children = token.children.flatMap((child) => {
      if (child.tag === "a") isInLink = child.type === "link_open"
      const href = child.type === "code_inline" && !isInLink ? apiLinkOf(child.content) : undefined
      if (href === undefined || linked.has(href)) return [child]
      linked.add(href)
      const open = new Token("link_open", "a", 1)
      open.attrSet("href", href)
      return [open, child, new Token("link_close", "a", -1)]
    })
  }
}

/** The search index renders each page once more, and must not contain the text of hovers. */
export const enrichGuide = (state: State): void => {
  if (state.env.isForSearch === true || state.env.relativePath?.includes("/") !== false) return
  const examples = state.tokens.filter(({ info, type }) => type === "fence" && /^ts\b/.test(info))
  if (pagesWithHovers.has(state.env.relativePath) && examples.length > 0) addHovers(examples)
  addApiLinks(state)
}
