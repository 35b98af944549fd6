// The client tells a member that lacks writes, which is a bad endpoint, from an etcd that has lost them.
import { assert, describe } from "@effect/vitest"
import { Effect, Fiber, type Scope, Stream } from "effect"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { loggingTo } from "../setup/support.ts"
import { fails, watching } from "./contract.ts"
import { clientOf, down, type StubCluster, type StubMember, threeMembers } from "./stubMembers.ts"

const emptyCluster = (): StubCluster => ({ id: "empty", revision: 1 })

/** Creates a client, and starts to wait for its next loss. */
const open = Effect.fnUntraced(function* (members: ReadonlyArray<StubMember>) {
  const client = yield* clientOf(members, { retryFor: "1 second" })
  const loss = yield* Effect.forkScoped(client.nextLoss!, { startImmediately: true })
  const assertNoLoss = Effect.map(Effect.yieldNow, () => assert.isUndefined(loss.pollUnsafe()))
  const revision = Effect.map(client.range({ key: "a" }), ({ revision }) => revision)
  return { client, loss, assertNoLoss, revision }
})

/** Defines a test that gets the lines of its log. */
const itLogging = (
  title: string,
  test: (lines: ReadonlyArray<string>) => Effect.Effect<unknown, unknown, Scope.Scope>
): void =>
  itVirtual(title, () => {
    const lines: Array<string> = []
    return Effect.provide(test(lines), loggingTo(lines))
  })

