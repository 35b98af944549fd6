// The client tells a member that lacks writes, which is a bad endpoint, from an etcd that has lost them.
import { assert, describe } from "@effect/vitest"
import { Effect, type Scope, Stream } from "effect"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { loggingTo } from "../setup/support.ts"
import { fails, watching } from "./contract.ts"
import { clientOf, down, type StubCluster, type StubMember, threeMembers } from "./stubMembers.ts"

const emptyCluster = (): StubCluster => ({ id: "empty", revision: 1 })

const open = Effect.fnUntraced(function* (members: ReadonlyArray<StubMember>) {
  const client = yield* clientOf(members, { retryFor: "1 second" })
  return { client, revision: Effect.map(client.range({ key: "a" }), ({ revision }) => revision) }
})

const failFor = (seconds: number, revision: Effect.Effect<number, unknown>) =>
  Effect.timeoutOption(Effect.forever(Effect.delay(Effect.flip(revision), 500)), seconds * 1000)

const MINORITY = /too few of the listed endpoints .* After a restore to one member, list only that member/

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
        const { revision } = yield* openBesideEmptyMember
        assert.strictEqual(yield* revision, 100)
        assert.match(lines[0]!, /endpoint http:\/\/first can't be used.* another etcd cluster .* add it again/)
      }))

    itLogging(`is a bad endpoint for the writes of ${subject}`, () =>
      Effect.gen(function* () {
        const { client } = yield* openBesideEmptyMember
        assert.strictEqual((yield* client.put("a", "1")).revision, 101)
      }))

    itLogging(`is a bad endpoint for the watches of ${subject}`, (lines) =>
      Effect.gen(function* () {
        const { client } = yield* openBesideEmptyMember
        const [batch] = yield* Stream.runCollect(Stream.take(client.watch({ key: "a" }), 1))
        assert.strictEqual(batch?.revision, 100)
        assert.include(lines[0], "endpoint http://first can't be used")
      }))

    itLogging(`can't end the lease of ${subject}`, () =>
      Effect.gen(function* () {
        const { client, members } = yield* openBesideEmptyMember
        // Etcd omits the TTL of a lease that it doesn't know.
        members[0].override = Effect.succeed({ result: { header: { cluster_id: "empty", revision: "1" }, ID: "1" } })
        assert.strictEqual((yield* client.keepAlive("1")).ttlSeconds, 5)
      }))
  }

  itLogging("is no loss while the other members are down", () =>
    Effect.gen(function* () {
      const members = threeMembers()
      const { revision } = yield* open(members)
      yield* revision
      members[0].cluster = emptyCluster()
      members[1].override = members[2].override = down
      yield* Effect.flip(revision)
      members[1].override = members[2].override = undefined
      assert.strictEqual(yield* revision, 100)
    }))

  itLogging("isn't chosen by a client that starts while the other members are down", () =>
    Effect.gen(function* () {
      const members = threeMembers()
      members[0].cluster = { ...emptyCluster(), memberUrls: [members[0].endpoint] }
      members[1].override = members[2].override = down
      const { revision } = yield* open(members)
      yield* failFor(120, revision)
      members[1].override = members[2].override = undefined
      assert.strictEqual(yield* revision, 100)
    }))
})

