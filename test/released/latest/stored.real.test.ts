// Data stored by a released version is read completely: states in a folder and in a key-value store, and all data in
// etcd.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { run } from "../../../scripts/run.ts"
import { asOneFile, isAlive, note, same, survivors, timeout_ms } from "../../cluster/harness.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { startServers, withEtcd } from "../../adapters/etcd/servers.ts"
import { needing } from "../../support/needs.ts"
import { type Release, releases, sourcesOf, unpack } from "../version.ts"

const keeper = sourcesOf("keeper.ts")

interface Found {
  readonly name: string
  readonly title: string
  readonly groups: ReadonlyArray<string>
  readonly metadata?: unknown
  readonly state: object
}

const NAMES = ["plain", "with space", "sl/ash", "ünïcödé 🔑", "new\nline", "n".repeat(512)]

/** The state of the name at this place, as its notes have made it. */
const stateAt = (at: number, more: object = {}): object => ({
  total: at + 1,
  notes: Array.from({ length: at + 1 }, (_, note) => ({
    text: `${NAMES[at]} ${note}`,
    at: new Date(Date.UTC(2026, 0, note + 1)).toISOString()
  })),
  bytes: [0, 255],
  large: String(2n ** 70n),
  ...more
})

/** Lets the released version write, kills it, and returns what the present version reads. */
const kept = (release: Release, store: string, endpoint = "") =>
  Effect.gen(function* () {
    const place = yield* Effect.acquireRelease(
      Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-kept-"))),
      (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
    )
    const args = (folder: string, mode: string) =>
      same.argsFor(asOneFile(join(folder, "keeper.ts")), [mode, store, place, endpoint])
    const writer = spawn(same.command, args(unpack(keeper, release).released, "write"), {
      stdio: ["ignore", "pipe", "inherit"]
    })
    note(writer.pid!)
    let said = ""
    writer.stdout.setEncoding("utf8").on("data", (text: string) => void (said += text))
    yield* waitUntil(
      "the released version has written",
      () => said.includes(`{"written":${NAMES.length}}`)
    )
    writer.kill("SIGKILL")
    yield* waitUntil("it has ended", () => !isAlive(writer.pid!))
    const { output, stdout = "" } = yield* Effect.promise(() =>
      run(same.command, args(unpack(keeper).today, "read"), { capture: true, timeout: 90_000 })
    )
    const line = stdout.split("\n").find((text) => text.startsWith(`{"found"`))
    if (line === undefined) return assert.fail(output)
    return JSON.parse(line) as {
      readonly found: ReadonlyArray<Found>
      readonly alias: unknown
      readonly motto: unknown
    }
  })

// Each reader on etcd waits until the lease of its writer has expired, so these tests start first and the others run meanwhile.
describe.concurrent("[U2] data in etcd", () => {
  for (const release of releases) {
    needing(withEtcd).live(
      `of ${release}: names, args, metadata, groups, aliases and timers are restored`,
      () =>
        Effect.gen(function* () {
          const { endpoints } = yield* startServers()
          const { alias, found, motto } = yield* kept(release, "etcd", endpoints[0])
          const silent = found.filter(({ state }) => !("rang" in state)).map(({ name }) => name)
          assert.isEmpty(silent, `the timers of ${JSON.stringify(silent)} have not fired`)
          assert.deepStrictEqual(
            found,
            NAMES.map((name, at) => ({
              name,
              title: `title ${at}`,
              groups: [at % 2 === 0 ? "even" : "odd"],
              metadata: { shelf: at, tags: ["a", "b"] },
              state: stateAt(at, { rang: "small" })
            }))
          )
          assert.strictEqual(alias, "plain")
          assert.deepStrictEqual(motto, { text: "read" })
        }),
      timeout_ms
    )
  }
})

const restoresStates = Effect.fnUntraced(function* (release: Release, store: string) {
  const { found } = yield* kept(release, store)
  assert.deepStrictEqual(
    found.map(({ name, state, title }) => ({ name, state, title })),
    NAMES.map((name, at) => ({ name, state: stateAt(at), title: "anew" })),
    store
  )
})

// A reader waits to see whether an older writer renews its mark. Both stores share one test, since only five tests run concurrently.
describe.concurrent("[U2] data in a folder and in a key-value store", () => {
  for (const release of releases) {
    it.live(
      `of ${release}: every state is restored when its name is registered again`,
      () =>
        Effect.forEach(["files", "keyvalue"], (store) => restoresStates(release, store), { concurrency: "unbounded" }),
      timeout_ms
    )
  }
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