describe("a member that has restarted empty, as a cluster of its own,", () => {
  for (const isNew of [false, true]) {
    const subject = isNew ? "a new client" : "a client that has seen the real cluster"
    const openBesideEmptyMember = Effect.gen(function* () {
      const members = threeMembers()
      const opened = yield* open(members)
      if (!isNew) yield* opened.revision
      members[0].cluster = emptyCluster()
      return { ...opened, members }
    })

    itLogging(`is a bad endpoint for the reads of ${subject}`, (lines) =>
      Effect.gen(function* () {
        const { assertNoLoss, revision } = yield* openBesideEmptyMember
        assert.strictEqual(yield* revision, 100)
        assert.match(lines[0]!, /endpoint http:\/\/first can't be used.* another etcd cluster .* add it again/)
        yield* assertNoLoss
      }))

    itLogging(`is a bad endpoint for the writes of ${subject}`, () =>
      Effect.gen(function* () {
        const { assertNoLoss, client } = yield* openBesideEmptyMember
        assert.strictEqual((yield* client.put("a", "1")).revision, 101)
        yield* assertNoLoss
      }))

    itLogging(`is a bad endpoint for the watches of ${subject}`, (lines) =>
      Effect.gen(function* () {
        const { assertNoLoss, client } = yield* openBesideEmptyMember
        const [batch] = yield* Stream.runCollect(Stream.take(client.watch({ key: "a" }), 1))
        assert.strictEqual(batch?.revision, 100)
        assert.include(lines[0], "endpoint http://first can't be used")
        yield* assertNoLoss
      }))

    itLogging(`can't end the lease of ${subject}`, () =>
      Effect.gen(function* () {
        const { assertNoLoss, client, members } = yield* openBesideEmptyMember
        // Etcd omits the TTL of a lease that it doesn't know.
        members[0].override = Effect.succeed({ result: { header: { cluster_id: "empty", revision: "1" }, ID: "1" } })
        assert.strictEqual((yield* client.keepAlive("1")).ttlSeconds, 5)
        yield* assertNoLoss
      }))
  }

  itLogging("is no loss while the other members are down", () =>
    Effect.gen(function* () {
      const members = threeMembers()
      const { assertNoLoss, revision } = yield* open(members)
      yield* revision
      members[0].cluster = emptyCluster()
      members[1].override = members[2].override = down
      yield* Effect.flip(revision)
      members[1].override = members[2].override = undefined
      assert.strictEqual(yield* revision, 100)
      yield* assertNoLoss
    }))

  itLogging(
    "is abandoned by a client that has started while the other members were down",
    () =>
      Effect.gen(function* () {
        const members = threeMembers()
        members[0].cluster = emptyCluster()
        members[1].override = members[2].override = down
        const { loss, revision } = yield* open(members)
        assert.strictEqual(yield* revision, 1)
        members[1].override = members[2].override = undefined
        const isReal = Effect.map(Effect.orElseSucceed(revision, () => 0), (found) => found === 100)
        yield* waitUntil("the client uses the real cluster", isReal, "30 seconds", 1000)
        assert.include(yield* Fiber.join(loss), "etcd has lost the writes to http://first")
      })
  )
})

describe("a member that lags", () => {
  itLogging("causes no loss with the responses from its own data", (lines) =>
    Effect.gen(function* () {
      const members = threeMembers()
      for (const member of members) member.lag = 50
      const { assertNoLoss, client, revision } = yield* open(members)
      yield* revision
      assert.strictEqual((yield* client.range({ key: "a" }, { serializable: true })).revision, 50)
      yield* Effect.all([client.keepAlive("1"), client.grant(5), client.status])
      const seen = yield* watching(client.watch({ key: "a" }, { from: 101 }))
      yield* waitUntil("the watch has checked the revision", () =>
        members[0].paths.at(-1) === "/v3/kv/range" &&
        members[0].paths.includes("/v3/watch"))
      yield* assertNoLoss
      assert.isUndefined(seen.error())
      assert.deepStrictEqual(lines, [])
    }))

  itLogging("is a bad endpoint if even its linearizable reads lack writes", (lines) =>
    Effect.gen(function* () {
      const members = threeMembers()
      const { assertNoLoss, revision } = yield* open(members)
      yield* revision
      members[0].cluster = members[1].cluster = { id: "real", revision: 50 }
      assert.strictEqual(yield* revision, 100)
      assert.match(lines[0]!, /http:\/\/first can't be used.* from 100 to 50, unlike that of http:\/\/third/)
      yield* assertNoLoss
    }))
})

const losses: ReadonlyArray<readonly [title: string, cluster: () => StubCluster, cause: RegExp]> = [
  ["an older snapshot", () => ({ id: "real", revision: 50 }), /has lost writes.* gone back from 100 to 51/],
  ["a new cluster", emptyCluster, /has lost writes.* another etcd cluster/]
]

for (const [title, makeCluster, cause] of losses) {
  describe(`${title} is a loss, which fails the watches but no later request,`, () => {
    for (const count of [1, 3]) {
      itLogging(
        count === 1 ? "at the only endpoint" : "at two endpoints, while the third is down",
        () =>
          Effect.gen(function* () {
            const members = threeMembers()
            const { client, loss, revision } = yield* open(members.slice(0, count))
            const seen = yield* watching(client.watch({ key: "a" }))
            yield* waitUntil("the watch is open", () => seen.batches.length === 1)
            const cluster = members[0].cluster = members[1].cluster = makeCluster()
            members[2].override = down

            // The write has reached the new history, so it must neither count as done nor be resent.
            yield* fails(client.put("a", "1"), "FutureRevision", true)
            assert.deepStrictEqual(members.map(({ putCount }) => putCount), [1, 0, 0])
            assert.match(yield* Fiber.join(loss), cause)
            assert.strictEqual((yield* waitUntil("the watch fails", seen.error)).reason, "FutureRevision")

            const nextLoss = yield* Effect.forkScoped(client.nextLoss!, { startImmediately: true })
            assert.strictEqual(yield* revision, cluster.revision)
            yield* Effect.all([client.put("a", "2"), client.keepAlive("1"), Stream.runHead(client.watch({ key: "a" }))])
            assert.isUndefined(nextLoss.pollUnsafe())
          })
      )
    }
  })
}

describe.each(losses)("%s at one of three endpoints", (_, makeCluster) => {
  const failFor = (seconds: number, revision: Effect.Effect<number, unknown>) =>
    Effect.timeoutOption(Effect.forever(Effect.delay(Effect.flip(revision), 500)), seconds * 1000)
  const openAndReplaceFirst = Effect.gen(function* () {
    const members = threeMembers()
    const opened = yield* open(members)
    yield* opened.revision
    members[0].cluster = makeCluster()
    return { ...opened, members }
  })

  itLogging("is a loss once the other members have been down for 20 seconds", () =>
    Effect.gen(function* () {
      const { assertNoLoss, loss, members, revision } = yield* openAndReplaceFirst
      members[1].override = members[2].override = down
      yield* Effect.andThen(failFor(19, revision), assertNoLoss)
      yield* waitUntil("the client uses the only member", Effect.isSuccess(revision), "5 seconds", 500)
      assert.include(yield* Fiber.join(loss), "etcd has lost writes")
    }))

  itLogging(
    "is no loss if another member has recently responded, even without a leader",
    () =>
      Effect.gen(function* () {
        const { assertNoLoss, members, revision } = yield* openAndReplaceFirst
        members[1].hasLeader = false
        members[2].override = down
        members[1].lag = 1
        yield* failFor(19, revision)
        members[1].override = down
        yield* Effect.andThen(failFor(15, revision), assertNoLoss)
      })
  )
})

describe("a new client beside a slow endpoint", () => {
  itLogging("uses an endpoint that has data within a second", () =>
    Effect.gen(function* () {
      const [first, second] = threeMembers()
      second.override = Effect.never
      assert.strictEqual(yield* Effect.timeout((yield* open([first, second])).revision, 1000), 100)
    }))

  itLogging("waits for that endpoint if the first one is empty", () =>
    Effect.gen(function* () {
      const [first, second] = threeMembers()
      first.cluster = emptyCluster()
      second.override = Effect.delay(Effect.succeed({ header: { cluster_id: "real", revision: "100" } }), 700)
      assert.strictEqual(yield* (yield* open([first, second])).revision, 100)
    }))
})

itLogging("a read that finds a loss fails, and the log blames no endpoint", (lines) =>
  Effect.gen(function* () {
    const members = threeMembers()
    const { revision } = yield* open(members)
    yield* revision
    members[0].cluster.revision = 50
    yield* fails(revision, "FutureRevision")
    assert.strictEqual(yield* revision, 50)
    assert.deepStrictEqual(lines, [])
  }))

itLogging("a new client uses the only member that it can reach", () =>
  Effect.gen(function* () {
    const members = threeMembers()
    members[0].override = members[1].override = down
    assert.strictEqual(yield* (yield* open(members)).revision, 100)
  }))

itLogging(
  "a client that has started with one member finds no loss when the other members return",
  () =>
    Effect.gen(function* () {
      const members = threeMembers()
      members[1].override = members[2].override = down
      const { assertNoLoss, revision } = yield* open(members)
      yield* revision
      members[1].override = members[2].override = undefined
      const requestCount = members[1].paths.length
      const hasRechecked = Effect.map(revision, () => members[1].paths.length > requestCount)
      yield* waitUntil("the client has asked another member", hasRechecked, "30 seconds", 1000)
      yield* assertNoLoss
    })
)

itLogging("a client that only watches finds a loss when its watch reconnects", () =>
  Effect.gen(function* () {
    const [member] = threeMembers()
    const { client, loss } = yield* open([member])
    const seen = yield* watching(client.watch({ key: "a" }))
    yield* waitUntil("the watch is open", () => seen.batches.length === 1)
    member.cluster.revision = 50
    assert.include(yield* Fiber.join(loss), "gone back from 100 to 50")
    yield* waitUntil("the watch fails", seen.error)
  }))

itVirtual("a response without a cluster id is no loss", () =>
  Effect.gen(function* () {
    const [member] = threeMembers()
    const { assertNoLoss, revision } = yield* open([member])
    yield* revision
    member.cluster = { ...member.cluster, id: "" }
    assert.strictEqual(yield* revision, 100)
    yield* assertNoLoss
  }))

itVirtual(
  "a new client doesn't choose an empty member while the real ones elect a leader",
  () =>
    Effect.gen(function* () {
      const [first, ...others] = threeMembers()
      first.cluster = emptyCluster()
      for (const member of others) member.hasLeader = false
      const { assertNoLoss, revision } = yield* open([first, ...others])
      yield* Effect.flip(revision)
      for (const member of others) member.hasLeader = true
      assert.strictEqual(yield* revision, 100)
      yield* assertNoLoss
    })
)
