/**
 * The stored form of a process's row in the snapshot store, which is a snapshot and a header (`RowHead`). Earlier
 * releases require a snapshot of exactly ten fields, so the header is disguised as an expired call, the first in the
 * snapshot's deduplication table. Those releases can read such a row, and write rows without a header.
 */
import { type ClaimDetails, commitId, NO_HEAD, type ProcessRow, type RowHead } from "../rules/rows.ts"
import { decodeSnapshot, encodeSnapshot, type Snapshot } from "../rules/snapshots.ts"
import { msgpack } from "./codec.ts"
import { asArray, asCount, asText, asTexts, optional } from "./decoders.ts"
import { joinedBytes } from "./patchedBytes.ts"
import { type Generations, NO_GENERATIONS } from "../rules/collections.ts"

const HEAD_CALLER = "0/row"

const EMPTY_LIST: ReadonlyArray<never> = []

// Each commit runs the next three functions. They avoid spreads and `push`, which would give each array room for 17
// elements.

const encodeDetails = ({ aliases, claimVersion, groups, metadata }: ClaimDetails): unknown =>
  metadata === undefined ? [claimVersion, groups, aliases] : [claimVersion, groups, aliases, metadata]

const encodeHead = (head: RowHead): unknown => {
  const { ended, garbage, id, indexed, registrations, setAside, version } = head
  const details = head.details === undefined ? null : encodeDetails(head.details)
  const collections = head.collections.size === 0 ? EMPTY_LIST : [...head.collections]
  return indexed.length === 0
    ? [version, id, registrations, ended, details, setAside, garbage, collections]
    : [version, id, registrations, ended, details, setAside, garbage, collections, indexed]
}

/**
 * Encodes a process's row for the snapshot store. The result is a slice of a shared buffer, so a caller that holds it
 * for long should copy it.
 */
export const encodeRow = (snapshot: Snapshot, head: RowHead): Uint8Array => {
  const table = asArray(snapshot.handled)
  const calls = asArray(table[0])
  const headAsCall = [HEAD_CALLER, snapshot.epoch, 0, [0, encodeHead(head)]]
  const withHead = calls.length === 0 ? [headAsCall] : [headAsCall, ...calls]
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

/** Decodes a process's row from the snapshot store. Throws `BadFrame` if the bytes are not a valid row. */
export const decodeRow = (bytes: Uint8Array): ProcessRow => {
  const snapshot = decodeSnapshot(msgpack.decode(bytes))
  const { epoch, holder, seq, takenMs } = snapshot
  const [encodedCalls, casts, watermarks] = asArray(snapshot.handled ?? [[], [], []])
  const calls = asArray(encodedCalls).map((call) => asArray(call))
  // Only a header that was written at the row's own epoch counts, because an earlier release may copy an outdated
  // header into a row with a later epoch.
  const headEntry = calls.find(([caller, headEpoch]) => caller === HEAD_CALLER && headEpoch === epoch)
  return {
    ...snapshot,
    state: joinedBytes(snapshot.state),
    handled: [calls.filter(([caller]) => caller !== HEAD_CALLER), casts, watermarks],
    head: headEntry === undefined
      ? { ...NO_HEAD, id: commitId(`${takenMs}/${epoch}/${holder}`, seq) }
      : decodeHead(asArray(headEntry[3])[1])
  }
}
