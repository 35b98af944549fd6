// The README's program compiles and counts, on any operating system. test/package/clone.real.test.ts installs it as the
// README says, and `docs.real.test.ts` has the examples of all other pages.
import { describe, expect, it, onTestFinished } from "vitest"
import { join } from "node:path"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { checkSnippets, findSnippets, writeSnippets } from "../../scripts/snippets.ts"
import { Server } from "../examples/server.ts"
import { compilerTime_ms, isOfReadme } from "../support/snippets.ts"
import { makePortReplacer } from "../support/terminals.ts"

describe("the README's program", () => {
  const snippets = findSnippets().filter(isOfReadme)

  it("passes the type checker", async () => {
    expect((await checkSnippets(snippets, `types-readme-${currentRuntimeName}`)).output).toBe("")
  }, compilerTime_ms)

  it("counts", async () => {
    const withFreePorts = await makePortReplacer()
    const files = snippets.map((snippet) => ({ ...snippet, code: withFreePorts(snippet.code) }))
    const node = new Server(join(writeSnippets(files, `readme-${currentRuntimeName}`), "README/main.ts"))
    onTestFinished(async () => void await node.stop("SIGKILL"))
    await node.says(/counting in PID \d+.*: 1\r?\n.*: 2\r?\n/s)
  }, compilerTime_ms)
})
