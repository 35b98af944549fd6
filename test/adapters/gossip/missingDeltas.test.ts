import { expect, it } from "@effect/vitest"
import { nextPart } from "../../../adapters/gossip/replication/missingDeltas.ts"
import type { Replica } from "../../../src/protocol/rules/replica.ts"
import type { PeerState } from "../../../adapters/gossip/replication/peerVersions.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub } from "../../support/stubs.ts"

const own = sectionId("a", 1)
/** A replica at version 2 that sends one version per part. */
const replica = stub<Replica>({
  own,
  version: () => 2,
  versions: () => new Map([[own, 2]]),
  packedFor: (known: Map<string, number>) => known.get(own)! < 2 ? [{ section: own, to: known.get(own)! + 1 }] : []
})

it("parts in flight are sent again only after 500 ms, and only the last part is complete", () => {
  const peer = stub<PeerState>({ inFlight: new Map(), inFlightSinceMs: 0 })
  const sendAt = (nowMs: number) => {
    const part = nextPart(replica, peer, { versions: new Map([[own, 0]]), buried: new Map() }, 1, nowMs)
    return part && [peer.sentVersion, part.complete, peer.isAwaitingAck]
  }
  expect([0, 100, 600, 601].map(sendAt)).toEqual([[1, false, true], [2, true, false], undefined, [1, false, true]])
})
