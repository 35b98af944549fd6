/** Identifiers that the protocol's state is keyed by. */

/** The id of a section, and of the run of a node that writes it: `boot/node` (PROTOCOL R12). */
export type SectionId = string

export const sectionId = (node: string, boot: number): SectionId => `${boot}/${node}`

interface SectionParts {
  readonly node: string
  readonly boot: number
}

/** Cache of parsed section ids: there are few, and each change of a name parses one. */
const parts = new Map<SectionId, SectionParts>()
const MAX_PARTS = 1024

const partsOf = (section: SectionId): SectionParts => {
  const known = parts.get(section)
  if (known !== undefined) return known
  const cut = section.indexOf("/")
  const made = { node: section.slice(cut + 1), boot: Number(section.slice(0, cut)) }
  // bounded, since peers send the ids
  if (parts.size >= MAX_PARTS) parts.clear()
  parts.set(section, made)
  return made
}

export const nodeOf = (section: SectionId): string => partsOf(section).node

export const bootOf = (section: SectionId): number => partsOf(section).boot

/**
 * A registration. The caller of `register` creates it; retries, failover, handoff and conflict resolution keep it
 * (H12).
 */
export type RegistrationId = string

export const registrationId = (seq: number, section: SectionId): RegistrationId => `${seq}/${section}`

const LAPSED = "~"

/**
 * Marks a registration in a tombstone as lapsed: one copy has failed, or its lease has expired. Another copy may continue.
 */
export const lapseOf = (id: RegistrationId): string => `${LAPSED}${id}`

export const isLapse = (named: string): boolean => named.startsWith(LAPSED)

/** The registration that has lapsed. */
export const lapsedIn = (lapse: string): RegistrationId => lapse.slice(LAPSED.length)

/** Among the registrations of a request to end an adoption, this says that another adoption is about to take the name. */
export const REPLACING = ">"

/** Says the same in the tombstone with this epoch. Earlier releases take it for a registration of nobody. */
export const replacementAt = (epoch: number): string => `${REPLACING}${epoch}`

/** Says in a tombstone that its reason `Unregistered` is only the end of an adoption, which leaves earlier lapses as they are. */
export const ADOPTION_ENDED = "="

const CONTINUED = "^"

/** The registration that a caller has made, and from which this one descends. */
export const originOf = (id: RegistrationId): RegistrationId =>
  id[0] === CONTINUED ? id.slice(id.indexOf(CONTINUED, 1) + 1) : id

/** The registration of a copy that continues after a lapse. It names its origin, so that a late `unregister` still ends it. */
export const continuationOf = (id: RegistrationId, epoch: number): RegistrationId =>
  `${CONTINUED}${epoch}${CONTINUED}${originOf(id)}`

/** The fencing token of a process: epoch, boot and node. Epochs alone are not unique (H8). */
export type ClaimId = string

export const claimId = (epoch: number, section: SectionId): ClaimId => `${epoch}/${section}`

export const epochOfClaim = (id: ClaimId): number => Number(id.slice(0, id.indexOf("/")))

export const sectionOfClaim = (id: ClaimId): SectionId => id.slice(id.indexOf("/") + 1)

/** Orders strings by UTF-16 code unit, the same on every runtime and under every locale. */
export const compareText = (a: string, b: string): number => a < b ? -1 : a > b ? 1 : 0
