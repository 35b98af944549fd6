// Nightly only.
// Builds the package, and checks that runtimes load its chunks while bundlers get a file for each module.
import { execFileSync } from "node:child_process"
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { beforeAll, describe, expect, it } from "vitest"
import { makeConsumer } from "../../scripts/package/consumer.ts"
import { root, runScript } from "../../scripts/run.ts"
import { findRuntime, type RuntimeName, runtimeNames } from "../../scripts/runtimes.ts"
import { needing, onNode } from "../support/needs.ts"
import { counter } from "./projects.ts"

const timeout = 180_000
const PACKAGE = "./node_modules/@sworm/sworm"

needing(onNode).describe("the built package", () => {
  let folder: string

  const read = (path: string): string => readFileSync(join(folder, path), "utf8")
  const exec = (command: string, args: ReadonlyArray<string>): string =>
    execFileSync(command, args, { cwd: folder, encoding: "utf8", stdio: "pipe", timeout }).trim()

  const runFile = (name: RuntimeName, file: string, ...args: ReadonlyArray<string>): string => {
    const { argsFor, command } = findRuntime(name)!
    return exec(command, argsFor(file, args))
  }

  const evaluate = (name: RuntimeName, program: string): string => {
    writeFileSync(join(folder, "program.mjs"), program)
    return runFile(name, "program.mjs")
  }

  /** Returns the URLs of all modules that Node loads for these imports. */
  const loadedBy = (...specifiers: ReadonlyArray<string>): Array<string> =>
    evaluate(
      "node",
      `
      import { registerHooks } from "node:module"
      registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) })
      for (const specifier of ${JSON.stringify(specifiers)}) await import(specifier)`
    ).split("\n")

  /** This program prints the stack of an error that is thrown while `Process.make` reads its options. */
  const printStack = `
    const { Process } = await import("@sworm/sworm")
    try {
      Process.make("A", { get protocol() { throw new Error("thrown") } })
    } catch (error) {
      console.log(error.stack)
    }`

  beforeAll(async () => {
    const { code, output } = await runScript("scripts/build.ts", [], { capture: true, timeout })
    expect(code, output).toBe(0)
    folder = makeConsumer("chunks")
  }, timeout)

  it("loads few modules besides those of Effect", { timeout }, () => {
    const ofEffect = new Set(loadedBy("effect", "effect/rpc"))
    const added = loadedBy("@sworm/sworm").filter((url) => !ofEffect.has(url))
    expect(added.length, added.join("\n")).toBeLessThan(70)
  })

  it("has shared code in one chunk only, and no source maps", () => {
    const files = readdirSync(join(folder, PACKAGE), { recursive: true, encoding: "utf8" })
    const chunks = files.filter((path) => /^chunks\/.*\.js$/.test(path)).map((path) => read(join(PACKAGE, path)))
    expect(chunks.filter((chunk) => chunk.includes("class Directory {"))).toHaveLength(1)
    expect(chunks.filter((chunk) => chunk.includes("sourceMappingURL"))).toEqual([])
    expect(files.filter((path) => path.endsWith(".map"))).toEqual([])
  })

  describe.each(runtimeNames)("on %s", { timeout }, (name) => {
    it("resolves every entry to a chunk, with the exports and class names of its module", () => {
      evaluate(
        name,
        `
        import assert from "node:assert"
        const shapeOf = (namespace) => Object.fromEntries(Object.entries(namespace).map(([key, value]) => [
          key,
          value?.[Symbol.toStringTag] === "Module" ? shapeOf(value) : value?.prototype ? value.name : typeof value
        ]))
        for (const [subpath, { module }] of Object.entries(${read(`${PACKAGE}/package.json`)}.exports)) {
          if (module === undefined) continue
          const specifier = "@sworm/sworm" + subpath.slice(1)
          assert.match(import.meta.resolve(specifier), /sworm.chunks/)
          assert.deepStrictEqual(shapeOf(await import(specifier)), shapeOf(await import("${PACKAGE}/" + module)))
        }`
      )
    })

    it("names the function in a stack trace", () => {
      expect(evaluate(name, printStack)).toMatch(/at (\w+\.)?make\b.*@sworm\/sworm\/.*\.js:\d+/)
    })

    it("runs a durable counter, with the worker thread of SQLite", () => {
      writeFileSync(
        join(folder, "counter.ts"),
        counter.replace("backends.memory", "backends.sqlite").replace("counters.db", `${name}.db`)
      )
      expect(runFile(name, "counter.ts")).toMatch(/^42$/m)
    })

    it("runs the sworm command", () => {
      const { bin } = JSON.parse(read(`${PACKAGE}/package.json`))
      expect(read(join(PACKAGE, bin.sworm))).toMatch(/^#!/)
      expect(runFile(name, join(PACKAGE, bin.sworm), "--version")).toMatch(/^sworm v\S+$/)
    })
  })

  it("runs the entry `cli` as a program in Deno", { timeout }, () => {
    expect(runFile("deno", `${PACKAGE}/chunks/adapters/cli/mod.js`, "--version")).toMatch(/^sworm v\S+$/)
  })

  it.each([
    "esbuild --bundle --format=esm --platform=browser --outfile=out.js",
    "esbuild --bundle --format=esm --platform=node --outfile=out.js",
    "rolldown --platform browser --file out.js",
    "bun build --outfile out.js"
  ])("gives a file for each module to %s", { timeout }, (line) => {
    const [bundler, ...args] = line.split(" ")
    // A bundler that selects the chunks fails in this copy of the package.
    const cwd = makeConsumer("without-chunks")
    rmSync(join(cwd, PACKAGE, "chunks"), { recursive: true })
    writeFileSync(join(cwd, "page.js"), 'import { Process } from "@sworm/sworm"\nconsole.log(Process.make)')
    execFileSync(join(root, "node_modules/.bin", bundler!), [...args, "page.js"], { cwd, stdio: "pipe", timeout })
    expect(readFileSync(join(cwd, "out.js"), "utf8")).toContain("sworm/Process")
  })
})
