// Tries the examples that are marked `no-run`, each as its reason allows (see scripts/snippets.ts). Needs Node.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { run, runScript, runTool } from "./run.ts"
import { findRuntime } from "./runtimes.ts"
import type { Snippet } from "./snippets.ts"

const TIME_MS_MAX = 120_000

type Problems = ReadonlyArray<string>

const valueOf = (variable: string): string => {
  if (/(DATABASE|POSTGRES|PG)\w*_URL$/.test(variable)) return "postgres://shop:password@127.0.0.1/shop"
  if (/(URL|ENDPOINTS?)$/.test(variable)) return "http://127.0.0.1:2379"
  if (/(_IP|HOST)$/.test(variable)) return "127.0.0.1"
  if (/(LISTEN|ADVERTISE|ADDRESS|PEERS|SEEDS)$/.test(variable)) return "127.0.0.1:4100"
  return /PORT$/.test(variable) ? "4100" : `example-value-of-${variable}`
}

/** A value for each environment variable that the examples read. */
const environmentOf = (snippets: ReadonlyArray<Snippet>): Record<string, string> => {
  const reads = /(?:process\.env(?:\["|\.)|(?:Config\.\w+|Deno\.env\.get)\(")([A-Z][A-Z0-9_]*)/g
  const names = snippets.flatMap(({ code }) => [...code.matchAll(reads)].map(([, name = ""]) => name))
  return Object.fromEntries(names.map((name) => [name, valueOf(name)]))
}

const buildOffline = async (
  reason: "layers" | "stays-up",
  files: ReadonlyArray<string>,
  env: Record<string, string>
): Promise<ReadonlyArray<Problems>> => {
  const scratch = mkdtempSync(join(tmpdir(), "sworm-layers-"))
  try {
    const report = join(scratch, "report.json")
    const options = { capture: true, timeout: TIME_MS_MAX, env }
    const { code, output } = await runScript("scripts/offline/main.ts", [report, reason, ...files], options)
    if (code === 0) return JSON.parse(readFileSync(report, "utf8")) as ReadonlyArray<Problems>
    return files.map(() => [`the process that loads it ended with ${code}:\n${output}`])
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

const runInVitest = async (file: string): Promise<Problems> => {
  const config = `${file}.config.mjs`
  writeFileSync(config, `export default ${JSON.stringify({ test: { root: dirname(file), include: [file] } })}\n`)
  const options = { capture: true, timeout: TIME_MS_MAX }
  const { code, output } = await runTool("vitest/vitest.mjs", ["run", "--config", config], options)
  return code === 0 ? [] : [output]
}

const runInBunTest = async (file: string): Promise<Problems> => {
  const bun = findRuntime("bun")
  if (bun === undefined) return ["Cannot find bun"]
  // Bun's own limit of five seconds for each test is too short while other examples share the processor.
  const args = ["test", "--timeout", `${TIME_MS_MAX}`, file]
  const { code, output } = await run(bun.command, args, { capture: true, timeout: TIME_MS_MAX })
  return code === 0 ? [] : [output]
}

/** A page's code calls a server at a relative URL, which only a browser has. It must not be a node in disguise. */
const problemsInBrowser = ({ code }: Snippet): Problems =>
  /"@sworm\/sworm\/(?!remote|react|preact)/.test(code) ? ["it imports an adapter that no browser has"] : []

/** The problems of each `no-run` block among `snippets`, which were written to `folder`; none if all is well. */
export const tryNoRun = async (
  snippets: ReadonlyArray<Snippet>,
  folder: string
): Promise<ReadonlyMap<Snippet, Problems>> => {
  const env = environmentOf(snippets)
  const pathOf = ({ file }: Snippet): string => join(folder, file)
  const problems = new Map<Snippet, Problems>()
  const layers = snippets.filter(({ reason }) => reason === "layers")
  const built = layers.length === 0 ? [] : await buildOffline("layers", layers.map(pathOf), env)
  layers.forEach((snippet, at) => problems.set(snippet, built[at]!))
  for (const snippet of snippets.filter(({ reason, runs }) => !runs && reason !== "layers")) {
    switch (snippet.reason) {
      case "stays-up":
        problems.set(snippet, (await buildOffline("stays-up", [pathOf(snippet)], env)).flat())
        break
      case "vitest":
        problems.set(snippet, await runInVitest(pathOf(snippet)))
        break
      case "bun-test":
        problems.set(snippet, await runInBunTest(pathOf(snippet)))
        break
      case "etcd":
        // test/adapters/etcd/manual.real.test.ts runs these, and fails for one that it doesn't know
        problems.set(snippet, [])
        break
      case "framework":
        problems.set(
          snippet,
          snippet.file.startsWith("examples/frameworks/README/")
            ? []
            : ["only examples/frameworks/README.md is tested in frameworks"]
        )
        break
      case "browser":
        problems.set(snippet, problemsInBrowser(snippet))
        break
      default:
        problems.set(snippet, [
          "`no-run` needs one of the reasons layers, stays-up, vitest, bun-test, etcd, framework and browser"
        ])
    }
  }
  return problems
}
