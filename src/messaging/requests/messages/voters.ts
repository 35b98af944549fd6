/** The formats of the requests with which the members keep in contact, and agree on the voters of a sworm. */
import type { PortDescription } from "../../../protocol/rules/endedMembers.ts"
import type { SectionId } from "../../../protocol/rules/ids.ts"
import type { Standing } from "../../../protocol/rules/nextSeats.ts"
import type { Seats, VoterList, VoterSet } from "../../../protocol/rules/voterLists.ts"
import {
  count,
  fields,
  flag,
  list,
  maybe,
  millis,
  section,
  text,
  type WireFormat
} from "../../../protocol/wire/formats.ts"

/** A node's knowledge of the voters of a sworm. */
export interface VoterReport {
  readonly list: VoterList
  /** The replaced seats under which a node may still run processes, each with the time that this may last. */
  readonly former: ReadonlyArray<Seats & { readonly forMs: number }>
  /** The voters that have been gone for so long that the member lists no longer have them. */
  readonly expired: VoterSet
}

export interface RollCall {
  readonly port: PortDescription | undefined
  /** The sworms with voters that the sender hosts or witnesses, each with the `stampOf` its list. */
  readonly sworms: ReadonlyArray<{ readonly sworm: string; readonly stamp: number }>
}

/** The responder's promise to take no durable process over from the sender (`node/placement/readLeases.ts`). */
export interface ReadLease {
  readonly forMs: number
  /** The current version of the responder's section. */
  readonly version: number
}

export interface RollCallReply {
  readonly responder: SectionId
  readonly port: PortDescription | undefined
  readonly lease: ReadLease | undefined
  /** There is one entry for each sworm of the request. It has no report if the report would tell nothing new. */
  readonly sworms: ReadonlyArray<{ readonly standing: Standing; readonly report: VoterReport | undefined }>
}

const ballot = fields({ round: count, proposer: section })
const voters = list(section)
const seats = { voters, witnesses: voters, hosts: voters, outvoted: voters }
const standing = fields({
  isHost: flag,
  isResigning: flag,
  admitsWitnesses: flag,
  mayWitness: flag,
  stopWithinMs: millis,
  isEstablished: flag,
  machine: count
})
const port = maybe(fields({ loopback: maybe(text), text: maybe(text) }))

export const report: WireFormat<VoterReport> = fields({
  list: fields({ version: count, ...seats, promised: maybe(ballot), proposal: maybe(fields({ ballot, ...seats })) }),
  former: list(fields({ ...seats, forMs: count })),
  expired: voters
}) as WireFormat<VoterReport>

export const rollCall: WireFormat<RollCall> = fields({
  port,
  sworms: list(fields({ sworm: text, stamp: count }))
})

export const rollCallReply: WireFormat<RollCallReply> = fields({
  responder: section,
  port,
  lease: maybe(fields({ forMs: count, version: count })),
  sworms: list(fields({ standing, report: maybe(report) }))
})
