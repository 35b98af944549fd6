// Nightly only.
// A node starts on a restored dump of a database whose nodes still run, as in a drill or before an upgrade.
import { afterAll, expect } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { startLibrary } from "../../cluster/library/libraries.ts"
import { needing } from "../../support/needs.ts"
import { restoredDump, startServer, withPostgres } from "../postgres/servers.ts"

const startOn = (id: string, database: string) => startLibrary(id, { sworm: "Durable", setup: { database } })

for (const id of ["drill", "live"]) {
  needing(withPostgres).live(
    `the node "${id}" on a restored dump changes nothing on the node "live"`,
    () =>
      Effect.gen(function* () {
        const [{ url }, name] = [yield* startServer(), "book"]
        const live = yield* startOn("live", url)
        yield* live.ask("register", { name })
        yield* live.ask("append", { name, line: "before" })
        const drill = yield* startOn(id, restoredDump(url))
        yield* drill.ask("append", { name, line: "drill" })
        expect((yield* live.ask("read", { name })).lines).toEqual(["before"])
        expect((yield* drill.ask("read", { name })).lines).toEqual(["before", "drill"])
      }),
    timeout_ms
  )
}

afterAll(() => expect(survivors(), "processes left behind").toEqual([]))
