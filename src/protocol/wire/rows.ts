/**
 * The stored form of a process's row in the snapshot store, which is a snapshot and a header (`RowHead`). A snapshot has
 * exactly ten fields, and the header is the first call in its deduplication table, with the form of an expired call.
 */
import { type ClaimDetails, NO_HEAD, type ProcessRow, type RowHead } from "../rules/rows.ts"
import { decodeSnapshot, encodeSnapshot, type Snapshot } from "../rules/snapshots.ts"
import { msgpack } from "./codec.ts"
import { asArray, asCount, asText, asTexts, optional } from "./decoders.ts"
import { joinedBytes } from "./patchedBytes.ts"
import { type Generations, NO_GENERATIONS } from "../../durable/collections/rules.ts"

const HEAD_CALLER = "0/row"

const EMPTY_LIST: ReadonlyArray<never> = []

// Each commit runs the next three functions. They avoid spreads and `push`, which would give each array room for 17
// elements.

const encodeDetails = ({ aliases, claimVersion, groups, metadata }: ClaimDetails): unknown =>
  metadata === undefined ? [claimVersion, groups, aliases] : [claimVersion, groups, aliases, metadata]

const encodeHead = (head: RowHead): unknown => {
  const { ended, garbage, id, indexed, registrations, setAside, spent, version } = head
  const details = head.details === undefined ? null : encodeDetails(head.details)
  const collections = head.collections.size === 0 ? EMPTY_LIST : [...head.collections]
  if (spent.length > 0) {
    return [version, id, registrations, ended, details, setAside, garbage, collections, indexed, spent]
  }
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

const decodeSpentGeneration = (u: unknown): RowHead["spent"][number] => {
  const [generation, untilMs] = asArray(u, 2)
  return [asText(generation), asCount(untilMs)]
}

const decodeHead = (u: unknown): RowHead => {
  const [version, id, registrations, ended, details, setAside, garbage, collections, indexed, spent] = asArray(u)
  return {
    version: asCount(version),
    id: asText(id),
    registrations: asTexts(registrations),
    ended: asTexts(ended),
    details: optional(details, decodeDetails),
    setAside: asTexts(setAside),
    garbage: asTexts(garbage),
    collections: decodeGenerations(collections),
    indexed: indexed === undefined ? NO_HEAD.indexed : asTexts(indexed),
    spent: spent === undefined ? NO_HEAD.spent : asArray(spent).map(decodeSpentGeneration)
  }
}

/**
 * Decodes a process's row as it is stored, which may be an old form (`durable/migrations/upgradeRow.ts`). Throws
 * `BadFrame` if the bytes are not a valid row.
 */
export const decodeRow = (bytes: Uint8Array): ProcessRow => {
  const snapshot = decodeSnapshot(msgpack.decode(bytes))
  const [encodedCalls, casts, watermarks] = asArray(snapshot.handled ?? [[], [], []])
  const calls = asArray(encodedCalls).map((call) => asArray(call))
  // A header with another epoch belongs to an earlier row, whose deduplication table this row has inherited.
  const headEntry = calls.find(([caller, headEpoch]) => caller === HEAD_CALLER && headEpoch === snapshot.epoch)
  return {
    ...snapshot,
    state: joinedBytes(snapshot.state),
    handled: [calls.filter(([caller]) => caller !== HEAD_CALLER), casts, watermarks],
    head: headEntry === undefined ? NO_HEAD : decodeHead(asArray(headEntry[3])[1])
  }
}

/** Gives a row the collections that the process's directory lists, if those belong to the row's lineage. */
export const withDirectory = <Row extends Pick<ProcessRow, "continuity" | "head">>(
  row: Row,
  directory: Uint8Array | undefined
): Row => {
  const [continuity, generations] = directory === undefined ? [] : asArray(msgpack.decode(directory))
  return continuity === row.continuity
    ? { ...row, head: { ...row.head, collections: decodeGenerations(generations) } }
    : row
}
