/**
 * Encodes the entries of a section as positional arrays: claims, tombstones, hosted sworms, given up processes. Also
 * the changes that a holder is asked for.
 */
import type {
  Claim,
  EndReason,
  Extras,
  Link,
  Mode,
  NameEntry,
  Replicas,
  Spec,
  SpecOptions,
  Timer,
  Tombstone
} from "../rules/claims.ts"
import { type Change, markedType, SHORTEST_PERIOD_MS, unmarkedType, withExtras } from "../rules/claimExtras.ts"
import {
  asArray,
  asCount,
  asFlag,
  asIndexOf,
  asLimit,
  asMillis,
  asSection,
  asText,
  asTexts,
  fail,
  optional
} from "./reading.ts"
import { splitSuspicion, withSuspicion } from "./suspicion.ts"

// ---- claims

const MODES: ReadonlyArray<Mode> = ["live", "prepared", "released", "adopted"]
const RESTARTS = ["permanent", "transient", "temporary"] as const

const encodeOptions = (options: SpecOptions): ReadonlyArray<unknown> => [
  options.restartLimit === undefined ? null : [options.restartLimit.max, options.restartLimit.withinMs],
  options.startTimeoutMs ?? null,
  options.shutdownTimeoutMs ?? null,
  options.idleTimeoutMs ?? null,
  options.mailboxCapacity ?? null,
  options.handoff ?? null
]

const decodeOptions = (u: unknown): SpecOptions => {
  const [limit, start, shutdown, idle, mailbox, handoff] = asArray(u, 6)
  return {
    restartLimit: optional(limit, (pair) => {
      const [max, withinMs] = asArray(pair, 2)
      return { max: asLimit(max), withinMs: asMillis(withinMs) }
    }),
    startTimeoutMs: optional(start, asMillis),
    shutdownTimeoutMs: optional(shutdown, asMillis),
    idleTimeoutMs: optional(idle, asMillis),
    mailboxCapacity: optional(mailbox, asLimit),
    handoff: optional(handoff, asFlag)
  }
}

export const encodeSpec = ({ args, options, restart, type }: Spec): ReadonlyArray<unknown> => [
  type,
  args,
  RESTARTS.indexOf(restart),
  options === undefined ? null : encodeOptions(options)
]

export const decodeSpec = (u: unknown): Spec => {
  const [type, args, restart, options] = asArray(u, 4)
  const spec = { type: asText(type), args, restart: asIndexOf(RESTARTS, restart) }
  return options === null ? spec : { ...spec, options: decodeOptions(options) }
}

export const encodeTimer = ({ atMs, everyMs, id, payload, tag }: Timer): ReadonlyArray<unknown> => [
  id,
  atMs,
  everyMs ?? null,
  tag,
  payload ?? null
]

export const decodeTimer = (u: unknown): Timer => {
  const [id, atMs, everyMs, tag, payload] = asArray(u, 5)
  const period = optional(everyMs, asMillis)
  if (period !== undefined && period < SHORTEST_PERIOD_MS) fail("a period that leaves time for anything else")
  return { id: asText(id), atMs: asMillis(atMs), everyMs: period, tag: asText(tag), payload }
}

const STRATEGIES = ["one_for_all", "rest_for_one"] as const

const encodeLink = ({ answered, failed, names, strategy }: Link): ReadonlyArray<unknown> => [
  STRATEGIES.indexOf(strategy),
  names,
  failed,
  answered
]

const decodeLink = (u: unknown): Link => {
  const [strategy, names, failed, answered] = asArray(u, 4)
  return {
    strategy: asIndexOf(STRATEGIES, strategy),
    names: asTexts(names),
    failed: asCount(failed),
    answered: asCount(answered)
  }
}

const encodeReplicas = ({ after, epoch, nodes, seq }: Replicas): ReadonlyArray<unknown> => [epoch, seq, nodes, after]

const decodeReplicas = (u: unknown): Replicas => {
  const [epoch, seq, nodes, after] = asArray(u, 4)
  return {
    epoch: asCount(epoch),
    seq: asCount(seq),
    nodes: asArray(nodes).map(asSection),
    after: asTexts(after)
  }
}

const encodeExtras = (
  { aliases, isDown, leaseMs, link, replicas, suspicion, timers }: Extras
): ReadonlyArray<unknown> => [
  aliases,
  withSuspicion(timers, suspicion).map(encodeTimer),
  leaseMs ?? null,
  link === undefined ? null : encodeLink(link),
  isDown,
  replicas === undefined ? null : encodeReplicas(replicas)
]

const decodeExtras = (u: unknown): Extras => {
  const [aliases, timers, leaseMs, link, isDown, replicas] = asArray(u, 6)
  return {
    aliases: asTexts(aliases),
    ...splitSuspicion(asArray(timers).map(decodeTimer)),
    leaseMs: optional(leaseMs, asMillis),
    link: optional(link, decodeLink),
    isDown: asFlag(isDown),
    replicas: optional(replicas, decodeReplicas)
  }
}

