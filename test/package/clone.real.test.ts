// Follows the README to the letter, with only one runtime and in a project that has its own settings. Then does the same
// for a clone that is imported by its path, as the install page describes. Needs npm's registry.
import { assert, beforeAll, describe, it } from "vitest"
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../../scripts/run.ts"
import { type RuntimeName, runtimeNames } from "../../scripts/runtimes.ts"
import { needing, onNode } from "../support/needs.ts"
import {
  blocksOf,
  commandOf,
  fromCloneInProject,
  readmeCommands,
  readmeFiles,
  timeout_ms,
  useProjects
} from "./projects.ts"

const { assertRunsInTwoTerminals, place, sh, writeFiles } = useProjects()

const installPage = readFileSync(join(root, "docs/install.md"), "utf8")
const [byPathForDeno = "", byPathForBun = "", byPathForNode = "", pathsForBun = ""] = blocksOf(
  "docs/install.md",
  "Import mod.ts"
).map((block) => block.trimEnd())

/** The files that a project has before it installs Sworm. */
const OWN_SETTINGS: Readonly<Record<string, string>> = {
  "package.json": '{ "name": "mine", "scripts": { "mine": "echo mine" } }',
  "deno.json": '{ "tasks": { "mine": "echo mine" } }',
  "tsconfig.json": JSON.stringify({
    compilerOptions: {
      ...{ strict: true, noEmit: true, skipLibCheck: true, module: "preserve", allowImportingTsExtensions: true },
      ...{ types: ["node"], paths: { mine: ["./mine.ts"] } }
    }
  }),
  "bunfig.toml": 'define = { MINE = "true" }'
}

/** Prints a hash of the history of the README's test on each backend. */
const HISTORIES = `
  import { TestCluster } from "@sworm/sworm/testing"
  import { Counter, Counters, Live } from "./counter.ts"
  for (const backend of TestCluster.backends) {
    await TestCluster.run(Live, { backend, seed: 7 }, function* (cluster) {
      const counter = cluster.client(Counters).ensure(Counter, "home", {})
      yield* counter.Add()
      yield* cluster.kill(yield* cluster.nodeOf(Counters, "home"))
      console.log(backend, String(yield* counter.Add()), String(cluster.world.trace.hash))
    })
  }`

/** Imports each module by its name. The omitted modules need packages that the user has to install. */
const ALL_MODULES = [
  ...["backend", "cli", "discovery", "inbox", "observe", "postgres", "projection", "remote", "room", "setup"],
  ...["snapshots", "sql", "web", "workflow"]
].map((name) => `export * as ${name} from "@sworm/sworm/${name}"`).join("\n")

const PRINT_ENTRY = 'console.log(import.meta.resolve("@sworm/sworm"))'

const COMPARE_IMPORTS = `
  import { Sworm } from "@sworm/sworm"
  import { layer } from "@sworm/sworm/setup"
  import * as ByPath from "./sworm/mod.ts"
  console.log(String(Sworm === ByPath.Sworm), typeof layer)`

/** A folder that has only the runtime and Git, for the variable PATH. */
const pathWithOnly = (runtime: RuntimeName): string => join(place, `only-${runtime}`)

const withOnly = (runtime: RuntimeName, project: string, commands: string): string =>
  sh(project, `exec 2>&1; export NO_COLOR=1 PATH="${pathWithOnly(runtime)}"\n${commands}`)

const assertOneTestPasses = (output: string): void => {
  assert.match(output, /\b1 pass|\bpass 1\b/)
  assert.notMatch(output, /warn/i)
}

const addSettings = (file: string, settings: object): void => {
  const path = join(place, file)
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, "utf8")), ...settings }))
}

beforeAll(() => {
  for (const runtime of runtimeNames) {
    mkdirSync(pathWithOnly(runtime))
    symlinkSync(commandOf(runtime), join(pathWithOnly(runtime), runtime))
    symlinkSync(sh("", "command -v git").trim(), join(pathWithOnly(runtime), "git"))
  }
})

