// The examples in the docs are programs: each ```ts block of README.md, docs/**/*.md, examples/*/README.md and the
// docstrings is type-checked and run.
//
//   ```ts                  run: it must end well within 30 seconds
//   ```ts no-run layers    needs servers or other machines: its layers are built without a network
//   ```ts no-run stays-up  never ends: it is started without a network, and its layers are built
//   ```ts no-run vitest    a test file: vitest runs it
//   ```ts no-run bun-test  a test file: `bun test` runs it
//   ```ts no-run etcd      needs a real etcd: test/adapters/etcd/manual.real.test.ts runs it
//   ```ts no-run browser   the code of a page: only its types and imports are checked
//   ```ts no-run framework needs a web framework: test/package/frameworks checks its types, and runs it
//   ```ts fragment         a short example in a docstring: scripts/fragments.ts completes it, and it is run
//
// A first line `// file: counter.ts` names the block, and the page's other blocks may import "./counter.ts".
// With comments `// prints: …`, the lines of stdout must be those, in that order.
import { randomUUID } from "node:crypto"
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { FRAGMENT_FOLDER, programOf } from "./fragments.ts"
import { exampleReadmes, pagesIn } from "./links.ts"
import { type Outcome, root, run, runScript } from "./run.ts"
import { currentRuntimeName, findRuntime } from "./runtimes.ts"

/** A code block of a page or a docstring. */
export interface Snippet {
  /** The position in the docs: `docs/start.md:12`. */
  readonly where: string
  /** The file that is written for the compiler and the runtimes: `docs/start/counter.ts`. */
  readonly file: string
  readonly code: string
  readonly runs: boolean
  /** The word after `no-run`, which tells scripts/noRun.ts how to try the block. */
  readonly reason?: string | undefined
  /** The expected output, by line; `undefined` without one. */
  readonly prints: ReadonlyArray<string> | undefined
}

/** The blocks of one page; `path` is relative to the repository. */
export const snippetsOf = (path: string, page: string): Array<Snippet> => {
  const folder = path.replace(/\.md$/, "")
  const snippets: Array<Snippet> = []
  const fence = /^([ \t]*)```(?:ts|typescript)\b([^\n]*)\n(.*?)^\1```[ \t]*$/gms
  for (const match of page.matchAll(fence)) {
    const [, indent = "", info = "", body = ""] = match
    const line = page.slice(0, match.index).split("\n").length
    const code = body.split("\n").map((text) => text.startsWith(indent) ? text.slice(indent.length) : text).join("\n")
    const name = /^\s*\/\/ file: (\S+)/.exec(code)?.[1] ?? `line-${line}.ts`
    const prints = [...code.matchAll(/\/\/ prints: (.*)$/gm)].map(([, text = ""]) => text.trim())
    const isFragment = /\bfragment\b/.test(info)
    snippets.push({
      where: `${path}:${line}`,
      file: isFragment ? `${FRAGMENT_FOLDER}/${path.replace(/\W/g, "-")}-${name}` : `${folder}/${name}`,
      code: isFragment ? programOf(code) : code,
      runs: !/\bno-run\b/.test(info),
      reason: /\bno-run (\S+)/.exec(info)?.[1],
      prints: prints.length > 0 ? prints : undefined
    })
  }
  return snippets
}

/** The blocks in the docstrings of a source file, with the line numbers of the file. */
export const docstringsOf = (path: string, source: string): Array<Snippet> => {
  const page = source.split("\n").map((line) => /^\s*\* ?(.*)$/.exec(line)?.[1] ?? "").join("\n")
  return snippetsOf(path, page).map((snippet) => ({
    ...snippet,
    file: `source/${snippet.file.replace(/\.ts\//, "/")}`
  }))
}

const filesIn = (folder: string, ending: string): Array<string> =>
  existsSync(join(root, folder))
    ? readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .map((path) => `${folder}/${path.replaceAll("\\", "/")}`).filter((path) => path.endsWith(ending)).sort()
    : []