const markedSpec = (spec: Spec, { extras }: Claim): Spec =>
  extras?.hasSends === true ? { ...spec, type: markedType(spec.type) } : spec

const unmarked = (claim: Claim): Claim => {
  const { spec } = claim
  const type = spec === undefined ? undefined : unmarkedType(spec.type)
  return type === spec?.type ? claim : withExtras({ ...claim, spec: { ...spec!, type: type! } }, { hasSends: true })
}

export const encodeClaim = (claim: Claim): ReadonlyArray<unknown> => [
  claim.epoch,
  claim.start,
  claim.registrations,
  MODES.indexOf(claim.mode),
  claim.merged,
  claim.continuity,
  claim.spec === undefined ? null : encodeSpec(markedSpec(claim.spec, claim)),
  claim.metadata ?? null,
  claim.groups,
  claim.successor ?? null,
  claim.extras === undefined ? null : encodeExtras(claim.extras)
]

export const decodeClaim = (u: unknown): Claim => {
  const [epoch, start, registrations, mode, merged, continuity, spec, metadata, groups, successor, extras] = asArray(
    u,
    11
  )
  return unmarked({
    epoch: asCount(epoch),
    start: asCount(start),
    registrations: asArray(registrations).length > 0 ? asTexts(registrations) : fail("a registration"),
    mode: asIndexOf(MODES, mode),
    merged: asTexts(merged),
    continuity: asCount(continuity),
    spec: spec === null ? undefined : decodeSpec(spec),
    metadata: metadata ?? undefined,
    groups: asTexts(groups),
    successor: successor === null ? undefined : asSection(successor),
    extras: extras === null ? undefined : decodeExtras(extras)
  })
}

const REASONS: ReadonlyArray<EndReason> = [
  "Unregistered",
  "Ended",
  "Crashed",
  "GivenUp",
  "LeaseExpired",
  "OwnerGone"
]

const encodeTomb = (
  tombstone: Tombstone
): ReadonlyArray<unknown> => [tombstone.registrations, tombstone.epoch, REASONS.indexOf(tombstone.reason)]

const decodeTomb = (u: unknown): Tombstone => {
  const [registrations, epoch, reason] = asArray(u, 3)
  return { registrations: asTexts(registrations), epoch: asCount(epoch), reason: asIndexOf(REASONS, reason) }
}

// ---- changes requested from a holder

export const encodeChange = (change: Change): ReadonlyArray<unknown> => {
  switch (change._tag) {
    case "Join":
      return [0, change.group]
    case "Leave":
      return [1, change.group]
    case "Alias":
      return [2, change.alias]
    case "Unalias":
      return [3, change.alias]
    case "Metadata":
      return [4, change.metadata ?? null]
    case "SetTimer":
      return [5, encodeTimer(change.timer)]
    case "ClearTimer":
      return [6, change.id]
    case "Link":
      return [7, change.link === undefined ? null : encodeLink(change.link)]
    case "Renew":
      return [8, null]
  }
}

export const decodeChange = (u: unknown): Change => {
  const [tag, value] = asArray(u, 2)
  switch (tag) {
    case 0:
      return { _tag: "Join", group: asText(value) }
    case 1:
      return { _tag: "Leave", group: asText(value) }
    case 2:
      return { _tag: "Alias", alias: asText(value) }
    case 3:
      return { _tag: "Unalias", alias: asText(value) }
    case 4:
      return { _tag: "Metadata", metadata: value ?? undefined }
    case 5:
      return { _tag: "SetTimer", timer: decodeTimer(value) }
    case 6:
      return { _tag: "ClearTimer", id: asText(value) }
    case 7:
      return { _tag: "Link", link: optional(value, decodeLink) }
    case 8:
      return { _tag: "Renew" }
    default:
      return fail("a change")
  }
}

// ---- keys and values of a section

/** Caches the last key and its parts: a change of a name builds and parses the same key several times. */
let lastName: { readonly _tag: "Name"; readonly sworm: string; readonly name: string } = {
  _tag: "Name",
  sworm: "",
  name: ""
}
let lastNameKey = "n\n"

/** Key of a name's entry in a section. */
export const nameKey = (sworm: string, name: string): string => {
  if (lastName.name !== name || lastName.sworm !== sworm) {
    lastName = { _tag: "Name", sworm, name }
    lastNameKey = `n${sworm}\n${name}`
  }
  return lastNameKey
}

/** Key of what a node hosts of a sworm (`Offer`). */
export const swormKey = (sworm: string): string => `s${sworm}`

/** Key of a value that belongs to a sworm as a whole. */
export const metaKey = (sworm: string, key: string): string => `m${sworm}\n${key}`

/** Key of a process that exceeded its restart limit on this node (`GivenUpEntry`). */
export const givenUpKey = (sworm: string, name: string): string => `g${sworm}\n${name}`

/**
 * Key of a copy that still releases its resources, though its registration has ended. Earlier releases store and
 * forward this kind without reading it.
 */
export const closingKey = (sworm: string, name: string): string => `c${sworm}\n${name}`

