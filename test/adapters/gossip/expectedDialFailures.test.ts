// Tests which failed dials are expected, and therefore cause no warning.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { makeDial } from "../../../adapters/gossip/membership/dialling.ts"
import { Dialler } from "../../../src/messaging/transport/dialler.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
import { TransportError } from "../../../src/SwormError.ts"
import type { Transport } from "../../../src/Transport.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"

const [OWN, PEER] = ["self.example:4100", "peer.example:4100"]
const REDIAL_MS = 10_000

/** Each case lists the statuses of the members that have had the address, in the order of their boots. */
const cases: ReadonlyArray<
  readonly [string, string, TransportError["reason"], ReadonlyArray<MemberRecord["status"]>, isLogged: boolean]
> = [
  ["a refusal where a peer has left", PEER, "Refused", ["left"], false],
  ["a refusal where the successor of a dead peer has left", PEER, "Refused", ["dead", "left"], false],
  ["a timeout at the node's own address", OWN, "Timeout", [], false],
  ["a refusal where a peer has died", PEER, "Refused", ["dead"], true],
  ["a refusal where the successor of a peer that has left has died", PEER, "Refused", ["left", "dead"], true],
  ["a refusal where no peer has ever run", PEER, "Refused", [], true],
  ["a timeout where a peer has left", PEER, "Timeout", ["left"], true]
]

for (const [title, address, reason, statuses, isLogged] of cases) {
  it.effect(`${title} is ${isLogged ? "logged once" : "not logged"}`, () =>
    Effect.gen(function* () {
      let nowMs = 0
      const connect = () => Effect.fail(new TransportError({ reason, address, detail: "it has failed" }))
      const transport = stub<Transport>({ address: OWN, connect, peers: () => [] })
      const dial = makeDial({
        self: "self",
        transport,
        discovery: { addresses: Effect.succeed([address]) },
        dialler: new Dialler(transport, () => nowMs, 1000),
        now: () => nowMs,
        redialIntervalMs: REDIAL_MS,
        members: () =>
          statuses.map((status, boot) => stub<MemberRecord>({ id: `peer-${boot}`, address, boot, status })),
        onConnectedPeer: () => {}
      })
      const { effect, lines } = logged(dial)
      for (; nowMs <= 3 * REDIAL_MS; nowMs += REDIAL_MS) yield* effect
      expect(lines).toEqual(isLogged ? [expect.stringContaining(`Cannot reach "${address}" (${reason})`)] : [])
    }))
}

it.effect.each<[ReadonlyArray<MemberRecord["status"]>, number]>([[["dead", "left"], 0], [["left", "dead"], 1]])(
  "an address that only the members %j have had is dialled %i times",
  ([statuses, expected]) =>
    Effect.gen(function* () {
      let count = 0
      const connect = () => (count++, Effect.fail(new TransportError({ reason: "Timeout", address: PEER, detail: "" })))
      const transport = stub<Transport>({ address: OWN, connect, peers: () => [] })
      const dial = makeDial({
        self: "self",
        transport,
        discovery: { addresses: Effect.succeed([]) },
        dialler: new Dialler(transport, () => 0, 1000),
        now: () => 0,
        redialIntervalMs: REDIAL_MS,
        members: () =>
          statuses.map((status, boot) => stub<MemberRecord>({ id: `peer-${boot}`, address: PEER, boot, status })),
        onConnectedPeer: () => {}
      })
      yield* logged(dial).effect
      expect(count).toBe(expected)
    })
)