needing(onNode).describe("[U6] the README, in a project that has its own settings", () => {
  beforeAll(() => void sh("", `git clone --quiet --depth 1 "file://${root}" sworm`), timeout_ms)

  it("has the lines of the install page", () => {
    assert.deepStrictEqual(
      blocksOf("docs/install.md", "Install"),
      (["deno", "bun", "node"] as const).map((runtime) => `${readmeCommands[runtime].install}\n`)
    )
  })

  it("has a test of at most twelve lines besides its imports", () => {
    const lines = readmeFiles.get("counter.test.ts")!.split("\n")
    assert.isAtMost(lines.filter((line) => !/^(import |\/\/|$)/.test(line)).length, 12)
  })

  describe.for(
    [
      ["deno", "deno check", "deno run -A @sworm/sworm/cli", /^file:.*\/sworm\/mod\.ts$/m],
      [
        "bun",
        "bun add --dev @types/node && bun check",
        "bun node_modules/@sworm/sworm/adapters/cli/main.ts",
        /mod\.ts$/m
      ]
    ] as const
  )("with only %s", ([runtime, check, command, entry]) => {
    beforeAll(() => {
      writeFiles(runtime, [...Object.entries(OWN_SETTINGS), ...readmeFiles])
      withOnly(runtime, runtime, readmeCommands[runtime].install)
    }, timeout_ms)

    it("keeps the project's settings", () => {
      for (const [name, before] of Object.entries(OWN_SETTINGS)) {
        const after = readFileSync(join(place, runtime, name), "utf8")
        if (name === "package.json" || name === "deno.json") assert.deepInclude(JSON.parse(after), JSON.parse(before))
        else assert.strictEqual(after, before)
      }
    })

    it("passes the test", () => {
      assertOneTestPasses(withOnly(runtime, runtime, readmeCommands[runtime].test))
    }, timeout_ms)

    it("counts in two terminals, through kill -9 and Ctrl+C", async () => {
      const { end } = await assertRunsInTwoTerminals(runtime, readmeCommands[runtime].run, pathWithOnly(runtime))
      assert.strictEqual(end, 0)
    }, timeout_ms)

    it("provides the clone's mod.ts, the other modules with their types, and the command", () => {
      writeFiles(runtime, [["all.ts", `${ALL_MODULES}\n${PRINT_ENTRY}`]])
      const run = readmeCommands[runtime].run.replace("main.ts", "all.ts")
      assert.match(withOnly(runtime, runtime, `${check} && ${run}`), entry)
      assert.match(withOnly(runtime, runtime, `${command} --version`), /^sworm v/m)
    }, timeout_ms)
  })
})

needing(onNode).describe("a clone in the project's folder, imported by its path", () => {
  const projectOf = (runtime: RuntimeName): string => `by-path-${runtime}`
  const inProject = (runtime: RuntimeName, commands: string): string => withOnly(runtime, projectOf(runtime), commands)

  beforeAll(() => {
    for (const runtime of runtimeNames) {
      sh("", `git clone --quiet --depth 1 "file://${root}" ${projectOf(runtime)}/sworm`)
      const files = [...readmeFiles, ["histories.ts", HISTORIES] as const]
      writeFiles(projectOf(runtime), files.map(([name, code]) => [name, fromCloneInProject(code)]))
      writeFiles(projectOf(runtime), [["compare.ts", COMPARE_IMPORTS]])
    }
  }, timeout_ms)

  const [, exclude = ""] = /`tsconfig\.json` \| `(.*)`/.exec(installPage) ?? []

  it("is tested with only Deno", () => {
    inProject("deno", byPathForDeno)
    addSettings(`${projectOf("deno")}/deno.json`, JSON.parse(`{ ${exclude} }`))
    assertOneTestPasses(inProject("deno", "deno test --no-check"))
    assert.match(inProject("deno", "deno run -A compare.ts"), /^true function$/m)
  }, timeout_ms)

  it("is tested with only Bun", () => {
    const [, ignore = ""] = /`bunfig\.toml` \| `(.*)`/.exec(installPage) ?? []
    const tsconfig = `{ ${exclude}, "compilerOptions": { "paths": ${pathsForBun} } }`
    writeFiles(projectOf("bun"), [["bunfig.toml", ignore], ["tsconfig.json", tsconfig]])
    inProject("bun", byPathForBun)
    assertOneTestPasses(inProject("bun", "bun test"))
    assert.match(inProject("bun", "bun compare.ts"), /^true function$/m)
    assert.match(inProject("bun", "bun sworm/adapters/cli/main.ts --version"), /^sworm v/m)
    assert.isFalse(existsSync(join(place, projectOf("bun"), "node_modules/ws")))
  }, timeout_ms)

  it("is tested with Node, and with Vitest", () => {
    const project = projectOf("node")
    writeFiles(project, [["package.json", '{ "type": "module" }']])
    sh(project, byPathForNode)
    assertOneTestPasses(sh(project, "node --test counter.test.ts"))
    assert.match(sh(project, "node sworm/adapters/cli/main.ts --version"), /^sworm v/m)
    writeFiles(project, [[
      "vitest.test.ts",
      fromCloneInProject(readmeFiles.get("counter.test.ts")!).replace("node:test", "vitest")
    ]])
    symlinkSync(join(root, "node_modules/vitest"), join(place, project, "node_modules/vitest"))
    assert.match(sh(project, "NO_COLOR=1 node node_modules/vitest/vitest.mjs run ./vitest.test.ts"), /Tests +1 passed/)
  }, timeout_ms)

  it("gives a seed the same history on all three runtimes", () => {
    // The comparison omits the error output, where a busy machine may report that the test is slow.
    const [first, ...others] = runtimeNames.map((runtime) =>
      sh(projectOf(runtime), `NO_COLOR=1 PATH="${pathWithOnly(runtime)}" ${runtime} histories.ts`)
    )
    assert.match(first!, /^gossip 2 \w+\netcd 2 \w+\npostgres 2 \w+\n$/)
    assert.deepStrictEqual(others, [first, first])
  }, timeout_ms)
})