describe("a member that lags", () => {
  itLogging("causes no loss with the responses from its own data", (lines) =>
    Effect.gen(function* () {
      const members = threeMembers()
      for (const member of members) member.lag = 50
      const { client, revision } = yield* open(members)
      yield* revision
      assert.strictEqual((yield* client.range({ key: "a" }, { serializable: true })).revision, 50)
      yield* Effect.all([client.keepAlive("1"), client.grant(5), client.status])
      const seen = yield* watching(client.watch({ key: "a" }, { from: 101 }))
      yield* waitUntil("the watch is open", () => members[0].paths.includes("/v3/watch"))
      assert.strictEqual(yield* revision, 100)
      assert.isUndefined(seen.error())
      assert.deepStrictEqual(lines, [])
    }))

  itLogging("is a bad endpoint if even its linearizable reads lack writes", (lines) =>
    Effect.gen(function* () {
      const members = threeMembers()
      const { revision } = yield* open(members)
      yield* revision
      members[0].cluster = members[1].cluster = { id: "real", revision: 50 }
      assert.strictEqual(yield* revision, 100)
      assert.match(lines[0]!, /http:\/\/first can't be used.* from 100 to 50, unlike that of http:\/\/third/)
    }))
})

const losses: ReadonlyArray<readonly [title: string, cluster: () => StubCluster, cause: RegExp]> = [
  ["an older snapshot", () => ({ id: "real", revision: 50 }), /has lost writes.* gone back from 100 to 51/],
  ["a new cluster", emptyCluster, /has lost writes.* another etcd cluster/]
]

describe.each(losses)("%s", (_, makeCluster, cause) => {
  for (const count of [1, 3]) {
    const where = count === 1 ? "the only endpoint" : "two of three endpoints"
    itLogging(`at ${where} is a loss, which fails one request but no later one`, () =>
      Effect.gen(function* () {
        const members = threeMembers()
        const { client, revision } = yield* open(members.slice(0, count))
        yield* revision
        const cluster = members[0].cluster = members[1].cluster = makeCluster()
        members[2].override = down

        // The write has reached the new history, so it must neither count as done nor be resent.
        const error = yield* Effect.flip(client.put("a", "1"))
        assert.deepStrictEqual([error.reason, error.isUnknown], ["FutureRevision", true])
        assert.match(error.message, cause)
        assert.deepStrictEqual(members.map(({ putCount }) => putCount), [1, 0, 0])

        assert.strictEqual(yield* revision, cluster.revision)
        yield* Effect.all([client.put("a", "2"), client.keepAlive("1"), Stream.runHead(client.watch({ key: "a" }))])
      }))
  }

  const openAndReplaceFirst = Effect.gen(function* () {
    const members = threeMembers()
    const { revision } = yield* open(members)
    yield* revision
    members[0].cluster = makeCluster()
    members[1].override = members[2].override = down
    return { members, revision }
  })

  itLogging(
    "at one of three endpoints is never used, and the error says what to do",
    () =>
      Effect.gen(function* () {
        const { members, revision } = yield* openAndReplaceFirst
        yield* failFor(120, revision)
        assert.match((yield* Effect.flip(revision)).message, MINORITY)
        members[1].override = members[2].override = undefined
        assert.strictEqual(yield* revision, 100)
      })
  )

  itLogging(
    "at one of three endpoints is a loss if its list of members has the other two",
    () =>
      Effect.gen(function* () {
        const { members, revision } = yield* openAndReplaceFirst
        members[0].cluster.memberUrls = members.map(({ endpoint }) => endpoint)
        yield* fails(revision, "FutureRevision")
        assert.strictEqual(yield* revision, members[0].cluster.revision)
      })
  )
})

describe("a new client", () => {
  itLogging(
    "uses the only member that responds, at once, if the others are in its list of members",
    () =>
      Effect.gen(function* () {
        const members = threeMembers()
        members[0].cluster.memberUrls = members.map(({ endpoint }) => `${endpoint}/`)
        members[1].override = members[2].override = Effect.never
        assert.strictEqual(yield* Effect.timeout((yield* open(members)).revision, 1), 100)
      })
  )

  itLogging(
    "can begin with a write, although its user may see neither the status nor the members",
    (lines) =>
      Effect.gen(function* () {
        const members = threeMembers()
        for (const member of members) member.deniedPaths = ["/v3/maintenance/status", "/v3/cluster/member/list"]
        assert.strictEqual((yield* (yield* open(members)).client.grant(5)).id, "1")
        assert.deepStrictEqual(lines, [])
      })
  )

  itLogging("writes nothing before it has chosen its cluster", () =>
    Effect.gen(function* () {
      const members = threeMembers()
      members[0].cluster = emptyCluster()
      members[1].override = members[2].override = down
      const { client } = yield* open(members)
      const error = yield* Effect.flip(client.put("a", "1"))
      assert.match(error.message, MINORITY)
      assert.isFalse(error.isUnknown)
      members[1].override = members[2].override = undefined
      assert.strictEqual((yield* client.put("a", "1")).revision, 101)
      assert.strictEqual(members[0].putCount, 0)
    }))

  itLogging("uses neither of two endpoints that belong to different clusters", () =>
    Effect.gen(function* () {
      const [first, second] = threeMembers()
      first.cluster = emptyCluster()
      assert.match((yield* Effect.flip((yield* open([first, second])).revision)).message, MINORITY)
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

itLogging(
  "a watch runs its check at each reconnection, and reconnects again if the check fails",
  () =>
    Effect.gen(function* () {
      const [member] = threeMembers()
      const { client } = yield* open([member])
      const connectionsAtChecks: Array<number> = []
      const onReconnect = Effect.suspend(() =>
        connectionsAtChecks.push(member.paths.filter((path) => path === "/v3/watch").length) === 1
          ? Effect.fail({ message: "no answer" })
          : Effect.void
      )
      const seen = yield* watching(client.watch({ key: "a" }, { onReconnect }))
      yield* Effect.sleep("30 seconds")
      assert.deepStrictEqual([connectionsAtChecks, seen.error()], [[2, 3], undefined])
    })
)

itVirtual("a response without a cluster id is no loss", () =>
  Effect.gen(function* () {
    const [member] = threeMembers()
    const { revision } = yield* open([member])
    yield* revision
    member.cluster = { ...member.cluster, id: "" }
    assert.strictEqual(yield* revision, 100)
  }))

itVirtual(
  "a new client doesn't choose an empty member while the real ones elect a leader",
  () =>
    Effect.gen(function* () {
      const [first, ...others] = threeMembers()
      first.cluster = emptyCluster()
      for (const member of others) member.hasLeader = false
      const { revision } = yield* open([first, ...others])
      yield* Effect.flip(revision)
      for (const member of others) member.hasLeader = true
      assert.strictEqual(yield* revision, 100)
    })
)
