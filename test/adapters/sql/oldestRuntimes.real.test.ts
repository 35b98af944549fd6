// Nightly only.
// The SQLite store on the oldest runtimes that the docs name.
import { execFile } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { promisify } from "node:util"
import { assert } from "vitest"
import { root } from "../../../scripts/run.ts"
import { needing, onLinux, onNode } from "../../support/needs.ts"
import { oldestRuntimes } from "../../support/oldestRuntimes.ts"

const run = promisify(execFile)
const LOCKED_MS = 500

for (const { install, name, need, version } of oldestRuntimes) {
  const flags = name === "deno" ? ["run", "-A"] : []
  needing(onNode, onLinux, need).it(
    `${name} ${version} waits for a lock, and keeps due times over a restart`,
    async ({ onTestFinished }) => {
      const [{ build }, { DatabaseSync }] = [await import("esbuild"), await import("node:sqlite")]
      const cwd = mkdtempSync(join(tmpdir(), "sworm-oldest-"))
      onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
      const command = join(install(cwd), name)
      const [file, outfile] = [join(cwd, "store.db"), join(cwd, "program.mjs")]
      await build({
        entryPoints: [join(root, "test/adapters/sql/reopener.ts")],
        outfile,
        bundle: true,
        format: "esm",
        platform: "node"
      })

      const write = async (key: string, dueMs: number): Promise<string> => {
        const options = { cwd, timeout: 60_000, env: { ...process.env, DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1" } }
        const running = run(command, [...flags, outfile, file, key, `${dueMs}`], options)
        const { stdin, stdout } = running.child
        stdout!.once("data", () => {
          const other = new DatabaseSync(file)
          other.exec("BEGIN IMMEDIATE")
          stdout!.once("data", () => setTimeout(() => other.close(), LOCKED_MS))
          stdin!.end("\n")
        })
        return (await running).stdout
      }
      assert.include(await write("a", 1_800_000_000_001), "due 1800000000001.")
      assert.include(await write("b", 2 ** 32 + 1), "due 4294967297,1800000000001.")
    },
    300_000
  )
}
