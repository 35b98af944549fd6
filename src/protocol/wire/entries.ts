/**
 * Encodes the entries of a section as positional arrays: claims, tombstones, hosted sworms and permanently failed
 * processes. Also encodes the changes that nodes request from the holder of a name.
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
import {
  type Change,
  markedType,
  NO_EXTRAS,
  SHORTEST_PERIOD_MS,
  unmarkedType,
  withExtras
} from "../rules/claimExtras.ts"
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
import * as Wire from "./formats.ts"

// ---- claims; their frequent parts are written by hand, for speed

const MODES: ReadonlyArray<Mode> = ["live", "prepared", "released", "adopted"]
export const RESTARTS = ["permanent", "transient", "temporary"] as const

const limit = Wire.format("limit", asLimit)

const specOptions: Wire.WireFormat<SpecOptions> = Wire.exactFields({
  restartLimit: Wire.nullable(Wire.exactFields({ max: limit, withinMs: Wire.millis })),
  startTimeoutMs: Wire.nullable(Wire.millis),
  shutdownTimeoutMs: Wire.nullable(Wire.millis),
  idleTimeoutMs: Wire.nullable(Wire.millis),
  mailboxCapacity: Wire.nullable(limit),
  handoff: Wire.nullable(Wire.flag)
})

export const encodeSpec = ({ args, options, restart, type }: Spec): ReadonlyArray<unknown> => [
  type,
  args,
  RESTARTS.indexOf(restart),
  options === undefined ? null : specOptions.encode(options)
]

export const decodeSpec = (u: unknown): Spec => {
  const [type, args, restart, options] = asArray(u, 4)
  const spec = { type: asText(type), args, restart: asIndexOf(RESTARTS, restart) }
  return options === null ? spec : { ...spec, options: specOptions.decode(options) }
}

/**
 * A cron timer's schedule is appended to its tag, after this separator. Release 0.1.3 rejects additional fields, but
 * preserves a timer with an unknown message.
 */
const CRON = "\ncron "

export const encodeTimer = ({ atMs, cron, everyMs, id, payload, tag }: Timer): ReadonlyArray<unknown> => [
  id,
  atMs,
  everyMs ?? null,
  cron === undefined ? tag : [tag, cron.schedule, cron.sinceMs].join(CRON),
  payload ?? null
]

export const decodeTimer = (u: unknown): Timer => {
  const [id, atMs, everyMs, tag, payload] = asArray(u, 5)
  const period = optional(everyMs, asMillis)
  if (period !== undefined && period < SHORTEST_PERIOD_MS) fail("a period that leaves time for anything else")
  const [message, schedule, since] = asText(tag).split(CRON)
  const timer = { id: asText(id), atMs: asMillis(atMs), everyMs: period, tag: message!, payload }
  return schedule === undefined ? timer : { ...timer, cron: { schedule, sinceMs: asMillis(Number(since)) } }
}

const maybeLink: Wire.WireFormat<Link | undefined> = Wire.maybe(Wire.exactFields({
  strategy: Wire.indexed("one_for_all", "rest_for_one"),
  names: Wire.texts,
  failed: Wire.count,
  answered: Wire.count
}))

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
  maybeLink.encode(link),
  isDown,
  replicas === undefined ? null : encodeReplicas(replicas)
]

const decodeExtras = (u: unknown): Extras => {
  const [aliases, timers, leaseMs, link, isDown, replicas] = asArray(u, 6)
  return {
    aliases: asTexts(aliases),
    leaseMs: optional(leaseMs, asMillis),
    link: maybeLink.decode(link),
    isDown: asFlag(isDown),
    replicas: optional(replicas, decodeReplicas),
    ...splitSuspicion(asArray(timers).length === 0 ? NO_EXTRAS.timers : asArray(timers).map(decodeTimer))
  }
}

const markedSpec = (spec: Spec, { extras }: Claim): Spec =>
  extras?.hasSends === true ? { ...spec, type: markedType(spec.type) } : spec

