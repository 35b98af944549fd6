// Adds type hovers and links to the API reference to the pages of the manual, whose Markdown stays plain for code hosts.
import { transformerTwoslash } from "@shikijs/vitepress-twoslash"
import ts from "typescript"
import type { MarkdownRenderer } from "vitepress"
import { apiLinkOf } from "../../scripts/apiLinks.ts"
import { root } from "../../scripts/run.ts"

type State = Parameters<Parameters<MarkdownRenderer["core"]["ruler"]["push"]>[1]>[0]
type Token = State["tokens"][number]

/** A longer type is cut, since the overloads of Effect's functions would fill the screen. */
const TYPE_CHARACTERS_MAX = 400

export const typeHovers: ReturnType<typeof transformerTwoslash> = transformerTwoslash({
  processHoverDocs: (docs) => docs.split("\n\n")[0]!,
  twoslashOptions: {
    vfsRoot: root,
    compilerOptions: {
      module: ts.ModuleKind.ESNext,
      moduleResolution: ts.ModuleResolutionKind.Bundler,
      allowImportingTsExtensions: true,
      noEmit: true,
      types: ["node"]
    },
    // `npm run check` reports the type errors of all examples.
    handbookOptions: { noErrors: true },
    shouldGetHoverInfo: (identifier) => !["console", "log", "pipe", "Effect", "Layer", "Schema"].includes(identifier),
    filterNode: (node) => {
      if (node.type !== "hover") return true
      node.tags = []
      if (node.text.length > TYPE_CHARACTERS_MAX) node.text = `${node.text.slice(0, TYPE_CHARACTERS_MAX)} …`
      return !/^(\(alias\) )?(import|module|namespace) /.test(node.text)
    }
  }
})

const fileOf = ({ content }: Token): string | undefined => /^\/\/ file: (\S+)/.exec(content)?.[1]

/** Marks each TypeScript block for Twoslash. A block that imports other blocks of its page gets them as hidden files. */
const addHovers = ({ tokens }: State): void => {
  const blocks = tokens.filter(({ info, type }) => type === "fence" && /^ts\b/.test(info))
  const files = blocks.map((block) => fileOf(block) && `// @filename: ${fileOf(block)}\n${block.content}`)
  for (const [at, block] of blocks.entries()) {
    const hidden = block.content.includes('from "./') ? files.filter((_, other) => other !== at).join("") : ""
    block.content = `${hidden}// @filename: ${fileOf(block) ?? "example.ts"}\n// ---cut---\n${block.content}`
    block.info = block.info.replace("ts", "ts twoslash")
  }
}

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
  addHovers(state)
  addApiLinks(state)
}
