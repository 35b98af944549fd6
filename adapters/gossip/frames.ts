/**
 * The wire format of replication and membership messages, as positional arrays. The decoders accept any input, and
 * either return a well-formed message or throw `BadFrame`, so that a message is never applied in part.
 */
import { decodeValue, encodeValue } from "../../src/protocol/wire/entries.ts"
import type { Status, Update } from "../../src/protocol/rules/members.ts"
import type { AnyDelta, Delta } from "../../src/protocol/rules/deltas.ts"
import {
  asArray,
  asCount,
  asFlag,
  asIndexOf,
  asSection,
  asText,
  asTexts,
  fail
} from "../../src/protocol/wire/decoders.ts"
import type { SwimMessage } from "./swim/messages.ts"

// ---- replication

export type SyncMessage =
  /**
   * Carries a hash of the sender's whole state. The receiver responds with `Same`, or with `Digest` if its own hash
   * differs.
   */
  | { readonly _tag: "Hash"; readonly hash: number }
  /**
   * Lists the version of each section that the sender has. If `wants` is set, the receiver responds with its own
   * digest.
   */
  | {
    readonly _tag: "Digest"
    readonly versions: ReadonlyMap<string, number>
    /**
     * The sections of dead nodes that the sender has dropped, with the last version of each section (rule R9 in
     * protocol.md).
     */
    readonly buried: ReadonlyMap<string, number>
    readonly synced: boolean
    readonly floor: number
    readonly wants: boolean
    /** The number of keys that the sender stores. */
    readonly keys: number
    /**
     * The number of the sender's latest request for versions, and that of the receiver's latest request which the
     * sender has handled.
     */
    readonly requests: { readonly latest: number; readonly answered: number }
  }
  /**
   * Carries replicated entries. `complete` is `false` if entries were left out to limit the frame's size. `awaited`
   * means that the sender is waiting for the acknowledgement. Otherwise the receiver may delay its acknowledgement to
   * cover several messages.
   */
  | {
    readonly _tag: "Deltas"
    readonly deltas: ReadonlyArray<AnyDelta>
    readonly complete: boolean
    readonly awaited: boolean
    readonly floor: number
  }
  /**
   * Acknowledges that the sender has stored the receiver's section up to this version. The message names the section's boot,
   * because the transport delivers it to whichever boot has the receiver's id by then.
   */
  | { readonly _tag: "Stored"; readonly boot: number; readonly version: number }
  /** Confirms that the sender's state has the same hash as the receiver's. */
  | { readonly _tag: "Same"; readonly hash: number }

export const encodeSync = (message: SyncMessage): ReadonlyArray<unknown> => {
  switch (message._tag) {
    case "Hash":
      return [0, message.hash]
    case "Digest":
      return [
        1,
        [...message.versions].flat(),
        message.synced,
        message.floor,
        message.wants,
        [...message.buried].flat(),
        message.keys,
        message.requests.latest,
        message.requests.answered
      ]
    case "Deltas":
      return [
        2,
        message.deltas.map(({ entries, from, section, swept: sweptVersion, to }) => [
          section,
          from,
          to,
          sweptVersion,
          [...entries].flatMap(([key, version, value]) => [key, version, encodeValue(key, value)])
        ]),
        message.complete,
        message.floor,
        message.awaited
      ]
    case "Stored":
      return [3, message.version, message.boot]
    case "Same":
      return [4, message.hash]
  }
}

export const decodeSync = (input: unknown): SyncMessage => {
  const message = asArray(input)
  switch (message[0]) {
    case 0:
      return { _tag: "Hash", hash: asCount(message[1]) }
    case 1:
      return {
        _tag: "Digest",
        versions: decodeVersions(message[1]),
        synced: asFlag(message[2]),
        floor: asCount(message[3]),
        wants: asFlag(message[4]),
        buried: decodeVersions(message[5]),
        keys: asCount(message[6]),
        requests: { latest: asCount(message[7]), answered: asCount(message[8]) }
      }
    case 2:
      return {
        _tag: "Deltas",
        deltas: asArray(message[1]).map(decodeDelta),
        complete: asFlag(message[2]),
        floor: asCount(message[3]),
        awaited: asFlag(message[4])
      }
    case 3:
      return { _tag: "Stored", version: asCount(message[1]), boot: asCount(message[2]) }
    case 4:
      return { _tag: "Same", hash: asCount(message[1]) }
    default:
      return fail("a sync message")
  }
}

