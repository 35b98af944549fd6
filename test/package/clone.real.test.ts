// Follows the README to the letter: a clone in the project's folder, three files, and the commands of one runtime.
// Needs npm's registry.
import { assert, beforeAll, it } from "vitest"
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../../scripts/run.ts"
import { runtimeNames } from "../../scripts/runtimes.ts"
import { needing, onNode } from "../support/needs.ts"
import { blocksOf, commandOf, readmeFiles, timeout_ms, useProjects } from "./projects.ts"

const { place, sh } = useProjects()

const [forDeno = "", forBun = "", forNode = ""] = blocksOf("README.md", "Install")

/** Prints a hash of the history of the README's test on each backend. */
const HISTORIES = `
  import { TestCluster } from "./sworm/adapters/testing/mod.ts"
  import { Counter, Counters, Live } from "./counter.ts"
  for (const backend of TestCluster.backends) {
    await TestCluster.run(Live, { backend, seed: 7 }, function* (cluster) {
      const counter = cluster.client(Counters).ensure(Counter, "home", {})
      yield* counter.Add()
      yield* cluster.kill(yield* cluster.nodeOf(Counters, "home"))
      console.log(backend, String(yield* counter.Add()), String(cluster.world.trace.hash))
    })
  }`

/** Imports each module by its path and by its name. The omitted modules need packages that the user has to install. */
const ALL_MODULES = [
  ...["backend", "cli", "discovery", "inbox", "observe", "postgres", "projection", "remote", "room", "setup"],
  ...["snapshots", "sql", "web", "workflow"]
].map((name) => `export * as ${name} from "./sworm/adapters/${name}/mod.ts"`).join("\n") + `
  import { Sworm } from "@sworm/sworm"
  import { layer } from "@sworm/sworm/setup"
  import * as ByPath from "./sworm/mod.ts"
  console.log(String(Sworm === ByPath.Sworm), typeof layer)`

/** Runs commands in a project, with no other runtime on the path. */
const withOnly = (runtime: string, commands: string): string =>
  sh(runtime, `exec 2>&1; export NO_COLOR=1 PATH="${join(place, `only-${runtime}`)}"\n${commands}`)

const assertRunsAndPasses = (output: string): void => {
  assert.match(output, /^1\nhome$/m)
  assert.match(output, /\b3 pass|\bpass 3\b/)
  assert.notMatch(output, /warn/i)
}

needing(onNode).describe("a clone in the project's folder", () => {
  beforeAll(() => {
    for (const runtime of runtimeNames) {
      sh("", `git clone --quiet --depth 1 "file://${root}" ${runtime}/sworm`)
      for (const [name, text] of readmeFiles) writeFileSync(join(place, runtime, name), text)
      mkdirSync(join(place, `only-${runtime}`))
      symlinkSync(commandOf(runtime), join(place, `only-${runtime}`, runtime))
      symlinkSync("/bin/cat", join(place, `only-${runtime}/cat`))
    }
  }, timeout_ms)

  it("has the same files in the README and on the install page", () => {
    const withoutLastLine = (commands: string): string => commands.replace(/.*\n$/, "")
    assert.deepStrictEqual(
      blocksOf("docs/install.md", "Import mod.ts").slice(0, 3),
      [forDeno, forBun, forNode].map(withoutLastLine)
    )
  })

  it("has a test of at most twelve lines besides its imports", () => {
    const lines = readmeFiles.get("counter.test.ts")!.split("\n")
    assert.isAtMost(lines.filter((line) => !/^(import |\/\/|$)/.test(line)).length, 12)
  })

  it("runs, is tested and is checked with only Deno", () => {
    assertRunsAndPasses(withOnly("deno", forDeno))
    writeFileSync(join(place, "deno/all.ts"), ALL_MODULES)
    assert.match(withOnly("deno", "deno check && deno run -A all.ts"), /^true function$/m)
    assert.match(withOnly("deno", "deno run -A @sworm/sworm/cli --version"), /^sworm v/m)
  }, timeout_ms)

  it("runs, is tested and is checked with only Bun", () => {
    writeFileSync(join(place, "bun/all.ts"), ALL_MODULES)
    assertRunsAndPasses(withOnly("bun", forBun))
    assert.match(withOnly("bun", "bun all.ts"), /^true function$/m)
    assert.match(withOnly("bun", "bun sworm/adapters/cli/main.ts --version"), /^sworm v/m)
    assert.isFalse(existsSync(join(place, "bun/node_modules/ws")))
  }, timeout_ms)

  it("runs and is tested with Node, and with Vitest", () => {
    assertRunsAndPasses(sh("node", forNode))
    assertRunsAndPasses(sh("node", "node main.ts && node --test counter.test.ts"))
    assert.match(sh("node", "node sworm/adapters/cli/main.ts --version"), /^sworm v/m)
    const test = readmeFiles.get("counter.test.ts")!.replace("node:test", "vitest")
    writeFileSync(join(place, "node/vitest.test.ts"), test)
    symlinkSync(join(root, "node_modules/vitest"), join(place, "node/node_modules/vitest"))
    assert.match(sh("node", "NO_COLOR=1 node node_modules/vitest/vitest.mjs run ./vitest.test.ts"), /Tests +3 passed/)
  }, timeout_ms)

  it("gives a seed the same history on all three runtimes", () => {
    const [first, ...others] = runtimeNames.map((runtime) => {
      writeFileSync(join(place, runtime, "histories.ts"), HISTORIES)
      return withOnly(runtime, `${runtime} histories.ts`)
    })
    assert.match(first!, /^gossip 2 \w+\netcd 2 \w+\npostgres 2 \w+\n$/)
    assert.deepStrictEqual(others, [first, first])
  }, timeout_ms)
})
