/** Connects a node of a strict backend to the other members, and logs those that it can't reach. */
import { Effect } from "effect"
import { CHECK_ADDRESS, DialFailures, MEMBER_LOG_DELAY_MS } from "../../messaging/transport/dialFailures.ts"
import { Dialler } from "../../messaging/transport/dialler.ts"
import { SharedAddresses } from "../../messaging/transport/sharedAddresses.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import type { Transport } from "../../Transport.ts"
import { warn } from "../../util/log.ts"
import type { Members } from "../backend.ts"

export const REDIAL_MS = 1000
const DIAL_TIMEOUT_MS = 2000

/** Returns an effect that dials every member to which this node has no connection. */
export const makeDial = (transport: Transport, members: Members, nowMs: () => number): Effect.Effect<void> => {
  const dialler = new Dialler(transport, nowMs, REDIAL_MS)
  const sharedAddresses = new SharedAddresses()
  const failures = new DialFailures(nowMs)

  const dial = ({ address, id }: MemberRecord): Effect.Effect<void> => {
    const consequence = `Calls to the processes on "${id}" fail while it is a member: if it runs, ${CHECK_ADDRESS}`
    return Effect.catch(
      dialler.dial(address, DIAL_TIMEOUT_MS),
      (error) => failures.failed(error, MEMBER_LOG_DELAY_MS, consequence)
    )
  }

  return Effect.gen(function* () {
    const { present } = members.view()
    const peers = transport.peers()
    for (const { address } of peers) failures.reached(address)
    const connectedIds = new Set(peers.map(({ id }) => id)).add(members.self().id)
    for (const line of sharedAddresses.detect(present, connectedIds, nowMs())) yield* warn(line)
    const unconnectedMembers = present.filter(({ address, id }) => address !== "" && !connectedIds.has(id))
    yield* Effect.forEach(unconnectedMembers, dial, { concurrency: 16, discard: true })
  })
}
