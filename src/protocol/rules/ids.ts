/** Identifiers that the protocol's state is keyed by. */

/** The id of a section, and of the run of a node that writes it: `boot/node` (PROTOCOL R12). */
export type SectionId = string

export const sectionId = (node: string, boot: number): SectionId => `${boot}/${node}`

interface SectionParts {
  readonly node: string
  readonly boot: number
}

/** Cache of parsed section ids: there are few, and each change of a name parses one. */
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
 * resolution preserve it (H12).
 */
export type RegistrationId = string

export const registrationId = (seq: number, section: SectionId): RegistrationId => `${seq}/${section}`

const LAPSED = "~"

/**
 * Marks a registration in a tombstone as lapsed, which means that one instance has failed or its lease has expired.
 * Another instance may continue.
 */
export const lapseOf = (id: RegistrationId): string => `${LAPSED}${id}`

export const isLapse = (listedId: string): boolean => listedId.startsWith(LAPSED)

/** Returns the registration that a lapse refers to. */
export const lapsedIn = (lapse: string): RegistrationId => lapse.slice(LAPSED.length)

/**
 * A marker among the registrations of a request to end an adoption. It means that another adoption is about to take the
 * name.
 */
export const REPLACING = ">"

/**
 * Returns the form that `REPLACING` takes in the tombstone with this epoch. Earlier releases treat it as an unknown
 * registration.
 */
export const replacementAt = (epoch: number): string => `${REPLACING}${epoch}`

/**
 * A marker in a tombstone. It means that the reason `Unregistered` refers only to the end of an adoption, so earlier
 * lapses stay lapses.
 */
export const ADOPTION_ENDED = "="

const CONTINUED = "^"

/** Returns the original registration, made by a caller, from which `id` descends. */
export const originOf = (id: RegistrationId): RegistrationId =>
  id[0] === CONTINUED ? id.slice(id.indexOf(CONTINUED, 1) + 1) : id

/**
 * Returns the registration of an instance that continues after a lapse. The id includes its origin, so that a late
 * `unregister` still ends it.
 */
export const continuationOf = (id: RegistrationId, epoch: number): RegistrationId =>
  `${CONTINUED}${epoch}${CONTINUED}${originOf(id)}`

/** The fencing token of a process: epoch, boot and node. Epochs alone are not unique (H8). */
export type ClaimId = string

export const claimId = (epoch: number, section: SectionId): ClaimId => `${epoch}/${section}`

export const epochOfClaim = (id: ClaimId): number => Number(id.slice(0, id.indexOf("/")))

export const sectionOfClaim = (id: ClaimId): SectionId => id.slice(id.indexOf("/") + 1)

/** Orders strings by UTF-16 code unit, the same on every runtime and under every locale. */
export const compareText = (a: string, b: string): number => a < b ? -1 : a > b ? 1 : 0
