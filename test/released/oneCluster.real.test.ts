// Nightly only.
// Nodes of `Setup` start on the database of a release. The marks of 0.1.3 name no backend, and its backend is in `public`.
import { afterAll, expect } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../cluster/harness.ts"
import { psql, startServer, withPostgres, withSearchPath } from "../adapters/postgres/servers.ts"
import { ON_GOSSIP, startWith } from "../adapters/setup/nodes.ts"
import { needing } from "../support/needs.ts"
import { boxOf } from "./boxModel.ts"
import { depotsOn } from "./depots.ts"
import { releasesSince } from "./version.ts"

const tests = needing(withPostgres)

const newSchema = Effect.map(startServer(), ({ url }) => {
  psql(url, "CREATE SCHEMA shop")
  const schemaOfBackend = () => psql(url, "SELECT schemaname FROM pg_tables WHERE tablename = 'sworm_leases'")
  return { place: withSearchPath(url, "shop"), schemaOfBackend }
})

for (const release of releasesSince("7753f74")) {
  const reasonOn = (backend: string) => release === "7753f74" ? "runs a release before 0.6.0" : `it runs on ${backend}`

  tests.live(
    `two gossip clusters of ${release} on one database keep a strict node out, which has all their data after a kill`,
    () =>
      Effect.gen(function* () {
        const { place, schemaOfBackend } = yield* newSchema
        const onGossip = depotsOn({ setup: "gossip", place })
        const [a, b] = [yield* onGossip(release, "a"), yield* onGossip(release, "b")]
        for (const name of ["a", "both"]) yield* a.ask("ensure", { name, value: 0 })
        yield* b.ask("ensure", { name: "b", value: 1 })
        const error = yield* Effect.flip(Effect.scoped(startWith({ database: place })))
        expect(error.message).toContain(reasonOn("gossip"))

        // two running clusters would take a shared name from each other, and fail its calls
        yield* a.kill
        yield* b.ask("ensure", { name: "both", value: 1 })
        yield* b.kill
        const today = yield* depotsOn({ setup: "postgres", place })("today", "today")
        const boxes = yield* Effect.forEach(["a", "b", "both"], (name) => today.ask("read", name))
        expect(boxes).toEqual([boxOf(0, 0), boxOf(1, 1), boxOf(0, 0, 1)])
        expect(schemaOfBackend()).toBe("shop")
      }),
    timeout_ms
  )

  tests.live(
    `a strict cluster of ${release} with a search_path keeps gossip out, and doesn't split in rolling upgrades`,
    () =>
      Effect.gen(function* () {
        const { place, schemaOfBackend } = yield* newSchema
        const start = depotsOn({ setup: "postgres", place })
        const first = yield* start(release, "first")
        yield* first.ask("ensure", { name: "box", value: 1 })
        const error = yield* Effect.flip(Effect.scoped(startWith({ database: place, ...ON_GOSSIP })))
        expect(error.message).toContain(reasonOn("PostgreSQL"))

        let node = first
        const values = [1]
        for (const version of [...releasesSince(release), "today"] as const) {
          const next = yield* start(version, version, [node])
          yield* node.terminate
          node = next
          const value = values.length + 1
          values.push(value)
          expect(yield* node.ask("append", { name: "box", value })).toEqual(boxOf(1, ...values))
        }
        expect(schemaOfBackend()).toBe(release === "7753f74" ? "public" : "shop")
      }),
    timeout_ms
  )
}

tests.live(
  "[U2] the backend of 7753f74 is found in the schema `public` after all nodes were stopped",
  () =>
    Effect.gen(function* () {
      const { place, schemaOfBackend } = yield* newSchema
      const start = depotsOn({ setup: "postgres", place })
      const old = yield* start("7753f74", "old")
      yield* old.ask("ensure", { name: "box", value: 1 })
      yield* old.terminate
      const today = yield* start("today", "today")
      expect(yield* today.ask("read", "box")).toEqual(boxOf(1, 1))
      expect(schemaOfBackend()).toBe("public")
    }),
  timeout_ms
)

afterAll(() => expect(survivors(), "processes left behind").toEqual([]))
