/**
 * The stored form of a row. Earlier releases demand a snapshot of ten fields, so the head is the first of its handled calls, in
 * the form of one that has expired. They read such a row, and write one without a head.
 */
import { type ClaimDetails, commitId, NO_HEAD, type ProcessRow, type RowHead } from "../rules/rows.ts"
import { decodeSnapshot, encodeSnapshot, type Snapshot } from "../rules/snapshots.ts"
import { msgpack } from "./codec.ts"
import { joinedBytes } from "./patchedBytes.ts"
import { asArray, asCount, asText, asTexts, optional } from "./reading.ts"
import { type Generations, NO_GENERATIONS } from "../rules/collections.ts"

const HEAD = "0/row"

const NONE: ReadonlyArray<never> = []

// Each commit runs the next three functions. They avoid spreads and `push`, which would give each array room for 17 elements.

const encodeDetails = ({ aliases, claimVersion, groups, metadata }: ClaimDetails): unknown =>
  metadata === undefined ? [claimVersion, groups, aliases] : [claimVersion, groups, aliases, metadata]

const encodeHead = (head: RowHead): unknown => {
  const { ended, garbage, id, indexed, registrations, setAside, version } = head
  const details = head.details === undefined ? null : encodeDetails(head.details)
  const collections = head.collections.size === 0 ? NONE : [...head.collections]
  return indexed.length === 0
    ? [version, id, registrations, ended, details, setAside, garbage, collections]
    : [version, id, registrations, ended, details, setAside, garbage, collections, indexed]
}

/** Returns a part of a shared buffer: copy it to keep it for long. */
export const encodeRow = (snapshot: Snapshot, head: RowHead): Uint8Array => {
  const table = asArray(snapshot.handled)
  const calls = asArray(table[0])
  const asCall = [HEAD, snapshot.epoch, 0, [0, encodeHead(head)]]
  const withHead = calls.length === 0 ? [asCall] : [asCall, ...calls]
  return msgpack.encode(encodeSnapshot(snapshot, [withHead, table[1], table[2]]))
}

export const decodeGenerations = (u: unknown): Generations =>
  asArray(u).length === 0
    ? NO_GENERATIONS
    : new Map(asArray(u).map(asTexts).map(([name, id]) => [asText(name), asText(id)]))

const decodeDetails = (u: unknown): ClaimDetails => {
  const [claimVersion, groups, aliases, metadata] = asArray(u)
  return { claimVersion: asCount(claimVersion), groups: asTexts(groups), aliases: asTexts(aliases), metadata }
}

const decodeHead = (u: unknown): RowHead => {
  const [version, id, registrations, ended, details, setAside, garbage, collections, indexed] = asArray(u)
  return {
    version: asCount(version),
    id: asText(id),
    registrations: asTexts(registrations),
    ended: asTexts(ended),
    details: optional(details, decodeDetails),
    setAside: asTexts(setAside),
    garbage: asTexts(garbage),
    collections: decodeGenerations(collections),
    indexed: indexed === undefined ? NO_HEAD.indexed : asTexts(indexed)
  }
}

/** Throws `BadFrame` on anything else. */
export const decodeRow = (bytes: Uint8Array): ProcessRow => {
  const snapshot = decodeSnapshot(msgpack.decode(bytes))
  const { epoch, holder, seq, takenMs } = snapshot
  const [all, casts, floors] = asArray(snapshot.handled ?? [[], [], []])
  const calls = asArray(all).map((call) => asArray(call))
  // an earlier release may pass a head on, under a later epoch
  const own = calls.find(([caller, itsEpoch]) => caller === HEAD && itsEpoch === epoch)
  return {
    ...snapshot,
    state: joinedBytes(snapshot.state),
    handled: [calls.filter(([caller]) => caller !== HEAD), casts, floors],
    head: own === undefined
      ? { ...NO_HEAD, id: commitId(`${takenMs}/${epoch}/${holder}`, seq) }
      : decodeHead(asArray(own[3])[1])
  }
}
