/** Selects the node that serialises the registrations of a name. */
import { hash32, rendezvous } from "../protocol/rules/hash.ts"
import type { Members } from "../membership/backend.ts"

/**
 * Uses the same hash as the default placement: the registrar is then the home of the name, and a registration needs one
 * request.
 */
export const registrarOf = (members: Members, name: string, active = members.view().active): string | undefined =>
  rendezvous(hash32(name), active)?.id