/** Describes what a node hosts of a sworm. */
export interface Offer {
  /** Names of the process types that can be started there. */
  readonly types: ReadonlyArray<string>
  /** Name of the placement. Nodes with different placements can't agree on homes. */
  readonly placement: string
  /** Limit of processes; `Infinity` for none. */
  readonly maxChildren: number
}

/** A value that belongs to a sworm as a whole. The latest stamp wins; an entry without a value erases it. */
export interface MetaEntry {
  readonly stamp: number
  readonly value: unknown
}

/** A process that exceeded its restart limit, with all that is needed to start it again. */
export interface GivenUpEntry {
  readonly epoch: number
  /** When it exceeded the limit, as a hybrid logical timestamp. */
  readonly stamp: number
  readonly detail: string
  readonly spec: Spec
  readonly metadata: unknown
  readonly groups: ReadonlyArray<string>
}

export type ParsedKey =
  | { readonly _tag: "Sworm"; readonly sworm: string }
  | { readonly _tag: NamedKind; readonly sworm: string; readonly name: string }

type NamedKind = "Name" | "Meta" | "GivenUp" | "Closing"

const KINDS: Readonly<Record<string, NamedKind>> = { n: "Name", m: "Meta", g: "GivenUp", c: "Closing" }

/** Splits a key. `undefined` for kinds of a later release, which are stored and forwarded, but not read. */
export const parseKey = (key: string): ParsedKey | undefined => {
  if (key === lastNameKey) return lastName
  if (key[0] === "s") return { _tag: "Sworm", sworm: key.slice(1) }
  const kind = KINDS[key[0] ?? ""]
  const cut = key.indexOf("\n")
  return kind !== undefined && cut > 0 ? { _tag: kind, sworm: key.slice(1, cut), name: key.slice(cut + 1) } : undefined
}

/** Encodes a value of a section; the key tells its kind. */
export const encodeValue = (key: string, value: unknown): unknown => {
  if (value === undefined) return null
  switch (key[0]) {
    case "n": {
      const { claim, tombstone } = value as NameEntry
      return [claim === undefined ? null : encodeClaim(claim), tombstone === undefined ? null : encodeTomb(tombstone)]
    }
    case "s": {
      const { maxChildren, placement, types } = value as Offer
      return [placement, types, maxChildren]
    }
    case "m": {
      const { stamp, value: held } = value as MetaEntry
      return held === undefined ? [stamp] : [stamp, held]
    }
    case "g": {
      const { detail, epoch, groups, metadata, spec, stamp } = value as GivenUpEntry
      return [epoch, stamp, detail, encodeSpec(spec), metadata ?? null, groups]
    }
    default:
      return value
  }
}

export const decodeValue = (key: string, u: unknown): unknown => {
  if (u === null) return undefined
  switch (key[0]) {
    case "n":
      return decodeEntry(u)
    case "s": {
      const [placement, types, maxChildren] = asArray(u, 3)
      return {
        placement: asText(placement),
        types: asTexts(types),
        maxChildren: asLimit(maxChildren)
      } satisfies Offer
    }
    case "m": {
      const held = asArray(u)
      return { stamp: asCount(held[0]), value: held.length > 1 ? held[1] : undefined } satisfies MetaEntry
    }
    case "g": {
      const [epoch, stamp, detail, spec, metadata, groups] = asArray(u, 6)
      return {
        epoch: asCount(epoch),
        stamp: asCount(stamp),
        detail: asText(detail),
        spec: decodeSpec(spec),
        metadata: metadata ?? undefined,
        groups: asTexts(groups)
      } satisfies GivenUpEntry
    }
    default:
      return u
  }
}

const decodeEntry = (u: unknown): NameEntry => {
  const [claim, tombstone] = asArray(u, 2)
  return {
    claim: claim === null ? undefined : decodeClaim(claim),
    tombstone: tombstone === null ? undefined : decodeTomb(tombstone)
  }
}

// ---- stores of durable names

const STORE = "d"

/**
 * Key of the store in which a node keeps the names of a sworm; the value is the store's id. Earlier releases store and
 * forward this kind without reading it.
 */
export const storeKey = (sworm: string): string => `${STORE}${sworm}`

/** The sworm of such a key. */
export const parseStoreKey = (key: string): string | undefined => key[0] === STORE ? key.slice(1) : undefined

/** Key of the id of a node's snapshot store. Earlier releases store and forward it without reading it. */
export const ROW_STORE_KEY = "rows"

/**
 * Key by which a node announces that it begins and ends lives, and finds their timers in their rows. 0.1.3 stores and forwards it
 * without reading it.
 */
export const LIVES_KEY = "lives"

// ---- names that no node can resume

const UNDECODABLE = "u"

/** Key of the reason why no node can resume a process. It is dropped with the node's section. */
export const undecodableKey = (sworm: string, name: string): string => `${UNDECODABLE}${sworm}\n${name}`

export const parseUndecodableKey = (key: string): { readonly sworm: string; readonly name: string } | undefined => {
  const cut = key[0] === UNDECODABLE ? key.indexOf("\n") : -1
  return cut < 0 ? undefined : { sworm: key.slice(1, cut), name: key.slice(cut + 1) }
}
