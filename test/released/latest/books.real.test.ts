// Large states, processes with `run`, `sworm return` and `publish` work beside real nodes of the latest release.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { named } from "../../cluster/load.ts"
import { makeNetwork } from "../../cluster/proxy.ts"
import { startServer, withPostgres } from "../../adapters/postgres/servers.ts"
import { newFile } from "../../adapters/setup/support.ts"
import { needing } from "../../support/needs.ts"
import {
  addReader,
  formCluster,
  hasBegunRuns,
  hasNoted,
  type Library,
  publishWhileDisconnected,
  startCluster,
  startLibrary
} from "../libraries.ts"
import type { Version } from "../mixed.ts"
import { latest, type Release, releasesSince } from "../version.ts"

const BYTES = 2_000_000
const versionOf = (id: string) => id === "old" ? latest : "today"

describe(`beside a node of ${latest},`, { timeout: timeout_ms }, () => {
  needing(withPostgres).live(
    "a leaving node gives a large state to a node of the other version, in both directions",
    () =>
      Effect.gen(function* () {
        const setup = { database: (yield* startServer()).url }
        const start = (id: string) => startLibrary(id, { sworm: "Plain", setup, version: versionOf(id) })
        const [old, a] = [yield* start("old"), yield* start("a")]
        yield* formCluster([old, a])
        yield* a.ask("register", { name: "book@a" })
        yield* a.ask("append", { name: "book@a", line: "large", bytes: BYTES })
        yield* a.terminate
        assert.deepInclude(yield* old.ask("read", { name: "book@a" }), { node: "old", bytes: BYTES })
        const b = yield* start("b")
        yield* formCluster([old, b])
        yield* old.terminate
        assert.deepInclude(yield* b.ask("read", { name: "book@a" }), { node: "b", bytes: BYTES })
      }),
    timeout_ms
  )

  needing(withPostgres).live(
    "a durable state above maxKeptBytes moves in both directions",
    () =>
      Effect.gen(function* () {
        const setup = { database: (yield* startServer()).url }
        const start = (id: string) => startLibrary(id, { sworm: "Durable", setup, version: versionOf(id) })
        const [old, a] = [yield* start("old"), yield* start("a")]
        yield* formCluster([old, a])
        for (const [from, to] of [[a, old], [old, a]] as const) {
          const name = `book@${from.id}`
          yield* from.ask("register", { name })
          yield* from.ask("append", { name, line: "large", bytes: BYTES })
          yield* from.ask("move", { name, to: to.id })
          assert.strictEqual(yield* to.ask("append", { name, line: "small" }), 2)
          assert.deepInclude(yield* from.ask("read", { name }), { node: to.id, bytes: BYTES })
        }
      }),
    timeout_ms
  )

  it.live("`sworm return` gets a response from the node of the process", () =>
    Effect.gen(function* () {
      const [a] = yield* startCluster(["a", "old"], (id) => ({ sworm: "Plain", version: versionOf(id) }))
      yield* a.ask("register", { name: "book@old" })
      const { code, err } = yield* a.sworm("return", "book@old")
      assert.include(err, "it is not in quarantine")
      assert.notStrictEqual(code, 0)
    }))

  it.live.each(["client", "visitor"] as const)(
    "`publish` from a %s reaches a member on that node, also after a reconnect",
    (role) =>
      Effect.gen(function* () {
        const [sworm, network] = ["Plain", yield* makeNetwork(["old", "new"])] as const
        const old = yield* startLibrary("old", { sworm, network, version: latest, beside: [] })
        const publisher = yield* startLibrary("new", { sworm, network, role, beside: [old] })
        const [first, second] = [named("first", 20), named("second", 20)]
        yield* addReader(old, "reader@old", publisher)
        yield* publisher.ask("publish", first)
        yield* hasNoted(old, first)
        yield* publishWhileDisconnected(network, publisher, old, second)
        yield* hasNoted(old, [...first, ...second])
        assert.deepStrictEqual(old.warnings().filter((line) => !line.startsWith("Cannot reach")), [])
      })
  )
})

describe("a process with `run` in a SQLite file", { timeout: timeout_ms }, () => {
  const feed = { name: "feed", type: "Feed" } as const
  const planned = { name: "planned", type: "Feed" } as const
  const newStore = Effect.map(
    newFile,
    (database) => (version: Version) => startLibrary(version, { sworm: "Durable", setup: { database }, version })
  )
  const casesSince = (first: Release) =>
    releasesSince(first).flatMap((release) => (["terminate", "kill"] as const).map((end) => ({ release, end })))
  /** Lets a timer fire, which gives a spurious timer the chance to fire first. */
  const ring = (node: Library, title: typeof feed | typeof planned, line: string) =>
    Effect.andThen(node.ask("remind", { ...title, line, inMs: 100 }), hasNoted(node, [line]))

  it.live.each(["terminate", "kill"] as const)(
    "that 0.5.0 has stored resumes from its next wake on: %s",
    (end) =>
      Effect.gen(function* () {
        const start = yield* newStore
        const old = yield* start("3fa003e5")
        yield* old.ask("register", feed)
        yield* old.ask("append", { ...feed, line: "old" })
        yield* old[end]
        const upgraded = yield* start("today")
        // A call that changes nothing must be enough.
        yield* upgraded.ask("read", feed)
        yield* upgraded[end]
        const restarted = yield* start("today")
        yield* hasBegunRuns(restarted, ["feed"])
        assert.deepInclude(yield* restarted.ask("read", feed), { lines: ["old"], timers: 0 })
      })
  )

  it.live.each(casesSince("57b42866"))(
    "that $release has stored resumes without a wake: $end",
    ({ end, release }) =>
      Effect.gen(function* () {
        const start = yield* newStore
        const old = yield* start(release)
        yield* old.ask("register", feed)
        yield* old.ask("append", { ...feed, line: "old" })
        yield* old[end]
        const upgraded = yield* start("today")
        yield* hasBegunRuns(upgraded, ["feed"])
        assert.deepInclude(yield* upgraded.ask("read", feed), { lines: ["old"], timers: 0 })
      })
  )

  it.live.each(casesSince("3fa003e5"))(
    "works after a rollback to $release, with only its own timers, and after the next upgrade: $end",
    ({ end, release }) =>
      Effect.gen(function* () {
        const start = yield* newStore
        const first = yield* start("today")
        for (const title of [feed, planned]) yield* first.ask("register", title)
        yield* first.ask("append", { ...feed, line: "new" })
        yield* first.ask("remind", { ...planned, line: "tomorrow", inMs: 86_400_000 })
        yield* first[end]

        const lines = ["new"]
        for (const [at, version] of ([release, release, "today"] as const).entries()) {
          const node = yield* start(version)
          lines.push(`ring ${at}`)
          assert.deepInclude(yield* node.ask("read", planned), { lines: [], timers: 1 })
          yield* ring(node, feed, lines.at(-1)!)
          assert.deepInclude(yield* node.ask("read", feed), { lines, timers: 0 })
          yield* hasBegunRuns(node, ["feed", "planned"])
          // Further kills would rightly make the runs suspects, which the log would report.
          yield* node.terminate
          assert.deepStrictEqual([node.warnings(), node.stderr()], [[], ""])
        }
      })
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
