// Nightly only.
// The commands, with the settings that a program with `Setup` has.
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { sworm } from "../observe/command.ts"
import { swormRun } from "../observe/running.ts"
import { needing, onNode } from "../../support/needs.ts"
import { SECRET } from "../../support/secrets.ts"
import { newFile } from "./support.ts"

const tests = needing(onNode)
const url = "postgres://shop:hunter2@127.0.0.1:1/shop"

tests.live("`backup` and `copy` don't print a password if given a URL as a file", () =>
  Effect.gen(function* () {
    const file = yield* newFile
    writeFileSync(file, "")
    for (const args of [["backup", url, file], ["backup", file, url], ["copy", encodeURIComponent(url), url]]) {
      const { err } = yield* sworm("", args)
      expect(err).not.toContain("hunter2")
      expect(err).toMatch(/use pg_dump|Give the file/)
    }
  }), timeout_ms)

const program = `
import { Effect } from "${import.meta.resolve("effect")}"
import { env } from "${new URL("../../../adapters/discovery/addressLists.ts", import.meta.url)}"
const { SWORM_LISTEN, SWORM_PEERS, SWORM_RUN_PEERS } = process.env
console.log("is default", SWORM_PEERS === SWORM_RUN_PEERS)
console.log("listen", SWORM_LISTEN, "peers", SWORM_PEERS, "found", ...await Effect.runPromise(env("SWORM_PEERS").look), "end")`

/** What a program gets from `sworm run`. Nothing loads its `.env`, and it opens no port. */
const givenBy = Effect.fnUntraced(function* (env: Record<string, string>, envFile = "") {
  const cwd = dirname(yield* newFile)
  writeFileSync(join(cwd, "main.mjs"), program)
  writeFileSync(join(cwd, ".env"), envFile)
  const { said } = yield* swormRun(["main.mjs", "--nodes", "1", "--port", "4300"], "node", { cwd, env })
  yield* waitUntil("it has printed", Effect.sync(() => said().includes(" end")))
  return said()
}, Effect.scoped)

for (const [saved, start] of [["without", ""], ["with", "\uFEFF"]]) {
  tests.live(
    `the nodes of sworm run find each other beside the peers of a .env ${saved} a byte order mark`,
    () =>
      Effect.gen(function* () {
        const given = yield* givenBy({}, `${start}SWORM_PEERS=127.0.0.1:1\r\n`)
        expect(given).toContain("peers undefined found 127.0.0.1:4300 end")
      }),
    timeout_ms
  )
}

tests.live("sworm run distinguishes its own SWORM_PEERS from an equal list of the user", () =>
  Effect.gen(function* () {
    expect(yield* givenBy({})).toContain("is default true")
    expect(yield* givenBy({ SWORM_PEERS: "127.0.0.1:4300" })).toContain("is default false")
  }), timeout_ms)

for (const [SWORM_LISTEN, listen, peer] of [["::1", "[::1]", "[::1]"], [":4100", "0.0.0.0", "127.0.0.1"]] as const) {
  tests.live(`sworm run reads SWORM_LISTEN=${SWORM_LISTEN} as the transport does`, () =>
    Effect.gen(function* () {
      const given = yield* givenBy({ DATABASE_URL: url, SWORM_SECRET: SECRET, SWORM_LISTEN })
      expect(given).toContain(`listen ${listen}:4300 peers ${peer}:4300 found ${peer}:4300 end`)
    }), timeout_ms)
}

const nodeProgram = `
import { Layer } from "${import.meta.resolve("effect")}"
import * as Setup from "${import.meta.resolve("@sworm/sworm/setup")}"
Setup.runMain(Layer.launch(Setup.layerWithoutDatabase({ secret: process.env.SWORM_SECRET })))`

for (const [SWORM_TLS, outcome] of [["", "Invalid option tls"], ["false", "has no such address"]] as const) {
  tests.live(
    `a node of sworm run beyond loopback with SWORM_TLS=${SWORM_TLS} says: ${outcome}`,
    () =>
      Effect.gen(function* () {
        const cwd = dirname(yield* newFile)
        writeFileSync(join(cwd, "main.mjs"), nodeProgram)
        // No machine has this address (RFC 5737), so the node opens no port.
        const env = { DATABASE_URL: url, SWORM_SECRET: SECRET, SWORM_LISTEN: "192.0.2.1", SWORM_TLS }
        const { said } = yield* swormRun(["main.mjs", "--nodes", "1", "--port", "4300"], "node", { cwd, env })
        yield* waitUntil(`it says: ${outcome}`, Effect.sync(() => said().includes(outcome)))
      }),
    timeout_ms
  )
}
