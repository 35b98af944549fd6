import { expect, it } from "@effect/vitest"
import { Clock, Effect, Latch } from "effect"
import { TestClock } from "effect/testing"
import { join } from "../../../adapters/gossip/joining/join.ts"
import { PeerSearch } from "../../../adapters/gossip/joining/peerSearch.ts"
import { engineOptions, type GossipOptions, resolveGossip } from "../../../adapters/gossip/Options.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

interface Situation extends GossipOptions {
  /** The other members. Those whose id begins with "synced" are synced. */
  readonly others?: ReadonlyArray<string>
  readonly dialMs?: number
  readonly isWithdrawn?: boolean
  /** The addresses whose dials time out. */
  readonly silent?: Array<string>
  /** Whether discovery lists one of the silent addresses. */
  readonly isListedPeerSilent?: boolean
  /** The addresses of nodes of another release. */
  readonly otherRelease?: Array<string>
  /** The connected peers that have sent no member list. */
  readonly unlisted?: ReadonlyArray<string>
}

/** Lets the node "m" join, and records when it does what. */
const start = Effect.fnUntraced(function* (situation: Situation) {
  const {
    dialMs = 0,
    isListedPeerSilent = false,
    isWithdrawn = false,
    others = [],
    silent = [],
    otherRelease = [],
    unlisted = [],
    ...userOptions
  } = situation
  const clock = yield* Clock.Clock
  const nowMs = () => clock.currentTimeMillisUnsafe()
  const ids = ["m", ...others]
  const seen = { dialsMs: [] as Array<number>, requests: [] as Array<string>, syncedMs: Infinity }
  const discovery = Latch.makeUnsafe()
  const members = {
    self: () => ({ id: "m" }),
    view: () => ({ present: ids.map((id) => ({ id, synced: id.startsWith("synced") })) }),
    isWithdrawn: () => isWithdrawn,
    withdrawnAsDuplicate: Effect.never,
    discoveryChanged: Effect.andThen(discovery.await, discovery.close),
    dial: Effect.suspend(() => (seen.dialsMs.push(nowMs()), dialMs === 0 ? Effect.void : Effect.sleep(dialMs))).pipe(
      Effect.map(() => ({ silent: [...silent], isListedPeerSilent, otherRelease: otherRelease[0] }))
    ),
    announce: () => seen.syncedMs = nowMs()
  }
  const replication = {
    synced: false,
    floor: 0,
    isReceiving: false,
    caughtUp: () => replication.synced = true,
    catchUpWith: (id: string) => seen.requests.push(`${id} at ${nowMs()}`)
  }
  const options = resolveGossip(userOptions, stub({}))
  const search = new PeerSearch({ options, nowMs, unlistedPeers: () => unlisted })
  const { effect, lines } = logged(join(stub(members), stub(replication), options, search))
  yield* forkNow(effect)
  return { discovery, ids, lines, replication, search, seen }
})

it.effect.each<[string, Situation, number]>([
  ["a lone node", {}, 200],
  ["a node with a longer formDelay", { formDelay: 300 }, 300],
  ["the lowest of as many nodes as expected", { expect: 3, others: ["x", "y"] }, 200],
  ["the lowest of too few nodes", { expect: 3, others: ["x"] }, Infinity],
  ["a node that sees a lower id", { others: ["x", "a"] }, Infinity],
  ["a node that sees a synced node", { others: ["synced", "x"] }, Infinity],
  ["a node that expects an existing cluster", { expect: "existing" }, Infinity],
  ["a node whose first dials still run", { dialMs: 500 }, Infinity],
  ["a node whose id is in use", { isWithdrawn: true }, Infinity]
])("%s forms a cluster after its formDelay, or never", ([, situation, expectedMs]) =>
  Effect.gen(function* () {
    const { seen } = yield* start(situation)
    yield* TestClock.adjust(400)
    expect(seen.syncedMs).toBe(expectedMs)
  }))

