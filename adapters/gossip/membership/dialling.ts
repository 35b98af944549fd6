/**
 * Connects to the addresses from discovery and to unconnected members, and logs the addresses that can't be reached.
 */
import { Effect } from "effect"
import type { Discovery } from "../../../src/Discovery.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
import { isVersionMismatch, OTHER_CLUSTER_PREFIX } from "../../../src/protocol/rules/versions.ts"
import type { TransportError, TransportFailure } from "../../../src/SwormError.ts"
import { DialFailures } from "../../../src/messaging/transport/dialFailures.ts"
import type { Dialler } from "../../../src/messaging/transport/dialler.ts"
import { SharedAddresses } from "../../../src/messaging/transport/sharedAddresses.ts"
import type { Transport } from "../../../src/Transport.ts"
import { info, warn } from "../../../src/util/log.ts"
import { hasFamily, unusedFamily } from "./addressFamilies.ts"

export const DIAL_TIMEOUT_MS = 2000
/** Stands for a failed discovery in a list of silent addresses. */
export const SILENT_DISCOVERY = "its discovery"

const ANSWERS: ReadonlyArray<TransportFailure> = ["Refused", "UnknownHost", "Self", "Configuration"]

/**
 * Whether a failed dial shows that no node of this cluster is at the address. A node that rejects this node's secret or
 * certificate may well be one. A node of another release is reported separately.
 */
const isAnswer = ({ detail, reason }: TransportError): boolean =>
  ANSWERS.includes(reason) || detail.includes(OTHER_CLUSTER_PREFIX) || isVersionMismatch(detail)

/** The addresses of one round of dials at which a cluster may run, although this node has no connection to it. */
export interface DialRound {
  /** The addresses that have given no answer, and `SILENT_DISCOVERY` if discovery has failed. */
  readonly silent: ReadonlyArray<string>
  /** Whether any of the addresses that discovery lists has given no answer. */
  readonly isListedPeerSilent?: boolean
  /** The address of a node whose release can't be in one cluster with this one. */
  readonly otherRelease?: string | undefined
}

export interface DiallingParts {
  /** The id of this node. */
  readonly self: string
  readonly transport: Transport
  readonly discovery: Discovery
  readonly dialler: Dialler
  readonly now: () => number
  readonly redialIntervalMs: number
  readonly members: () => ReadonlyArray<MemberRecord>
  /** Each round of dials calls this function for every peer that is already connected. */
  readonly onConnectedPeer: (peer: string) => void
}

/** Whether the latest member at an address has left. A fixed list of peers still has that address. */
const hasLeft = (address: string, members: ReadonlyArray<MemberRecord>): boolean =>
  members.filter((member) => member.address === address).sort((a, b) => b.boot - a.boot)[0]?.status === "left"

/**
 * Returns an effect that dials every address from discovery and every unconnected member. The effect completes when
 * each dial has succeeded or failed.
 */
export const makeDial = (
  { onConnectedPeer, dialler, discovery, members, now, redialIntervalMs, self, transport }: DiallingParts
): Effect.Effect<DialRound> => {
  const sharedAddresses = new SharedAddresses()
  let loggedUnusedFamily: string | undefined
  const failureLog = new DialFailures(now)
  // A refused connection is logged only if the next round is refused too, because the node may be about to start.
  const logFailure = (error: TransportError): Effect.Effect<void> =>
    failureLog.failed(error, error.reason === "Refused" ? redialIntervalMs : 0, "Still trying")

  return Effect.gen(function* () {
    const connectedIds = new Set(transport.peers().map((peer) => peer.id))
    for (const peer of connectedIds) onConnectedPeer(peer)
    const discoveredAddresses = yield* discovery.addresses
    const addresses = new Set(discoveredAddresses)
    const knownMembers = members()
    for (const member of knownMembers) if (connectedIds.has(member.id)) addresses.delete(member.address)
    for (const member of knownMembers) {
      // A member that has left is not dialled, because it reconnects by itself if it returns.
      const isExpected = member.id !== self && member.status !== "left" && member.address !== ""
      if (!isExpected || connectedIds.has(member.id)) continue
      // Nor is a dead member whose successor at the same address has left.
      if (member.status !== "dead" || !hasLeft(member.address, knownMembers)) addresses.add(member.address)
    }
    for (const line of sharedAddresses.detect(knownMembers, connectedIds.add(self), now())) yield* warn(line)
    const failures = new Map<string, TransportError>()
    yield* Effect.forEach(
      addresses,
      (address) =>
        Effect.match(dialler.dial(address, DIAL_TIMEOUT_MS), {
          onSuccess: () => failureLog.reached(address),
          onFailure: (error) => void failures.set(address, error)
        }),
      { concurrency: 16, discard: true }
    )
    const family = unusedFamily(discoveredAddresses, new Set(failures.keys()))
    if (family !== undefined && family !== loggedUnusedFamily) {
      yield* info(`No node answers by ${family}: that is fine if the nodes do not listen on it`)
    }
    loggedUnusedFamily = family
    // A dial of this node's own address times out if the node is too busy to accept it.
    const ofPeers = [...failures].filter(([address]) => address !== transport.address && !hasFamily(family, address))
    for (const [address, error] of ofPeers) {
      if (error.reason !== "Refused" || !hasLeft(address, knownMembers)) yield* logFailure(error)
    }
    const silent = ofPeers.flatMap(([address, error]) => isAnswer(error) ? [] : address)
    return {
      isListedPeerSilent: silent.some((address) => discoveredAddresses.includes(address)),
      silent: discovery.hasFailed?.() === true ? [SILENT_DISCOVERY, ...silent] : silent,
      otherRelease: ofPeers.find(([, { detail }]) => isVersionMismatch(detail))?.[0]
    }
  })
}
