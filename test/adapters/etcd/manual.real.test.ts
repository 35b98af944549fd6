// Nightly only.
// The examples of docs/layers.md and docs/testing.md that swap backends, with the page's commands and a real etcd.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { root } from "../../../scripts/run.ts"
import { findRuntime, type RuntimeName } from "../../../scripts/runtimes.ts"
import { findSnippets, writeSnippets } from "../../../scripts/snippets.ts"
import { freePort } from "../../cluster/proxy.ts"
import { needing, onNode } from "../../support/needs.ts"
import { verify } from "../../support/snippets.ts"
import { startServers, withEtcd } from "./servers.ts"

const snippets = findSnippets()

/** Starts an etcd, and writes the pages' files with its address and with free ports. Returns their folder. */
const prepare = Effect.fnUntraced(function* () {
  const { endpoints } = yield* startServers()
  const ports = { 2379: new URL(endpoints[0]!).port, 4100: yield* freePort, 4101: yield* freePort }
  const ours = (code: string): string =>
    code.replaceAll(/:(2379|4100|4101)\b/g, (_, port: keyof typeof ports) => `:${ports[port]}`)
  const files = snippets.filter(({ file }) => /^docs\/(layers|testing)\//.test(file))
  return writeSnippets(files.map((one) => ({ ...one, code: ours(one.code) })), "etcd")
})

const assertPrints = (name: string, folder: string): Effect.Effect<void> =>
  Effect.promise(() => verify(snippets.find(({ file }) => file === `docs/layers/${name}`)!, folder))

const assertThreePass = ([runtime, ...args]: ReadonlyArray<string>, cwd: string): void => {
  const options = { cwd, encoding: "utf8", timeout: 90_000, env: { ...process.env, NO_COLOR: "1" } } as const
  const { status, stderr, stdout } = spawnSync(findRuntime(runtime as RuntimeName)!.command, args, options)
  assert.strictEqual(status, 0, stdout + stderr)
  assert.match(stdout + stderr, /\b3 pass|\bpass 3\b/)
}

needing(onNode, withEtcd).describe("the manual's examples on etcd", () => {
  it("are all run here", () => {
    assert.deepStrictEqual(
      snippets.filter(({ reason }) => reason === "etcd").map(({ file }) => file),
      ["docs/layers/both.ts", "docs/testing/backends.test.ts"]
    )
  })

  it.live("run two sworms on two backends", () =>
    Effect.flatMap(prepare(), (folder) => assertPrints("both.ts", folder)))

  it.live("pass one test on three setups", () =>
    Effect.map(prepare(), (folder) => {
      const cwd = join(folder, "docs/testing")
      // Node loads Sworm's sources faster than vitest transforms them
      const config = "export default { test: { server: { deps: { external: [/mod.ts$/] } } } }"
      writeFileSync(join(cwd, "vitest.config.mjs"), config)
      assertThreePass(
        ["node", join(root, "node_modules/vitest/vitest.mjs"), "run", "backends", "--testTimeout=30000"],
        cwd
      )
    }))
})
