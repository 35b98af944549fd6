// Every example in the docs compiles, runs and prints the stated output (see scripts/snippets.ts).
import { describe, expect, it } from "vitest"
import { tryNoRun } from "../../scripts/noRun.ts"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import {
  checkSnippets,
  docstringsOf,
  findSnippets,
  runSnippets,
  type Snippet,
  snippetsOf,
  writeSnippets
} from "../../scripts/snippets.ts"
import { needing, onNode } from "../support/needs.ts"
import { compilerTime_ms, isOfReadme, itRuns, linesOf, runTime_ms, verify } from "../support/snippets.ts"

describe("the examples in the docs", () => itRuns(findSnippets().filter((one) => !isOfReadme(one)), currentRuntimeName))

needing(onNode).describe("the examples that can't run", () => {
  const problemsOf = async (snippets: ReadonlyArray<Snippet>, purpose: string): Promise<ReadonlyArray<string>> => {
    const problems = await tryNoRun(snippets, writeSnippets(snippets, purpose))
    expect(problems.size).toBe(snippets.filter(({ runs }) => !runs).length)
    return snippets.flatMap((snippet) => (problems.get(snippet) ?? []).map((text) => `${snippet.where}: ${text}`))
  }

  it("build their layers, or meet their stated reason for not running", async () => {
    expect(await problemsOf(findSnippets(), "no-run")).toEqual([])
  }, compilerTime_ms)

  it("fail for a rejected option, even behind a missing database, and for a missing or untrue reason", async () => {
    const imports = [
      'import { Effect, Layer } from "effect"',
      'import * as Postgres from "@sworm/sworm/postgres"',
      'import * as Sql from "@sworm/sworm/sql"',
      'import * as WebSocketTransport from "@sworm/sworm/websocket"'
    ].join("; ")
    const behindDatabase = (options: string): string =>
      `export const all = WebSocketTransport.layer(${options}).pipe(Layer.provide(Sql.layer()), ` +
      'Layer.provide(Postgres.layerSqlClient({ url: "postgres://shop@127.0.0.1/shop" })))'
    const page = [
      ["layers", behindDatabase('{ listen: "127.0.0.1:0" }')],
      ["layers", behindDatabase('{ listen: "127.0.0.1:0", visitor: true }')],
      ["layers", "export const nothing = 1"],
      ["stays-up", "await Effect.runPromise(Layer.launch(WebSocketTransport.layer({ maxFrameBytes: 1 })))"],
      ["browser", ""],
      ["", ""]
    ].map(([reason, code]) => `\`\`\`ts no-run ${reason}\n${imports}\n${code}\n\`\`\``).join("\n")
    const problems = await problemsOf(snippetsOf("docs/bad.md", page), "no-run-bad")
    expect([...new Set(problems.map((text) => Number(text.split(":")[1])))]).toEqual([5, 9, 13, 17, 21])
    expect(problems[0]).toContain("a visitor doesn't listen")
  }, compilerTime_ms)
})

describe("the parser of docstring examples", () => {
  const fence = "`".repeat(3)
  const source = [
    "/**",
    " * Text.",
    " *",
    ` * ${fence}ts`,
    " * console.log(1)",
    ` * ${fence}`,
    " */",
    "const x = 2 * 3"
  ].join("\n")

  it("finds a code block and its line, and strips the comment's asterisks", () => {
    const [snippet, ...others] = docstringsOf("src/X.ts", source)
    expect(others).toEqual([])
    expect(snippet).toMatchObject({ where: "src/X.ts:4", file: "source/src/X/line-4.ts", code: "console.log(1)\n" })
  })

  it("completes each kind of fragment to a program that fails if the fragment fails", async () => {
    const sharedSworm = findSnippets().filter(({ file }) => file === "source/src/Sworm/counters.ts")
    const blocks = ["Effect.succeed", "Effect.die"].flatMap((outcome) => [
      `await Effect.runPromise(${outcome}(1))`,
      `yield* ${outcome}(yield* counters.count())`,
      `yield* ${outcome}(cluster.nodes)`,
      `yield* ${outcome}(self.name)`,
      `const CounterLive = Counters.toLayer(Counter, { init, handlers, run: () => ${outcome}(1) })`
    ]).map((code) => ` * ${fence}ts fragment\n * ${code}\n * ${fence}`)
    const found = docstringsOf("src/X.ts", blocks.join("\n"))
    const ended = await runSnippets(found, writeSnippets([...sharedSworm, ...found], `fragments-${currentRuntimeName}`))
    expect(found.map((one) => ended.has(one))).toEqual(blocks.map((block) => block.includes("succeed")))
  }, runTime_ms)
})

describe("the checker of a page's examples", () => {
  const fence = "`".repeat(3)
  const page = [
    "# Title",
    `${fence}ts`,
    "// file: a.ts",
    "export const a: number = 1",
    fence,
    "text",
    `${fence}ts no-run layers`,
    'import { a } from "./a.ts"',
    "console.log(a)",
    fence,
    `${fence}text`,
    "nonsense(",
    fence,
    `${fence}sh`,
    "npm test",
    fence,
    "- item",
    `  ${fence}ts`,
    "  console.log(1 + 1) // prints: 2",
    `  ${fence}`
  ].join("\n")

  it("finds the code blocks, their names and their expected output", () => {
    expect(snippetsOf("docs/x.md", page)).toMatchObject([
      { where: "docs/x.md:2", file: "docs/x/a.ts", runs: true, prints: undefined },
      { where: "docs/x.md:7", file: "docs/x/line-7.ts", runs: false, reason: "layers" },
      { where: "docs/x.md:18", file: "docs/x/line-18.ts", runs: true, prints: ["2"] }
    ])
  })

  it("rejects a wrong type, and a duplicate file name", async () => {
    const wrong = page.replace(": number", ": string")
    expect((await checkSnippets(snippetsOf("docs/x.md", wrong), `wrong-${currentRuntimeName}`)).output).toContain(
      "TS2322"
    )
    expect((await checkSnippets(snippetsOf("docs/x.md", page + "\n" + page))).output).toContain("docs/x.md:22: second")
  }, compilerTime_ms)

  it("rejects a block that fails or prints something else", async () => {
    const bad = ["throw new Error('no')", "console.log(3) // prints: 2"].map((code) => `${fence}ts\n${code}\n${fence}`)
    const found = snippetsOf("docs/bad.md", bad.join("\n"))
    const folder = writeSnippets(found, `bad-${currentRuntimeName}`)
    for (const snippet of found) await expect(verify(snippet, folder)).rejects.toThrow("docs/bad.md")
    expect(found).toHaveLength(2)
  }, runTime_ms)

  it("runs many examples in one process, and attributes their output until one of them hangs", async () => {
    const programs = [
      "console.log(1)",
      "throw new Error('no')",
      "setTimeout(() => console.log(3), 1)",
      "await new Promise(() => {})",
      "import process from 'node:process'\nprocess.exit(1)",
      "console.log(6)"
    ].map((code) => `${fence}ts\n${code}\n${fence}`)
    const found = snippetsOf("docs/many.md", programs.join("\n"))
    const ended = await runSnippets(found, writeSnippets(found, `many-${currentRuntimeName}`))
    expect(found.map((one) => linesOf(ended.get(one) ?? { code: 1, output: "" }))).toEqual([
      ["1"],
      [],
      ["3"],
      [],
      [],
      []
    ])
  }, runTime_ms)
})
