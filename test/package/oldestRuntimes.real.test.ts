// Follows the README on the oldest version of each runtime. Node imports the clone by its path here, because npm takes
// minutes to build the package. install.real.test.ts covers that installation. Needs npm's registry.
import { assert, beforeAll, it } from "vitest"
import { delimiter, join } from "node:path"
import process from "node:process"
import { root } from "../../scripts/run.ts"
import { needing, onNode } from "../support/needs.ts"
import { oldestRuntimes } from "../support/oldestRuntimes.ts"
import {
  blocksOf,
  fromCloneInProject,
  readmeCommands,
  readmeFiles,
  timeout_ms,
  useEsModules,
  useProjects
} from "./projects.ts"

const { assertRunsInTwoTerminals, place, sh, writeFiles } = useProjects()

const byPathForNode = /^npm install .*/m.exec(blocksOf("docs/install.md", "Import mod.ts").join(""))![0]

for (const { install, name, need: withOldestRuntime, version } of oldestRuntimes) {
  needing(onNode, withOldestRuntime).describe(`${name} ${version}`, () => {
    const [home, commands] = [`${name}-${version}`, readmeCommands[name]]
    const project = `${home}/app`
    let folder: string
    const inProject = (line: string): string => sh(project, `exec 2>&1; export NO_COLOR=1\n${line}`, folder)

    beforeAll(() => {
      const isByPath = name === "node"
      writeFiles(project, [...readmeFiles].map(([file, code]) => [file, isByPath ? fromCloneInProject(code) : code]))
      folder = install(join(place, `${home}-runtime`))
      assert.match(inProject(`${name} --version`), new RegExp(`${version}\\b`))
      sh(isByPath ? project : home, `git clone --quiet --depth 1 "file://${root}" sworm`)
      inProject(isByPath ? `${byPathForNode} && ${useEsModules}` : commands.install)
    }, timeout_ms)

    it("passes the README's test", () => {
      assert.match(inProject(commands.test), /\b1 pass|\bpass 1\b/)
    }, timeout_ms)

    it("has a SQLite without the WAL-reset bug, which can corrupt a file that two nodes share", () => {
      const program = `
        const { Database, DatabaseSync = Database } = await import("${name === "bun" ? "bun" : "node"}:sqlite")
        console.log(new DatabaseSync(":memory:").prepare("SELECT sqlite_version() AS version").get().version)`
      writeFiles(project, [["sqlite.mjs", program]])
      const sqlite = sh(project, commands.run.replace("main.ts", "sqlite.mjs"), folder).trim()
      assert.match(sqlite, /^3\.\d+\.\d+$/)
      // The first version with the fix is named at https://sqlite.org/wal.html#walresetbug.
      assert.isAtLeast(sqlite.localeCompare("3.51.3", "en", { numeric: true }), 0, `SQLite ${sqlite}`)
    }, timeout_ms)

    it("counts in two terminals, through kill -9 and Ctrl+C", async () => {
      await assertRunsInTwoTerminals(project, commands.run, `${folder}${delimiter}${process.env["PATH"]}`)
    }, timeout_ms)

    it("keeps the contexts of requests out of live lists and other shared code", () => {
      const program = join(root, "test/adapters/web/contexts/program.ts")
      const output = sh(project, commands.run.replace("main.ts", `"${program}"`), folder)
      const sightings = JSON.parse(output) as Record<string, Array<string>>
      assert.deepStrictEqual(sightings["query's read"], ["nothing"])
      assert.deepStrictEqual(sightings["allow of a query"], ["its user"])
      assert.sameMembers([...new Set(Object.values(sightings).flat())], ["nothing", "its user", "the starter"])
    }, timeout_ms)
  })
}
