/** Identifiers that the protocol's state is keyed by. */

/**
 * Identifies one boot of a node, as `boot/node`. The same id names that boot's section, the part of the registry that
 * only this boot writes (rule R12 in protocol.md).
 */
export type SectionId = string

export const sectionId = (node: string, boot: number): SectionId => `${boot}/${node}`

/** Whether a string is a valid node id or cluster name, which has 1 to 128 visible ASCII characters. */
export const isNodeId = (id: string): boolean => /^[\x21-\x7e]{1,128}$/.test(id)

interface SectionParts {
  readonly node: string
  readonly boot: number
}

/** A cache of parsed section ids. There are few distinct ids, and each update of a registry entry parses an id. */
const parsedSections = new Map<SectionId, SectionParts>()
const MAX_PARSED_SECTIONS = 1024

const partsOf = (section: SectionId): SectionParts => {
  const cached = parsedSections.get(section)
  if (cached !== undefined) return cached
  const slashAt = section.indexOf("/")
  const parsed = { node: section.slice(slashAt + 1), boot: Number(section.slice(0, slashAt)) }
  // The cache is bounded, since peers choose the ids.
  if (parsedSections.size >= MAX_PARSED_SECTIONS) parsedSections.clear()
  parsedSections.set(section, parsed)
  return parsed
}

export const nodeOf = (section: SectionId): string => partsOf(section).node

export const bootOf = (section: SectionId): number => partsOf(section).boot

/**
 * Identifies a registration. The caller of `register` creates the id, and retries, failovers, handoffs and conflict
 * resolution preserve it, so that a retry or a late duplicate of the request is recognized (failure history H12 in
 * protocol.md).
 */
export type RegistrationId = string

export const registrationId = (seq: number, section: SectionId): RegistrationId => `${seq}/${section}`

const LAPSED_PREFIX = "~"

/**
 * Marks a registration in a tombstone as lapsed, which means that one instance has failed or its lease has expired.
 * Another instance may continue.
 */
export const toLapseMarker = (id: RegistrationId): string => `${LAPSED_PREFIX}${id}`

export const isLapse = (listedId: string): boolean => listedId.startsWith(LAPSED_PREFIX)

/** Returns the registration id inside a string that `toLapseMarker` has made. */
export const lapsedIn = (lapse: string): RegistrationId => lapse.slice(LAPSED_PREFIX.length)

/**
 * A marker that is listed among the registration ids in a request to unregister an adopted process. The marker means
 * that another `adopt` is about to take the name.
 */
export const REPLACING_MARKER = ">"

/**
 * Returns the form that `REPLACING_MARKER` takes in a tombstone with this epoch.
 */
export const replacementMarkerAtEpoch = (epoch: number): string => `${REPLACING_MARKER}${epoch}`

/**
 * A marker that is listed among the registration ids in a tombstone. The marker means that the tombstone's reason
 * `Unregistered` applies only to an adopted process, so earlier registrations that had lapsed may still continue.
 */
export const ADOPTION_ENDED_MARKER = "="

const CONTINUATION_DELIMITER = "^"

/** Returns the original registration, made by a caller, from which `id` descends. */
export const originOf = (id: RegistrationId): RegistrationId =>
  id[0] === CONTINUATION_DELIMITER ? id.slice(id.indexOf(CONTINUATION_DELIMITER, 1) + 1) : id

/**
 * Returns the new registration id of an instance that continues after its registration has lapsed. The new id includes
 * the original id, so that a late `unregister` still ends the registration.
 */
export const continuationOf = (id: RegistrationId, epoch: number): RegistrationId =>
  `${CONTINUATION_DELIMITER}${epoch}${CONTINUATION_DELIMITER}${originOf(id)}`

/**
 * The fencing token of a process: epoch, boot and node. Epochs alone are not unique, since two nodes, or two boots of
 * one node, can use the same epoch (failure history H8 in protocol.md).
 */
export type ClaimId = string

export const claimId = (epoch: number, section: SectionId): ClaimId => `${epoch}/${section}`

export const epochOfClaim = (id: ClaimId): number => Number(id.slice(0, id.indexOf("/")))

export const sectionOfClaim = (id: ClaimId): SectionId => id.slice(id.indexOf("/") + 1)

/** Orders strings by UTF-16 code unit, the same on every runtime and under every locale. */
export const compareText = (a: string, b: string): number => a < b ? -1 : a > b ? 1 : 0