const decodeVersions = (input: unknown): Map<string, number> => {
  const pairs = asArray(input)
  const versions = new Map<string, number>()
  for (let i = 0; i < pairs.length; i += 2) versions.set(asSection(pairs[i]), asCount(pairs[i + 1]))
  return versions
}

const decodeDelta = (input: unknown): Delta => {
  const [section, from, to, sweptVersion, encodedEntries] = asArray(input, 5)
  const items = asArray(encodedEntries)
  const entries: Array<readonly [string, number, unknown]> = []
  let lastVersion = asCount(from)
  for (let i = 0; i < items.length; i += 3) {
    const key = asText(items[i])
    const version = asCount(items[i + 1])
    if (version <= lastVersion) fail("rising versions")
    lastVersion = version
    entries.push([key, version, decodeValue(key, items[i + 2])])
  }
  if (asCount(to) < lastVersion) fail("a delta that ends at its last version")
  return { section: asSection(section), from: asCount(from), to: asCount(to), swept: asCount(sweptVersion), entries }
}

// ---- membership

const STATUSES: ReadonlyArray<Status> = ["alive", "leaving", "suspect", "dead", "left"]
const PROBE_OUTCOMES = ["answered", "refused", "silent"] as const

const encodeUpdates = (updates: ReadonlyArray<Update>): ReadonlyArray<unknown> =>
  updates.map((update) => [
    update.id,
    update.boot,
    update.incarnation,
    STATUSES.indexOf(update.status),
    update.address,
    update.synced,
    Object.entries(update.labels).flat(),
    update.life ?? 0,
    update.cordoned === true,
    update.goneMs ?? 0,
    update.forgotten === true,
    update.confirmedStopped === true
  ])

const decodeUpdates = (input: unknown): ReadonlyArray<Update> =>
  asArray(input).map((item) => {
    const [id, boot, incarnation, status, address, synced, labels, life, cordoned, goneMs, forgotten, stopped] =
      asArray(
        item,
        12
      )
    const labelPairs = asTexts(labels)
    if (labelPairs.length % 2 !== 0) fail("pairs of labels")
    const labelValues: Record<string, string> = Object.create(null)
    for (let i = 0; i + 1 < labelPairs.length; i += 2) labelValues[labelPairs[i]!] = labelPairs[i + 1]!
    const confirmedStopped = asFlag(stopped) && asIndexOf(STATUSES, status) === "dead"
    return {
      id: asText(id),
      boot: asCount(boot),
      incarnation: asCount(incarnation),
      status: asIndexOf(STATUSES, status),
      address: asText(address),
      synced: asFlag(synced),
      labels: { ...labelValues },
      ...(asCount(life) === 0 ? {} : { life: asCount(life) }),
      ...(asFlag(cordoned) ? { cordoned: true } : {}),
      ...(asCount(goneMs) === 0 ? {} : { goneMs: asCount(goneMs) }),
      ...(asFlag(forgotten) ? { forgotten: true } : {}),
      ...(confirmedStopped ? { confirmedStopped } : {})
    }
  })

export const encodeSwim = (message: SwimMessage): ReadonlyArray<unknown> => {
  switch (message._tag) {
    case "Ping":
      return [0, message.seq, encodeUpdates(message.updates)]
    case "Ack":
      return [1, message.seq, encodeUpdates(message.updates), message.digest]
    case "PingReq":
      return [2, message.seq, message.target]
    case "Nack":
      return [3, message.seq, PROBE_OUTCOMES.indexOf(message.outcome)]
    case "Gossip":
      return [4, encodeUpdates(message.updates)]
    case "State":
      return [5, encodeUpdates(message.updates), message.answer, message.digest]
  }
}

export const decodeSwim = (input: unknown): SwimMessage => {
  const message = asArray(input)
  switch (message[0]) {
    case 0:
      return { _tag: "Ping", seq: asCount(message[1]), updates: decodeUpdates(message[2]) }
    case 1:
      return {
        _tag: "Ack",
        seq: asCount(message[1]),
        updates: decodeUpdates(message[2]),
        digest: asCount(message[3])
      }
    case 2:
      return { _tag: "PingReq", seq: asCount(message[1]), target: asText(message[2]) }
    case 3:
      return { _tag: "Nack", seq: asCount(message[1]), outcome: asIndexOf(PROBE_OUTCOMES, message[2]) }
    case 4:
      return { _tag: "Gossip", updates: decodeUpdates(message[1]) }
    case 5:
      return {
        _tag: "State",
        updates: decodeUpdates(message[1]),
        answer: asFlag(message[2]),
        digest: asCount(message[3])
      }
    default:
      return fail("a membership message")
  }
}
