/** Connects to the addresses from discovery and to unconnected members, and logs those that can't be reached. */
import { Effect } from "effect"
import type { Discovery } from "../../../src/Discovery.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
import type { TransportError } from "../../../src/SwormError.ts"
import { DialFailures } from "../../../src/messaging/transport/dialFailures.ts"
import type { Dialler } from "../../../src/messaging/transport/dialler.ts"
import { Sharing } from "../../../src/messaging/transport/sharedAddresses.ts"
import type { Transport } from "../../../src/Transport.ts"
import { info, warn } from "../../../src/util/log.ts"
import { isOfFamily, unusedFamily } from "./addressFamilies.ts"

export const DIAL_TIMEOUT_MS = 2000

export interface DiallingParts {
  /** Id of this node. */
  readonly self: string
  readonly transport: Transport
  readonly discovery: Discovery
  readonly dialler: Dialler
  readonly now: () => number
  readonly redialIntervalMs: number
  readonly members: () => ReadonlyArray<MemberRecord>
  /** Called in each round with each peer that is already connected. */
  readonly connected: (peer: string) => void
}

/**
 * Dials every address from discovery and every unconnected member; completes when each dial has succeeded or failed.
 */
export const makeDial = (
  { connected, dialler, discovery, members, now, redialIntervalMs, self, transport }: DiallingParts
): Effect.Effect<void> => {
  const sharing = new Sharing()
  let unused: string | undefined
  const problems = new DialFailures(now)
  // A refused connection is logged only if the next round is refused too, since the node may be about to start.
  const logProblem = (error: TransportError): Effect.Effect<void> =>
    problems.failed(error, error.reason === "Refused" ? redialIntervalMs : 0, "Still trying")

  return Effect.gen(function* () {
    const linked = new Set(transport.peers().map((peer) => peer.id))
    for (const peer of linked) connected(peer)
    const found = yield* discovery.addresses
    const addresses = new Set(found)
    const known = members()
    for (const member of known) if (linked.has(member.id)) addresses.delete(member.address)
    for (const member of known) {
      // a member that has left returns by itself
      const isExpected = member.id !== self && member.status !== "left" && member.address !== ""
      if (isExpected && !linked.has(member.id)) addresses.add(member.address)
    }
    for (const line of sharing.look(known, linked.add(self), now())) yield* warn(line)
    const failures = new Map<string, TransportError>()
    yield* Effect.forEach(
      addresses,
      (address) =>
        Effect.match(dialler.dial(address, DIAL_TIMEOUT_MS), {
          onSuccess: () => problems.reached(address),
          onFailure: (error) => void failures.set(address, error)
        }),
      { concurrency: 16, discard: true }
    )
    const family = unusedFamily(found, new Set(failures.keys()))
    if (family !== undefined && family !== unused) {
      yield* info(`No node answers by ${family}: that is fine if the nodes do not listen on it`)
    }
    unused = family
    for (const [address, error] of failures) if (!isOfFamily(family, address)) yield* logProblem(error)
  })
}
