// Nightly only.
// Programs on all three runtimes write to one SQLite file, and are killed while they do.
import { assert, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import * as Sql from "@sworm/sworm/sql"
import type { Runtime } from "../../../scripts/runtimes.ts"
import { asOneFile, three } from "../../cluster/harness.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { openLayer, temporary } from "./suite.ts"

const program = fileURLToPath(new URL("writer.ts", import.meta.url))
const WRITTEN = 30

interface Counter {
  /** What it has printed: names and their revisions. */
  readonly written: ReadonlyArray<readonly [name: string, revision: number]>
  readonly kill: Effect.Effect<void>
}

const start = (runtime: Runtime, file: string): Effect.Effect<Counter, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const child = spawn(runtime.command, runtime.argsFor(asOneFile(program), [file, runtime.name]), {
        stdio: ["ignore", "pipe", "inherit"]
      })
      const written: Array<readonly [string, number]> = []
      createInterface({ input: child.stdout }).on("line", (line) => void written.push(JSON.parse(line)))
      let isOver = false
      // all output has been read by then
      child.once("close", () => void (isOver = true))
      const kill = Effect.callback<void>((resume) => {
        if (isOver) return resume(Effect.void)
        child.once("close", () => resume(Effect.void))
        child.kill("SIGKILL")
      })
      return { written, kill }
    }),
    ({ kill }) => kill
  )

it.live(
  "acknowledged writes to a SQLite file survive a kill of all its programs",
  () =>
    Effect.scoped(Effect.gen(function* () {
      const file = join(yield* temporary, "store.db")
      // all of them create the tables
      const counters = yield* Effect.forEach(three, (runtime) => start(runtime, file), { concurrency: "unbounded" })
      yield* waitUntil("all have written", () => counters.every(({ written }) => written.length > WRITTEN))
      yield* Effect.forEach(counters, ({ kill }) => kill, { concurrency: "unbounded" })

      const written = counters.flatMap((counter) => counter.written)
      assert.strictEqual(new Set(written.map(([name, revision]) => `${name}/${revision}`)).size, written.length)
      const { names } = yield* openLayer(Sql.layerSqlite({ file }))
      const last = new Map((yield* names.list("S", { limit: 100 })).map(({ name, revision }) => [name, revision]))
      for (const [name, revision] of written) assert.isAtLeast(last.get(name) ?? 0, revision)
      // at most one write of each program was not printed, for each name
      const sum = [...last.values()].reduce((all, revision) => all + revision, 0)
      assert.isAtMost(sum - written.length, last.size * three.length)
    })),
  120_000
)