const withSendsMarkDecoded = (claim: Claim): Claim => {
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
  return withSendsMarkDecoded({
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

const encodeEntry = ({ claim, tombstone }: NameEntry): ReadonlyArray<unknown> => [
  claim === undefined ? null : encodeClaim(claim),
  tombstone === undefined ? null : encodeTomb(tombstone)
]

const decodeEntry = (u: unknown): NameEntry => {
  const [claim, tombstone] = asArray(u, 2)
  return {
    claim: claim === null ? undefined : decodeClaim(claim),
    tombstone: tombstone === null ? undefined : decodeTomb(tombstone)
  }
}

// ---- changes requested from a holder

const changes = {
  Join: { group: Wire.text },
  Leave: { group: Wire.text },
  Alias: { alias: Wire.text },
  Unalias: { alias: Wire.text },
  Metadata: { metadata: Wire.maybe(Wire.plain) },
  SetTimer: { timer: Wire.format("timer", decodeTimer, encodeTimer) },
  ClearTimer: { id: Wire.text },
  Link: { link: maybeLink },
  Renew: { filler: Wire.constant(null) }
}

export const changeFormat: Wire.WireFormat<Change> = Wire.ofLength(2, Wire.variants(changes, () => fail("a change")))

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
 * Key of an instance that is still releasing its resources, although its registration has ended. Earlier releases store
 * and forward this kind without reading it.
 */
export const closingKey = (sworm: string, name: string): string => `c${sworm}\n${name}`

/** Describes what a node hosts of a sworm. */
export interface Offer {
  /** Names of the process types that can be started there. */
  readonly types: ReadonlyArray<string>
  /** Name of the placement. Nodes with different placements can't agree on homes. */
  readonly placement: string
  /** The most processes that the node hosts, or `Infinity` without a limit. */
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
  /** When the process exceeded the limit, as a hybrid logical timestamp. */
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

/**
 * Splits a key into its parts. Returns `undefined` for the kinds of a later release, which are stored and forwarded,
 * but not read.
 */
export const parseKey = (key: string): ParsedKey | undefined => {
  if (key === lastNameKey) return lastName
  if (key[0] === "s") return { _tag: "Sworm", sworm: key.slice(1) }
  const kind = KINDS[key[0] ?? ""]
  const newlineAt = key.indexOf("\n")
  return kind !== undefined && newlineAt > 0
    ? { _tag: kind, sworm: key.slice(1, newlineAt), name: key.slice(newlineAt + 1) }
    : undefined
}

const entry = Wire.format("entry", decodeEntry, encodeEntry)

const offer: Wire.WireFormat<Offer> = Wire.exactFields({ placement: Wire.text, types: Wire.texts, maxChildren: limit })

/** The value of a meta entry may be `null`, so an erasure is encoded by omitting the field. */
const meta: Wire.WireFormat<MetaEntry> = Wire.fields({
  stamp: Wire.count,
  value: { ...Wire.plain, omits: (value: unknown) => value === undefined }
})

const givenUp: Wire.WireFormat<GivenUpEntry> = Wire.exactFields({
  epoch: Wire.count,
  stamp: Wire.count,
  detail: Wire.text,
  spec: Wire.format("spec", decodeSpec, encodeSpec),
  metadata: Wire.maybe(Wire.plain),
  groups: Wire.texts
})

/** The formats of values, by the first letter of their keys. The values of all other keys are plain data. */
const FORMATS_BY_KIND = new Map<string | undefined, object>([["n", entry], ["s", offer], ["m", meta], ["g", givenUp]])

const formatOf = (key: string) => (FORMATS_BY_KIND.get(key[0]) ?? Wire.plain) as Wire.WireFormat<unknown>

/** Encodes a value of a section; the key determines the format. */
export const encodeValue = (key: string, value: unknown): unknown =>
  value === undefined ? null : formatOf(key).encode(value)

export const decodeValue = (key: string, u: unknown): unknown => u === null ? undefined : formatOf(key).decode(u)

// ---- stores of durable names

const STORE = "d"

/**
 * Key of the store in which a node persists the names of a sworm; the value is the store's id. Earlier releases store
 * and forward this kind without reading it.
 */
export const storeKey = (sworm: string): string => `${STORE}${sworm}`

/** Returns the sworm of a `storeKey`, or `undefined` for any other key. */
export const parseStoreKey = (key: string): string | undefined => key[0] === STORE ? key.slice(1) : undefined

/** Key of the id of a node's snapshot store. Earlier releases store and forward it without reading it. */
export const ROW_STORE_KEY = "rows"

/** Key by which a node announces that it begins and ends lives, and finds their timers in their rows. */
export const LIVES_KEY = "lives"

/** Key of the prefixes of the indexes that a node maintains. */
export const INDEXES_KEY = "indexes"

// ---- names that no node can resume

const UNDECODABLE = "u"

/** Key of the reason why no node can resume a process. It is dropped with the node's section. */
export const undecodableKey = (sworm: string, name: string): string => `${UNDECODABLE}${sworm}\n${name}`

export const parseUndecodableKey = (key: string): { readonly sworm: string; readonly name: string } | undefined => {
  const newlineAt = key[0] === UNDECODABLE ? key.indexOf("\n") : -1
  return newlineAt < 0 ? undefined : { sworm: key.slice(1, newlineAt), name: key.slice(newlineAt + 1) }
}
