// Adds type hovers to the examples of a page. Twoslash runs once for the whole page, with each example as a file,
// because every run creates a TypeScript program and starts with a cold type checker.
import { transformerTwoslash } from "@shikijs/vitepress-twoslash"
import { createTwoslasher, type TwoslashInstance, type TwoslashNode } from "twoslash"
import ts from "typescript"
import { root } from "../../scripts/run.ts"

/** A code block, as markdown-it represents it. */
interface Fence {
  readonly content: string
  info: string
}

/** A longer type is cut, since the overloads of Effect's functions would fill the screen. */
const TYPE_CHARACTERS_MAX = 400

const makeTwoslasher = (): TwoslashInstance => {
  const instance = createTwoslasher({
    vfsRoot: root,
    compilerOptions: {
      module: ts.ModuleKind.ESNext,
      moduleDetection: ts.ModuleDetectionKind.Force,
      moduleResolution: ts.ModuleResolutionKind.Bundler,
      allowImportingTsExtensions: true,
      noEmit: true,
      types: ["node"]
    },
    // `npm run check` reports the type errors of all examples. The notations stay, so that positions don't shift.
    handbookOptions: { noErrors: true, keepNotations: true },
    shouldGetHoverInfo: (identifier) => !["console", "log", "pipe", "Effect", "Layer", "Schema"].includes(identifier),
    filterNode: (node) => {
      if (node.type !== "hover") return true
      node.tags = []
      if (node.text.length > TYPE_CHARACTERS_MAX) node.text = `${node.text.slice(0, TYPE_CHARACTERS_MAX)} …`
      return !/^(\(alias\) )?(import|module|namespace) /.test(node.text)
    }
  })
  // Twoslash asks for the syntax tree of each file as it adds the file, which would create a program for each example.
  // The empty run creates the environment, in which parsing the file alone then replaces that lookup.
  instance("")
  for (const environment of instance.getCacheMap()!.values()) {
    environment.getSourceFile = (path) =>
      ts.createSourceFile(path, environment.sys.readFile(path) ?? "", ts.ScriptTarget.ESNext, true)
  }
  return instance
}

let twoslasher: TwoslashInstance | undefined

/** Frees the TypeScript program, which each later garbage collection would have to traverse. */
export const releaseTypes = (): void => {
  twoslasher = undefined
}

/** The hovers of the page that is being rendered, by the code of each example as the highlighter receives it. */
const hoversByCode = new Map<string, Array<TwoslashNode>>()

/** Finds the hovers of a page's TypeScript blocks, and marks the blocks for {@link typeHovers}. */
export const addHovers = (blocks: ReadonlyArray<Fence>): void => {
  let source = ""
  const examples = blocks.map((block, at) => {
    source += `// @filename: ${/^\/\/ file: (\S+)/.exec(block.content)?.[1] ?? `example-${at}.ts`}\n`
    const example = { block, start: source.length, line: source.split("\n").length - 1 }
    source += block.content
    return example
  })
  twoslasher ??= makeTwoslasher()
  const { nodes } = twoslasher(source)
  hoversByCode.clear()
  for (const { block, line, start } of examples) {
    const own = nodes.filter((node) => node.start >= start && node.start < start + block.content.length)
    const shifted = own.map((node) => ({ ...node, start: node.start - start, line: node.line - line }))
    hoversByCode.set(block.content.trimEnd(), shifted)
    block.info = block.info.replace("ts", "ts twoslash")
  }
}

type Transformer = ReturnType<typeof transformerTwoslash>

const renderHovers: Transformer = transformerTwoslash({
  processHoverDocs: (docs) => docs.split("\n\n")[0]!,
  twoslasher: (code: string) => ({ code, nodes: hoversByCode.get(code)! })
})

/** The content of a popup, which is static. */
const POPUP = /(?<=<template v-slot:popper[^>]*><span [^>]*)v-pre="">(.*?)(?=<\/span><\/template>)/gs

/** Turns the content of each popup into one string. Vue would otherwise compile a function call for each of its tokens. */
const stringifyPopups: Transformer = {
  name: "stringify-popups",
  postprocess: (html) =>
    html.replace(POPUP, (_, content: string) => {
      const expression = JSON.stringify(content).replaceAll("&", "&amp;").replaceAll('"', "&quot;")
      return `v-html="${expression}">`
    })
}

/** The highlighter's transformers, which render the hovers that {@link addHovers} has found. */
export const typeHovers: Array<Transformer> = [stringifyPopups, renderHovers]