/** The store that the guide to backends names as its example, and imports in its test. */
const exampleStore = (): Snippet => ({
  where: "docs/custom-backend.md:1",
  file: "docs/custom-backend/sqlite.ts",
  code: readFileSync(join(root, "test/engine/membership/strict/sqlite.ts"), "utf8"),
  runs: true,
  prints: undefined
})

/** The blocks of README.md, of all pages except generated ones, of the examples' READMEs, and of the docstrings. */
export const findSnippets = (): Array<Snippet> => {
  const pages = [...pagesIn("docs"), ...exampleReadmes()]
  const sources = ["mod.ts", ...filesIn("src", ".ts"), ...filesIn("adapters", ".ts")]
  return [
    ...["README.md", ...pages].flatMap((path) => snippetsOf(path, readFileSync(join(root, path), "utf8"))),
    ...sources.flatMap((path) => docstringsOf(path, readFileSync(join(root, path), "utf8"))),
    exampleStore()
  ]
}

/** Writes the snippets into a folder in the repository, where "@sworm/sworm" is this checkout; returns the folder. */
export const writeSnippets = (snippets: ReadonlyArray<Snippet>, purpose: string): string => {
  const folder = join(root, ".snippets", purpose)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  for (const { file, code } of snippets) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    // makes each block a module, also one without an import
    writeFileSync(join(folder, file), /^(import|export)\b/m.test(code) ? code : `${code}\nexport {}\n`)
  }
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ extends: "../../tsconfig.json", include: ["**/*.ts"] }))
  return folder
}

/** Type-checks all snippets in one run of the compiler. Two blocks of one file name on a page are an error. */
export const checkSnippets = async (
  snippets: ReadonlyArray<Snippet> = findSnippets(),
  purpose = "check"
): Promise<Outcome> => {
  const files = snippets.map(({ file }) => file)
  const twice = snippets.filter(({ file }, at) => files.indexOf(file) !== at)
  if (twice.length > 0) {
    return {
      code: 1,
      output: twice.map(({ where, file }) => `${where}: second ${file}\n`).join("")
    }
  }
  if (snippets.length === 0) return { code: 0, output: "" }
  const folder = writeSnippets(snippets.filter(({ reason }) => reason !== "framework"), purpose)
  return await runScript("node_modules/ts7/bin/tsc", ["--noEmit", "--project", folder], { capture: true })
}

/** Runs one snippet that was written to `folder`, on the runtime this code runs on. */
export const runSnippet = async (snippet: Snippet, folder: string): Promise<Outcome> => {
  const runtime = findRuntime(currentRuntimeName)
  if (runtime === undefined) return { code: 1, output: `Cannot find ${currentRuntimeName}\n` }
  return await run(runtime.command, runtime.argsFor(join(folder, snippet.file)), { capture: true, timeout: 30_000 })
}

const BATCH_MS_MAX = 220_000

/**
 * Runs several snippets one after the other in one process, which is several times faster. Returns results only for those
 * that succeeded.
 */
export const runSnippets = async (
  snippets: ReadonlyArray<Snippet>,
  folder: string
): Promise<ReadonlyMap<Snippet, Outcome>> => {
  const runtime = findRuntime(currentRuntimeName)
  if (runtime === undefined) return new Map()
  const mark = `ended ${randomUUID()}`
  const files = snippets.map(({ file }) => join(folder, file))
  const args = runtime.argsFor(join(root, "scripts/batch.ts"), [mark, ...files])
  const { stdout = "" } = await run(runtime.command, args, { capture: true, timeout: BATCH_MS_MAX })
  const ended = new Map<Snippet, Outcome>()
  let printed = ""
  let at = 0
  for (const line of stdout.split("\n")) {
    const snippet = snippets[at]
    if (!line.startsWith(mark) || snippet === undefined) {
      printed += `${line}\n`
      continue
    }
    if (line === `${mark} 0`) ended.set(snippet, { code: 0, output: printed, stdout: printed })
    printed = ""
    at++
  }
  return ended
}
