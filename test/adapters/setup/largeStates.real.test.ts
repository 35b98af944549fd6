// Nightly only.
// A state above `maxKeptBytes` moves on real servers with their default limits, and its remembered responses move with it.
import { afterAll, assert } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import {
  failureOf,
  formCluster,
  type Library,
  type LibraryOptions,
  outputOf,
  startLibrary
} from "../../cluster/library/libraries.ts"
import { needing } from "../../support/needs.ts"
import { newFile } from "./support.ts"

const BYTES = 2_000_000
const name = "book@a"

const onEtcd = Effect.map(
  Effect.all([startServers(), newFile]),
  ([{ endpoints }, database]) => ({ etcd: endpoints, database })
)
const onPostgres = Effect.map(startServer(), ({ url }) => ({ database: url }))

/** Fills a book on the node "a", lets `vacate` move it, and checks the book on the node "b". */
const movesWhole = Effect.fnUntraced(
  function* (options: LibraryOptions, vacate: (a: Library, b: Library) => Effect.Effect<unknown, unknown>) {
    const [a, b] = [yield* startLibrary("a", options), yield* startLibrary("b", options)]
    yield* formCluster([a, b])
    assert.strictEqual(yield* b.ask("register", { name }), "a")
    // The calls go through "a", so that only the moved process can remember their responses.
    const calls = [{ name, line: "large", bytes: BYTES }, { name, line: "small" }]
    for (const call of calls) yield* a.ask("append", call)
    yield* vacate(a, b)
    const counts = yield* Effect.forEach([{ name, line: "later" }, ...calls], (call) => b.ask("append", call))
    assert.deepStrictEqual(counts, [3, 1, 2])
    const lines = ["large", "small", "later"]
    assert.deepStrictEqual(yield* b.ask("read", { name }), { node: "b", lines, bytes: BYTES, timers: 0 })
  }
)

for (
  const [backend, need, newSetup] of [["etcd", withEtcd, onEtcd], ["PostgreSQL", withPostgres, onPostgres]] as const
) {
  const { describe, live } = needing(need)
  describe(`on ${backend}, a state of 2 MB`, () => {
    live("moves in a drain if it is durable", () =>
      Effect.gen(function* () {
        yield* movesWhole({ sworm: "Durable", setup: yield* newSetup }, (_, b) => outputOf(b, "drain", "a"))
      }), timeout_ms)

    live(
      "survives a graceful shutdown without snapshots, although a running node keeps it",
      () =>
        Effect.gen(function* () {
          yield* movesWhole(
            { sworm: "Plain", setup: yield* newSetup },
            Effect.fnUntraced(function* (a) {
              assert.strictEqual(yield* failureOf(a.ask("move", { name, to: "b" })), "StateTooLarge")
              yield* a.terminate
            })
          )
        }),
      timeout_ms
    )
  })
}

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
