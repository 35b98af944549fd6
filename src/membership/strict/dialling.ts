/** Connects a node of a strict backend to the other members, and logs those that it can't reach. */
import { Effect } from "effect"
import { CHECK_ADDRESS, DialFailures, MEMBER_LOG_DELAY_MS } from "../../messaging/transport/dialFailures.ts"
import { Dialler } from "../../messaging/transport/dialler.ts"
import { SharedAddresses } from "../../messaging/transport/sharedAddresses.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import { TransportError } from "../../SwormError.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { warn } from "../../util/log.ts"
import type { Members } from "../backend.ts"
import { CUT_OFF_MS, type CutOffs } from "./cutOffs.ts"

export const REDIAL_MS = 1000
const DIAL_TIMEOUT_MS = 2000

/** A member that refuses connections has usually been killed, and its lease is about to expire. */
const logDelayFor = ({ reason }: TransportError): number => reason === "Refused" ? MEMBER_LOG_DELAY_MS : CUT_OFF_MS

/** Returns an effect that dials every member to which this node has no connection. */
export const makeDial = (
  transport: Transport,
  members: Members,
  cutOff: CutOffs,
  nowMs: () => number
): Effect.Effect<void> => {
  const dialler = new Dialler(transport, nowMs, REDIAL_MS)
  const sharedAddresses = new SharedAddresses()
  const failures = new DialFailures(nowMs)
  const consequenceFor = (id: string): string =>
    `Calls to the processes on "${id}" fail while it is a member: if it runs, ${CHECK_ADDRESS}`

  const dial = ({ address, id }: MemberRecord): Effect.Effect<void> =>
    Effect.catch(
      dialler.dial(address, DIAL_TIMEOUT_MS),
      (error) => failures.failed(error, logDelayFor(error), consequenceFor(id))
    )

  /** An open connection can be silent for longer than ten seconds before the transport closes it. */
  const checkConnection = ({ address, id }: Peer): Effect.Effect<void> => {
    if ((transport.silentMs?.(id) ?? 0) < CUT_OFF_MS) return Effect.sync(() => failures.reached(address))
    const error = new TransportError({ reason: "Timeout", address, detail: "no data gets through its connection" })
    return members.view().present.some((member) => member.id === id)
      ? failures.failed(error, 0, consequenceFor(id))
      : Effect.void
  }

  return Effect.gen(function* () {
    const { present } = members.view()
    cutOff.update(present.flatMap(({ id }) => id === members.self().id ? [] : id))
    const peers = transport.peers()
    for (const peer of peers) yield* checkConnection(peer)
    const connectedIds = new Set(peers.map(({ id }) => id)).add(members.self().id)
    for (const line of sharedAddresses.detect(present, connectedIds, nowMs())) yield* warn(line)
    const unconnectedMembers = present.filter(({ address, id }) => address !== "" && !connectedIds.has(id))
    yield* Effect.forEach(unconnectedMembers, dial, { concurrency: 16, discard: true })
  })
}
