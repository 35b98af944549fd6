// Casts have no acknowledgement, so a node logs its recent casts as possibly lost when a connection breaks.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { MAX_RECENT_CASTS, RecentCasts } from "../../../src/messaging/calls/recentCasts.ts"
import { stub, times } from "../../support/stubs.ts"
import { variants } from "../../support/variants.ts"
import { type ListCluster, type ListFixture, makeLists, warningsOf } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

describe.each(variants(["gossip", "etcd"] as const))("on %s, `publish`", { timeout: TIMEOUT_MS }, (backend) => {
  const run = (test: (cluster: ListCluster, lists: ListFixture) => Effect.Effect<void, unknown>) => {
    const lists = makeLists({ snapshot: "none" })
    return TestCluster.run(lists.program, { backend, database: false }, function* (cluster) {
      const client = cluster.client(lists.Lists, "a")
      for (const name of ["one@b", "two@c", "three@c"]) {
        yield* Effect.andThen(client.register(name, lists.List, {}), client.join("all", name))
      }
      yield* test(cluster, lists)
    })
  }
  const publish = (cluster: ListCluster, { List, Lists }: ListFixture) =>
    cluster.client(Lists, "a").publish(List, "all", "Append", { value: 1 })

  it("counts the members on a node that has just gone silent, and logs them as possibly lost", () =>
    run(Effect.fnUntraced(function* (cluster, lists) {
      yield* cluster.partition(["c"], ["a", "b", "database"])
      yield* cluster.advance("1 second")
      expect(yield* publish(cluster, lists)).toBe(3)
      yield* cluster.advance("20 seconds")
      const warnings = warningsOf(cluster, /may be lost/)
      expect(warnings).toEqual([expect.stringMatching(/^a: 2 casts may be lost, because the connection to "c" broke/)])
      expect(warnings[0]!.match(/\w+@\w/g)!.toSorted()).toEqual(["three@c", "two@c"])
      expect(lists.eventsOf("CastDropped")).toEqual([])
    })))

  it("logs nothing if a node leaves gracefully just afterwards", () =>
    run(Effect.fnUntraced(function* (cluster, lists) {
      yield* publish(cluster, lists)
      yield* cluster.stop("c")
      yield* cluster.advance("20 seconds")
      expect(warningsOf(cluster, /may be lost/)).toEqual([])
    })))

  it("logs nothing if a node has responded to a later call before it dies", () =>
    run(Effect.fnUntraced(function* (cluster, lists) {
      yield* publish(cluster, lists)
      expect(yield* lists.read(cluster, "a", "two@c")).toEqual([1])
      yield* cluster.kill("c")
      yield* cluster.advance("1 second")
      expect(warningsOf(cluster, /may be lost/)).toEqual([])
    })))
})

describe("RecentCasts", () => {
  interface Controls {
    readonly casts: RecentCasts
    readonly cast: (count?: number) => void
    readonly pass: (ms: number) => void
  }

  /** Runs a history, breaks the connection to "b" twice, and returns the warnings. */
  const warningsAfter = (history: (controls: Controls) => unknown, lastHeardMs?: number): ReadonlyArray<string> => {
    let nowMs = 0
    const warnings: Array<string> = []
    const directory = stub<ConstructorParameters<typeof RecentCasts>[0]["directory"]>({
      lastHeardMs: () => lastHeardMs
    })
    const casts = new RecentCasts({
      nowMs: () => nowMs,
      lastCallSeq: () => 7,
      directory,
      warn: (text) => void warnings.push(text)
    })
    const cast = (count = 1) => void times(count, (at) => casts.record("b", "Lists", `list-${at}`))
    history({ casts, cast, pass: (ms) => void (nowMs += ms) })
    times(2, () => casts.onConnectionLost("b"))
    return warnings
  }

  it.each<[string, (controls: Controls) => unknown, RegExp]>([
    ["one cast", ({ cast }) => cast(), /^1 cast may be lost.*: "list-0" of "Lists"$/],
    [
      "a cast that may have crossed a frame",
      ({ cast, casts, pass }) => [cast(), pass(1000), casts.onFrame("b")],
      /^1 /
    ],
    [
      "a cast before a frame of another node",
      ({ cast, casts, pass }) => [cast(), pass(1001), casts.onFrame("c")],
      /^1 /
    ],
    ["only casts since a frame", ({ cast, casts, pass }) => [cast(), pass(1001), casts.onFrame("b"), cast(2)], /^2 /],
    ["a cast before the response to an earlier call", ({ cast, casts }) => [cast(), casts.onReply("b", 7)], /^1 /],
    ["at most 20 receivers", ({ cast }) => cast(25), /^25 casts.*"list-19" of "Lists" and 5 more$/],
    ["a full buffer", ({ cast }) => cast(MAX_RECENT_CASTS), /^1024 casts/],
    ["only the latest casts", ({ cast }) => cast(3 * MAX_RECENT_CASTS), /^At least 1024 casts.*receivers: "list-2048"/]
  ])("reports %s", (_, history, warning) => expect(warningsAfter(history)).toEqual([expect.stringMatching(warning)]))

  it.each<[string, (controls: Controls) => unknown, lastHeardMs: number | undefined]>([
    ["a later frame", ({ cast, casts, pass }) => [cast(), pass(1001), casts.onFrame("b")], undefined],
    ["a later message to the backend", ({ cast, pass }) => [cast(), pass(1001)], 1001],
    [
      "the response to a later call",
      ({ cast, casts }) => [cast(), casts.onReply("b", 8), casts.onReply("b", 6)],
      undefined
    ],
    ["two minutes", ({ cast, pass }) => [cast(), pass(120_001)], undefined],
    ["the buffer has expired", ({ cast, casts }) => [cast(), casts.expire(120_001)], undefined]
  ])("reports nothing after %s", (_, history, lastHeardMs) => expect(warningsAfter(history, lastHeardMs)).toEqual([]))
})
