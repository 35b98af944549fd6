// Nightly only.
// The steps of docs/start.md that change the first program. test/package/clone.real.test.ts runs the unchanged program.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { dirname, join } from "node:path"
import { textOf } from "../../scripts/manual.ts"
import { findRuntime } from "../../scripts/runtimes.ts"
import { checkSnippets, type Snippet, snippetsOf, writeSnippets } from "../../scripts/snippets.ts"
import { run } from "../../scripts/run.ts"
import { startServers, withEtcd } from "../adapters/etcd/servers.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { needing, onNode } from "../support/needs.ts"
import { assertKeepsCounting, makePortReplacer, Terminal } from "../support/terminals.ts"

const TIMEOUT_MS = 240_000

const page = textOf("start")
const { command } = findRuntime("node")!

type Edit = readonly [before: string, after: string]

const [toEtcd, toDurable, toDatabase] = [...page.matchAll(/^```diff\n(.*?)^```/gms)].map(([, diff]): Edit => {
  const linesWith = (sign: string): string =>
    diff!.split("\n").filter((line) => line.startsWith(sign)).map((line) => line.slice(1)).join("\n")
  return [linesWith("-"), linesWith("+")]
}) as [Edit, Edit, Edit]

const testWithDatabase: Edit = ["{ database: false }", "{}"]
const toReporting: Edit = [
  'import { Counter, Counters, Live } from "./counter.ts"\n\nconst count =',
  'import { Counter, Counters } from "./counter.ts"\nimport { Live } from "./reporting.ts"\n\nconst count ='
]

/** Applies the edits to the page's files, checks their types, and returns a function that starts a node. */
const prepare = async (...edits: ReadonlyArray<Edit>) => {
  const withFreePorts = await makePortReplacer()
  const edited = edits.reduce((snippets, [before, after]): Array<Snippet> => {
    assert.lengthOf(snippets.filter(({ code }) => code.includes(before)), 1, before)
    return snippets.map((one) => ({ ...one, code: one.code.replace(before, () => after) }))
  }, snippetsOf("start.md", page)).map((one) => ({ ...one, code: withFreePorts(one.code) }))
  assert.strictEqual((await checkSnippets(edited, "tutorial")).output, "")
  const folder = join(writeSnippets(edited, "tutorial"), "start")
  return {
    folder,
    open: (port: number) => new Terminal(withFreePorts(`node main.ts ${port}`), folder, dirname(command))
  }
}

const assertSurvivesRestart = async (open: (port: number) => Terminal): Promise<void> => {
  const terminals = [open(4101), open(4102)]
  for (const terminal of terminals) await terminal.nextCount()
  await Promise.all(terminals.map((terminal) => terminal.kill()))
  assert.isAbove(await open(4101).nextCount(), Math.max(...terminals.flatMap(({ counts }) => counts)))
}

needing(onNode).describe("the tutorial", () => {
  needing(withEtcd).live(
    "keeps counting on etcd, and then adds a database",
    () =>
      Effect.flatMap(startServers(), ({ endpoints }) =>
        Effect.promise(async () => {
          const onEtcd: ReadonlyArray<Edit> = [toEtcd, ["http://127.0.0.1:2379", endpoints[0]!]]
          await assertKeepsCounting((await prepare(...onEtcd)).open)
          await assertSurvivesRestart((await prepare(...onEtcd, toDurable, toDatabase)).open)
        })),
    TIMEOUT_MS
  )

  it("keeps the count in a database when all nodes are killed, and passes its test", async () => {
    const { folder, open } = await prepare(toDurable, toDatabase, testWithDatabase)
    await assertSurvivesRestart(open)
    const { code, output } = await run(command, ["--test", join(folder, "counter.test.ts")], { capture: true })
    assert.strictEqual(code, 0, output)
  }, TIMEOUT_MS)

  needing(withPostgres).live(
    "keeps counting on PostgreSQL, where the nodes find each other without peers",
    () =>
      Effect.flatMap(startServer(), ({ url }) =>
        Effect.promise(async () => {
          const toUrl: Edit = ['"counters.db"', JSON.stringify(url)]
          const peersToSecret: Edit = [toEtcd[0], '  secret: "the same secret on all nodes of the tutorial"']
          await assertKeepsCounting((await prepare(toDurable, toDatabase, toUrl, peersToSecret)).open)
        })),
    TIMEOUT_MS
  )

  it("uses a service in a handler", async () => {
    const terminal = (await prepare(toDurable, toDatabase, toReporting)).open(4101)
    await terminal.until("the report", () => terminal.output.includes("visits reached 5"))
  }, TIMEOUT_MS)
})
