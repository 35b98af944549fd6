// A relayed connection has no protocol version, so a node recognizes the release of its peer by the abilities that the peer announces.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { type Ask, Peers } from "../../../src/messaging/requests/peers.ts"
import { OlderNodes, type OlderNodesParts } from "../../../src/node/olderNodes.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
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
const ask: Ask = () => Effect.never
const options = { member: () => member, letsSleep: undefined }

it.for(releasesSince("22978dd"))(`[U3] a relayed node of %s is accepted only if that is ${latest}`, async (release) => {
  const released = await importReleased<{ Peers: typeof Peers }>(release, "src/messaging/requests/peers.js")
  const peers = new Peers(ask, options)
  peers.onAnnounced(member, new released.Peers(ask, options).own)
  const parts = { transport: { versionWith: () => undefined }, requests: { connected: { peers } } }
  const verdict = new OlderNodes(parts as unknown as OlderNodesParts).verdictOn(member)
  assert.strictEqual(verdict, release === latest ? "compatible" : undefined)
})
