// Nodes of `Setup` beside those of 0.1.3, whose marks name no backend, and whose backend is in `public`.
import { afterAll, expect } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../cluster/harness.ts"
import { psql, startServer, withPostgres, withSearchPath } from "../postgres/servers.ts"
import { ON_GOSSIP, startWith } from "../setup/nodes.ts"
import { needing } from "../support/needs.ts"
import { boxOf, depotsOn } from "./depots.ts"

const RELEASE = "7753f74"
const tests = needing(withPostgres)

const newSchema = Effect.map(startServer(), ({ url }) => {
  psql(url, "CREATE SCHEMA shop")
  const schemaOfBackend = () => psql(url, "SELECT schemaname FROM pg_tables WHERE tablename = 'sworm_leases'")
  return { place: withSearchPath(url, "shop"), schemaOfBackend }
})

tests.live(
  "two gossip clusters on one database keep a strict node out, which has all their data after a kill",
  () =>
    Effect.gen(function* () {
      const { place, schemaOfBackend } = yield* newSchema
      const onGossip = depotsOn({ setup: "gossip", place })
      const [a, b] = [yield* onGossip(RELEASE, "a"), yield* onGossip(RELEASE, "b")]
      for (const name of ["a", "both"]) yield* a.ask("ensure", { name, value: 0 })
      yield* b.ask("ensure", { name: "b", value: 1 })
      const error = yield* Effect.flip(Effect.scoped(startWith({ database: place })))
      expect(error.message).toContain("it runs on gossip")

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
  "a strict cluster with a search_path keeps gossip out, and stays one in a rolling upgrade",
  () =>
    Effect.gen(function* () {
      const { place, schemaOfBackend } = yield* newSchema
      const start = depotsOn({ setup: "postgres", place })
      const first = yield* start(RELEASE, "first")
      yield* first.ask("ensure", { name: "box", value: 1 })
      const error = yield* Effect.flip(Effect.scoped(startWith({ database: place, ...ON_GOSSIP })))
      expect(error.message).toContain("it runs on PostgreSQL")

      const second = yield* start(RELEASE, "second", [first])
      yield* first.terminate
      yield* second.ask("append", { name: "box", value: 2 })
      const today = yield* start("today", "today", [second])
      yield* second.terminate
      expect(yield* today.ask("read", "box")).toEqual(boxOf(1, 1, 2))
      expect(schemaOfBackend()).toBe("public")
    }),
  timeout_ms
)

afterAll(() => expect(survivors(), "processes left behind").toEqual([]))
