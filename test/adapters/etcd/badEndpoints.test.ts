// A failure that can belong to one endpoint moves the client to the next, for requests, watches and lease renewals.
import { assert, describe } from "@effect/vitest"
import { Clock, Effect, Stream } from "effect"
import { NO_CODE } from "../../../adapters/etcd/errorMapping.ts"
import type { EtcdClient } from "../../../adapters/etcd/EtcdClient.ts"
import type { EtcdError, EtcdReason } from "../../../adapters/etcd/EtcdError.ts"
import { logged } from "../../support/logged.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { fails } from "./contract.ts"
import { clientOf, type Response, threeMembers } from "./stubMembers.ts"

const status = (status: number): Response =>
  Effect.fail({ _tag: "Refused", status, code: NO_CODE, detail: `HTTP status ${status}` })

const expired = Effect.fail({ _tag: "Broken", reason: "Untrusted", detail: "it has expired", isSent: false } as const)
const stranger: Response = Effect.succeed({ welcome: "This is a web server" })

const rejections: ReadonlyArray<readonly [title: string, response: Response, reason: EtcdReason]> = [
  ["an untrusted certificate", expired, "Untrusted"],
  ["status 404", status(404), "TooOld"],
  ["a stranger's response", stranger, "Unexpected"],
  ["status 401", status(401), "Unauthenticated"],
  ["status 403", status(403), "PermissionDenied"]
]

const openWatch = (client: EtcdClient) => Stream.runHead(client.watch({ key: "a" }))

const operations: Readonly<Record<string, (client: EtcdClient) => Effect.Effect<unknown, EtcdError>>> = {
  "a read": (client) => client.get("a"),
  "a watch": openWatch,
  "a lease renewal": (client) => client.keepAlive("1")
}

/** Runs an effect, and checks that it has waited for no backoff and no timeout. */
const withoutWaiting = Effect.fnUntraced(function* <A, E>(effect: Effect.Effect<A, E>) {
  const startMs = yield* Clock.currentTimeMillis
  const result = yield* effect
  assert.isBelow((yield* Clock.currentTimeMillis) - startMs, 20)
  return result
})

for (const [title, response, reason] of rejections) {
  describe(`after ${title}`, () => {
    for (const [name, operation] of Object.entries(operations)) {
      itVirtual(`${name} uses the next endpoint, and the log names the bad one`, () =>
        Effect.gen(function* () {
          const members = threeMembers()
          members[0].override = response
          const client = yield* clientOf(members)
          const { effect, lines } = logged(operation(client))
          yield* withoutWaiting(effect)
          assert.lengthOf(lines, 1)
          assert.include(lines[0], "The etcd endpoint http://first can't be used")
          const requestCount = members[0].paths.length
          yield* operation(client)
          assert.lengthOf(members[0].paths, requestCount, "the client has returned to the bad endpoint")
        }))

      itVirtual(`${name} fails immediately if all endpoints respond alike`, () =>
        Effect.gen(function* () {
          const members = threeMembers()
          for (const member of members) member.override = response
          const { effect, lines } = logged(operation(yield* clientOf(members)))
          yield* withoutWaiting(fails(effect, reason))
          assert.deepStrictEqual(members.map(({ paths }) => paths.length), [1, 1, 1])
          assert.deepStrictEqual(lines, [])
        }))
    }
  })
}

describe("a write", () => {
  /** The client has chosen its cluster, so the write is its next request. */
  const openBeforeFailure = Effect.fnUntraced(function* (response: Response) {
    const members = threeMembers()
    const client = yield* clientOf(members)
    yield* client.get("a")
    members[0].override = response
    return { client, members }
  })

  for (const [title, response] of rejections.filter(([, response]) => response !== stranger)) {
    itVirtual(
      `is sent to the next endpoint after ${title}, which proves that it had no effect`,
      () =>
        Effect.gen(function* () {
          const { client, members } = yield* openBeforeFailure(response)
          const { revision } = yield* logged(client.put("a", "1")).effect
          assert.strictEqual(revision, 101)
          assert.deepStrictEqual(members.map(({ putCount }) => putCount), [1, 1, 0])
        })
    )
  }

  const unknownOutcomes: typeof rejections = [
    ["a stranger's response", stranger, "Unexpected"],
    ["status 500", status(500), "Unexpected"],
    ["status 502", status(502), "Unreachable"],
    ["a timeout", Effect.never, "Timeout"]
  ]
  for (const [title, response, reason] of unknownOutcomes) {
    itVirtual(
      `is never resent after ${title}, but the next write uses another endpoint`,
      () =>
        Effect.gen(function* () {
          const { client, members } = yield* openBeforeFailure(response)
          const { effect, lines } = logged(client.put("a", "1"))
          yield* fails(effect, reason, true)
          assert.deepStrictEqual(members.map(({ putCount }) => putCount), [1, 0, 0])
          assert.include(lines.join("\n"), "http://first")
          yield* client.put("a", "2")
          assert.deepStrictEqual(members.map(({ putCount }) => putCount), [1, 1, 0])
        })
    )
  }
})

describe("the message names the remedy", () => {
  itVirtual("for a watch that never opens", () =>
    Effect.gen(function* () {
      const [member] = threeMembers()
      member.override = Effect.never
      const { effect, lines } = logged(openWatch(yield* clientOf([member], { watchRetryFor: "5 seconds" })))
      assert.include((yield* fails(effect, "Timeout")).message, "proxy_buffering off")
      assert.include(lines[0], "proxy_buffering off")
    }))

  itVirtual("for a transaction with too many operations", () =>
    Effect.gen(function* () {
      const [member] = threeMembers()
      const detail = "etcdserver: too many operations in txn request"
      member.override = Effect.fail({ _tag: "Refused", status: 400, code: 3, detail })
      const error = yield* fails((yield* clientOf([member])).txn({ then: [{ put: "a", value: "1" }] }), "Invalid")
      assert.include(error.message, "--max-txn-ops to be at least 128")
    }))
})
