// Nightly only.
// A node starts on a restored dump of a database whose nodes still run, as in a drill or before an upgrade.
import { afterAll, expect } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../cluster/harness.ts"
import { restoredDump, startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { boxOf } from "./boxModel.ts"
import { depotsOn } from "./depots.ts"
import { latest } from "./version.ts"

for (const [version, id] of [["7753f74", "drill"], [latest, "drill"], ["today", "drill"], ["today", "live"]] as const) {
  needing(withPostgres).live(
    `the node "${id}" on a restored dump changes nothing on the node "live" of ${version}`,
    () =>
      Effect.gen(function* () {
        const { url } = yield* startServer()
        const live = yield* depotsOn({ setup: "postgres", place: url })(version, "live")
        yield* live.ask("ensure", { name: "box", value: 1 })
        const drill = yield* depotsOn({ setup: "postgres", place: restoredDump(url) })("today", id)
        yield* drill.ask("append", { name: "box", value: 2 })
        expect(yield* live.ask("read", "box")).toEqual(boxOf(1, 1))
        expect(yield* drill.ask("read", "box")).toEqual(boxOf(1, 1, 2))
      }),
    timeout_ms
  )
}

afterAll(() => expect(survivors(), "processes left behind").toEqual([]))
