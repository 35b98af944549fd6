// Nightly only.
// The recommended cluster, with `Setup` and `keepMajority`, keeps its states through ordinary crashes and deploys.
import { afterAll, assert } from "@effect/vitest"
import { Effect } from "effect"
import { becomes } from "./wait.ts"
import { formCluster, type Library, seesStatus, startCluster, startLibrary } from "./library/libraries.ts"
import type { Title } from "./library/library.ts"
import { needing, onNode } from "../support/needs.ts"
import { survivors, three, timeout_ms } from "./harness.ts"
import { named } from "./load.ts"
import { freeAddress } from "./proxy.ts"

const [deno, bun] = three
const CRASHING_IDS = named("crash", 6)

/** Books have no snapshots, so they stay on nodes that are never killed. Replicated books also move to each crashing node. */
const TITLES: ReadonlyArray<Title> = [
  ...["node-a", "node-b"].flatMap((id) => named("book", 5).map((name) => ({ name: `${name}@${id}` }))),
  ...["node-a", "node-b", "node-c", ...CRASHING_IDS].map((id) => ({ name: `copy@${id}`, type: "Replicated" as const }))
]

needing(onNode).live(
  "three nodes on Deno and Bun keep every state through a crash loop, a kill of the oldest, and a rolling deploy",
  () =>
    Effect.gen(function* () {
      const sworm = "Majority"
      // The oldest node is the one that is killed later.
      const [c] = yield* startCluster(["node-c"], () => ({ sworm, runtime: deno }))
      const a = yield* startLibrary("node-a", { sworm, beside: [c], runtime: deno })
      const b = yield* startLibrary("node-b", { sworm, beside: [a, c], runtime: bun })
      yield* formCluster([a, b, c])
      for (const title of TITLES) yield* a.ask("register", title)
      const lines: Array<string> = []
      const appendToAll = Effect.fnUntraced(function* (node: Library, line: string) {
        lines.push(line)
        const append = (title: Title) => Effect.map(node.ask("append", { ...title, line }), (n) => [title.name, n])
        const counts = yield* Effect.forEach(TITLES, append, { concurrency: "unbounded" })
        assert.deepStrictEqual(counts, TITLES.map(({ name }) => [name, lines.length]), line)
      })
      yield* appendToAll(a, "the start")

      const setup = { listen: yield* freeAddress }
      for (const [at, id] of CRASHING_IDS.entries()) {
        const node = yield* startLibrary(id, { sworm, setup, beside: [a, b, c], runtime: at % 2 === 0 ? bun : deno })
        yield* formCluster([a, b, c, node])
        yield* appendToAll(b, `beside ${id}`)
        const holder = Effect.map(a.ask("read", { name: `copy@${id}`, type: "Replicated" }), ({ node }) => node)
        yield* becomes(`a process has moved to "${id}"`, holder, id)
        yield* node.kill
      }
      yield* appendToAll(c, "after the crash loop")
      assert.deepStrictEqual(
        [a, b, c].flatMap((node) => node.warnings()).filter((line) => /has lost its/.test(line)),
        []
      )

      // All nodes are on one machine, so each death is proved, and has no vote.
      yield* c.kill
      yield* appendToAll(b, "after the kill")

      let nodes = [a, b, yield* startLibrary("node-d", { sworm, beside: [a, b], runtime: bun })]
      for (const [at, old] of [...nodes].entries()) {
        nodes.push(yield* startLibrary(`node-next-${at}`, { sworm, beside: nodes, runtime: old.runtime }))
        yield* formCluster(nodes)
        // The first node leaves just after another crash.
        if (at === 0) {
          const node = yield* startLibrary("crash-late", { sworm, setup, beside: nodes, runtime: bun })
          yield* formCluster([...nodes, node])
          yield* node.kill
          yield* seesStatus(old, node.id, "dead")
        }
        yield* old.terminate
        nodes = nodes.filter((node) => node !== old)
        yield* appendToAll(nodes.at(-1)!, `without ${old.id}`)
      }
      for (const title of TITLES) assert.deepStrictEqual((yield* nodes[0]!.ask("read", title)).lines, lines, title.name)
    }),
  timeout_ms
)

for (const victim of [0, 1]) {
  needing(onNode).live(
    `two nodes on loopback keep every state through a kill of the ${victim === 0 ? "older" : "younger"} one`,
    () =>
      Effect.gen(function* () {
        const runtimeOf = (id: string) => id === "node-a" ? deno : bun
        const nodes = yield* startCluster(["node-a", "node-b"], (id) => ({ sworm: "Majority", runtime: runtimeOf(id) }))
        const survivor = nodes[1 - victim]!
        const titles = nodes.map(({ id }): Title => ({ name: `copy@${id}`, type: "Replicated" }))
        for (const title of titles) yield* survivor.ask("register", title)
        const appendToAll = (line: string) =>
          Effect.forEach(titles, (title) => survivor.ask("append", { ...title, line }))
        assert.deepStrictEqual(yield* appendToAll("before"), [1, 1])
        yield* nodes[victim]!.kill
        assert.deepStrictEqual(yield* appendToAll("after"), [2, 2])
        assert.deepStrictEqual(survivor.warnings().filter((line) => /has lost its/.test(line)), [])
      }),
    timeout_ms
  )
}

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
