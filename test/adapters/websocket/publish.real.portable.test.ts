// Nightly only.
// `publish` reaches a member, in order, although the publisher has no connection to that member's node.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { named } from "../../cluster/load.ts"
import { makeNetwork } from "../../cluster/proxy.ts"
import {
  addReader,
  cutOff,
  hasNoConnection,
  hasNoted,
  publishWhileDisconnected,
  startCluster,
  startLibrary
} from "../../cluster/library/libraries.ts"

const sworm = "Majority"
const IDS = ["a", "b", "c"] as const
const [first, second] = [named("first", 20), named("second", 20)]

const startMembers = Effect.gen(function* () {
  const network = yield* makeNetwork(IDS)
  const [a, b, c] = yield* startCluster(IDS, () => ({ sworm, network }))
  return { a, b, c, network }
})

const startWithVisitor = Effect.gen(function* () {
  const members = yield* startMembers
  const visitor = yield* startLibrary("visitor", { sworm, role: "visitor", beside: [members.a] })
  yield* addReader(members.a, "reader@c", visitor)
  return { ...members, visitor }
})

describe("`publish`", { timeout: timeout_ms }, () => {
  it.live("from a visitor connects to the member's node, and again after that connection has broken", () =>
    Effect.gen(function* () {
      const { c, network, visitor } = yield* startWithVisitor
      assert.notInclude(yield* visitor.ask("peers", undefined), "c")
      yield* visitor.ask("publish", first)
      yield* hasNoted(c, first)
      yield* publishWhileDisconnected(network, visitor, c, second)
      yield* hasNoted(c, [...first, ...second])
    }))

  it.live("from a visitor keeps the casts for a killed node until the failover", () =>
    Effect.gen(function* () {
      const { a, c, visitor } = yield* startWithVisitor
      yield* visitor.ask("publish", first)
      yield* hasNoted(c, first)
      yield* c.kill
      // A cast on a connection that still looks open is in flight, and may be lost.
      yield* hasNoConnection(visitor, "c")
      assert.deepStrictEqual(yield* visitor.ask("publish", second), second.map(() => 1))
      assert.deepStrictEqual(yield* a.ask("notedLines", undefined), [], "the casts must precede the failover")
      yield* hasNoted(a, second)
    }))

  it.live("from a member goes through a relay", () =>
    Effect.gen(function* () {
      const { a, c, network } = yield* startMembers
      yield* addReader(a, "reader@c", a)
      cutOff(network, "a", ["c"])
      network.reset()
      yield* hasNoConnection(a, "c")
      // The first casts wait while the node looks for a relay, and the others find the relay in use.
      yield* a.ask("publish", first)
      yield* hasNoted(c, first)
      yield* a.ask("publish", second)
      yield* hasNoted(c, [...first, ...second])
      assert.match((yield* a.sworm("doctor")).out, /"a" has no connection to "c" .* so "b" relays/)
    }))
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
