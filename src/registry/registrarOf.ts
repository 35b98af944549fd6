/** Selects the node that serialises the registrations of a name. */
import { hash32, rendezvous } from "../protocol/rules/hash.ts"
import type { Members } from "../membership/backend.ts"

/**
 * Returns the registrar of a name: the node that handles its registrations. The hash is that of the default placement,
 * so the registrar is usually the process's home, and a registration needs only one request.
 */
export const registrarOf = (members: Members, name: string, active = members.view().active): string | undefined =>
  rendezvous(hash32(name), active)?.id

/**
 * Whether this node has to do without a member. Only a strict backend has such members, and there the store grants each
 * name, so any node can stand in for a registrar.
 */
export const isCutOff = ({ cutOff }: Members, id: string | undefined): boolean =>
  id !== undefined && cutOff?.ids().includes(id) === true
