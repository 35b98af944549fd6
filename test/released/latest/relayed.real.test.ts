// A relayed connection has no protocol version, so a node recognizes the release of its peer by the abilities that the peer announces.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { Peers, type RequestSender } from "../../../src/messaging/requests/peers.ts"
import { NoResponse } from "../../../src/messaging/requests/requests.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { OlderNodes, type OlderNodesParts } from "../../../src/node/olderNodes.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
import { forkInScope } from "../../../src/util/effect/forkInScope.ts"
import type { Version } from "../mixed.ts"
import { importReleased, latest, releasesSince } from "../version.ts"

const member: MemberRecord = {
  id: "a",
  boot: 1,
  incarnation: 0,
  status: "alive",
  address: "",
  synced: true,
  hash: 0,
  labels: {}
}
const ask: RequestSender = () => Effect.never
const options = { member: () => member, letsSleep: undefined }

const abilitiesOf = Effect.fnUntraced(function* (version: Version) {
  const module = version === "today"
    ? { Peers }
    : yield* Effect.promise(() => importReleased<{ Peers: typeof Peers }>(version, "src/messaging/requests/peers.js"))
  return new module.Peers(ask, options).own
})

/** Watches a relayed member of a version, and records the requests that the member gets. */
const watchRelayed = Effect.fnUntraced(function* (version: Version) {
  const peers = new Peers(ask, options)
  peers.onAnnounced(member, yield* abilitiesOf(version))
  const requests: Array<number> = []
  const reject: RequestSender = (node, { number }) =>
    Effect.andThen(Effect.sync(() => requests.push(number)), Effect.fail(new NoResponse(node, "invalid", "Died")))
  const olderNodes = new OlderNodes({
    transport: { versionWith: () => undefined, peers: () => [member] },
    requests: { connected: { peers }, part: { ask: reject } },
    members: () => ({ member: () => member, self: () => ({ synced: true }) }),
    fork: yield* forkInScope
  } as unknown as OlderNodesParts)
  olderNodes.watch(member)
  const verdict = Effect.map(TestClock.adjust("5 seconds"), () => olderNodes.verdictOn(member))
  return { requests, verdict }
})

it.effect.each([latest, "today"] as const)(
  "[U3] a relayed node of %s is accepted without a request",
  (version) =>
    Effect.gen(function* () {
      const { requests, verdict } = yield* watchRelayed(version)
      assert.deepStrictEqual([yield* verdict, requests], ["compatible", []])
    })
)

it.effect.each(releasesSince("22978dd").slice(0, -1))(
  "[U3] a relayed node of %s is drained",
  (release) =>
    Effect.gen(function* () {
      const { requests, verdict } = yield* watchRelayed(release)
      assert.strictEqual(yield* verdict, "older")
      assert.include(requests, Method.control.number)
    })
)

it.effect(`this version announces all abilities of ${latest}, and at least one more`, () =>
  Effect.gen(function* () {
    const [released, current] = [yield* abilitiesOf(latest), yield* abilitiesOf("today")]
    assert.includeMembers([...current], [...released])
    assert.isAbove(current.length, released.length)
  }))