it.effect.each<[string, Situation, number]>([
  ["a silent address", { silent: ["b:1"] }, 12_200],
  ["a silent address and the preset lan", { silent: ["b:1"], preset: "lan" }, 4200],
  ["a silent listed peer and expect: 1", { silent: ["b:1"], isListedPeerSilent: true, expect: 1 }, 12_200],
  ["a peer that has sent no member list", { unlisted: ["b"] }, 12_200],
  ["a silent address and a formDelay", { silent: ["b:1"], formDelay: 200 }, 200],
  ["a silent address and as many nodes as expected", { silent: ["b:1"], expect: 2, others: ["x"] }, 200]
])(
  "a node with %s forms a cluster after the backstop, or as its options say",
  ([, situation, expectedMs]) =>
    Effect.gen(function* () {
      const { lines, seen } = yield* start(situation)
      yield* TestClock.adjust(13_000)
      expect(seen.syncedMs).toBeCloseTo(expectedMs, -2)
      expect(lines.some((line) => line.includes("although it has no answer from b"))).toBe(expectedMs > 200)
    })
)

it.effect("a node holds its operations while an address is silent, and forms a cluster once that address refuses", () =>
  Effect.gen(function* () {
    const silent = ["b:1"]
    const { search, seen } = yield* start({ silent })
    yield* TestClock.adjust(1500)
    expect(search.holdsOperations).toBe(true)
    silent.pop()
    yield* TestClock.adjust(1000)
    expect(search.holdsOperations).toBe(false)
    expect(seen.syncedMs).toBeCloseTo(2200, -2)
  }))

it.effect("a node forms no cluster beside a node of another release, until that node has stopped", () =>
  Effect.gen(function* () {
    const otherRelease = ["old:1"]
    const { search, seen } = yield* start({ otherRelease, formDelay: 200 })
    yield* TestClock.adjust(20_500)
    expect([yield* search.firstOtherRelease, seen.syncedMs]).toEqual(["old:1", Infinity])
    otherRelease.pop()
    yield* TestClock.adjust(1000)
    expect(seen.syncedMs).toBeCloseTo(21_200, -2)
  }))

it.effect("a node that waits for a lower id holds its operations for two backstops at most", () =>
  Effect.gen(function* () {
    const { search } = yield* start({ silent: ["b:1"], others: ["a"] })
    yield* TestClock.adjust(23_999)
    expect(search.holdsOperations).toBe(true)
    yield* TestClock.adjust(1)
    expect(search.holdsOperations).toBe(false)
  }))

it.effect("each new node restarts the formDelay, and the cluster's epochs begin at the time of its formation", () =>
  Effect.gen(function* () {
    const { ids, replication, seen } = yield* start({})
    yield* TestClock.adjust(149)
    ids.push("x")
    yield* TestClock.adjust(300)
    expect([seen.syncedMs, replication.floor]).toEqual([350, 350])
  }))

it.effect("a joining node asks the synced nodes in turn every 200 ms, except while it receives their data", () =>
  Effect.gen(function* () {
    const { replication, seen } = yield* start({ others: ["synced1", "x", "synced2"] })
    yield* TestClock.adjust(600)
    replication.isReceiving = true
    yield* TestClock.adjust(300)
    expect(seen.requests).toEqual(["synced1 at 200", "synced2 at 400", "synced1 at 600"])
  }))

it.effect("a node dials each second until it is synced, then each redialInterval, and 200 ms after a discovery", () =>
  Effect.gen(function* () {
    const { discovery, seen } = yield* start({})
    yield* TestClock.adjust(12_000)
    yield* discovery.open
    yield* TestClock.adjust(1000)
    expect(seen.dialsMs).toEqual([0, 1000, 11_000, 12_200])
  }))

it.effect("a node that still waits after ten seconds lists the nodes that are present", () =>
  Effect.gen(function* () {
    const [waiting, formed] = [yield* start({ expect: 3, others: ["a"] }), yield* start({ expect: 2, others: ["x"] })]
    yield* TestClock.adjust(9999)
    expect(waiting.lines).toHaveLength(1)
    yield* TestClock.adjust(1)
    expect(waiting.lines[1]).toContain('still waits for 3 nodes, to form a cluster: "a", "m" are here')
    expect(formed.lines).toHaveLength(1)
  }))

it.each([["lan", 1], ["wan", 3], ["local", 0.25]] as const)("the preset %s scales all timings by %d", (preset, by) => {
  expect(resolveGossip({ preset }, stub({})).swim).toMatchObject({
    probeIntervalMs: 500 * by,
    probeTimeoutMs: 300 * by,
    suspicionMinMs: 1000 * by,
    suspicionMaxMs: 2000 * by,
    forgetAfterMs: 24 * 3_600_000
  })
  expect([{ preset }, { preset, stopWithin: 7 }].map((given) => engineOptions(given).stopWithin)).toEqual([
    2000 * by,
    7
  ])
})
