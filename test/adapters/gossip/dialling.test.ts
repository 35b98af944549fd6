// The addresses that a node dials, and its log lines about those that can't be reached.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { makeDial } from "../../../adapters/gossip/membership/dialling.ts"
import { unusedFamily } from "../../../adapters/gossip/membership/addressFamilies.ts"
import { TransportError, type TransportFailure } from "../../../src/SwormError.ts"
import { Dialler } from "../../../src/messaging/transport/dialler.ts"
import type { Transport } from "../../../src/Transport.ts"
import { logged } from "../../support/logged.ts"

describe("the address family on which no node listens", () => {
  const [v4, other4, v6, other6] = ["10.0.0.1:4100", "10.0.0.2:4100", "[fd00::1]:4100", "[fd00::2]:4100"]
  const cases = [
    ["all answer", [v4, v6], [], undefined],
    ["only nodes with IPv4 answer", [v4, other4, v6, other6], [v6, other6], "IPv6"],
    ["only nodes with IPv6 answer", [v4, v6], [v4], "IPv4"],
    ["a node with IPv4 doesn't answer either", [v4, other4, v6, other6], [v4, v6, other6], "IPv6"],
    ["one node with IPv6 answers", [v4, v6, other6], [v6], undefined],
    ["nobody answers", [v4, v6], [v4, v6], undefined],
    ["there is only one family", [v4, other4, "a.example:4100"], [v4], undefined]
  ] as const
  for (const [what, addresses, failed, family] of cases) {
    it(`is ${family ?? "none"} if ${what}`, () => assert.strictEqual(unusedFamily(addresses, new Set(failed)), family))
  }
})

/** Returns a round of dials in which only these addresses answer, and its log. Rounds are 10 seconds apart. */
const dialOf = (
  addresses: ReadonlyArray<string>,
  answering: ReadonlyArray<string>,
  reason: TransportFailure = "Refused"
) => {
  let nowMs = 0
  const connect = (address: string) =>
    answering.includes(address)
      ? Effect.succeed({ id: address, boot: 1, address })
      : Effect.fail(new TransportError({ reason, address, detail: "nobody listens there" }))
  const transport = { connect, peers: () => [] } as unknown as Transport
  const dial = makeDial({
    self: "me",
    transport,
    discovery: { addresses: Effect.succeed(addresses) },
    dialler: new Dialler(transport, () => nowMs, 1000),
    now: () => nowMs,
    redialIntervalMs: 10_000,
    members: () => [],
    onConnectedPeer: () => {}
  })
  return logged(Effect.tap(dial, () => Effect.sync(() => void (nowMs += 10_000))))
}

const logOf = (addresses: ReadonlyArray<string>, answering: ReadonlyArray<string>, rounds = 3) => {
  const { effect, lines } = dialOf(addresses, answering)
  return Effect.as(Effect.replicateEffect(effect, rounds), lines)
}

it.effect("nodes that listen on IPv4 only cause no warning if their host name has addresses of both families", () =>
  Effect.gen(function* () {
    const lines = yield* logOf(["10.0.0.1:4100", "[fd00::1]:4100", "[fd00::2]:4100"], ["10.0.0.1:4100"])
    assert.lengthOf(lines, 1)
    assert.match(lines[0]!, /^No node answers by IPv6/)
    const other = yield* logOf(["10.0.0.1:4100", "10.0.0.2:4100"], ["10.0.0.1:4100"])
    assert.lengthOf(other, 1)
    assert.match(other[0]!, /^Cannot reach "10\.0\.0\.2:4100"/)
  }))

it.effect.each(
  [["Refused", false], ["UnknownHost", false], ["Handshake", true], ["Timeout", true], ["Closed", true]] as const
)(
  "after a dial that fails with %s, whether a cluster may run at the address is %s",
  ([reason, isSilent]) =>
    Effect.gen(function* () {
      const { effect } = dialOf(["a.example:4100"], [], reason)
      const { isListedPeerSilent, silent } = yield* effect
      assert.deepStrictEqual([isListedPeerSilent, silent], [isSilent, isSilent ? ["a.example:4100"] : []])
    })
)
