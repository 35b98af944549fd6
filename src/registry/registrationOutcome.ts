/** Determines the outcome of a registration from this node's own registry. */
import { Exit } from "effect"
import { nodeOf, type RegistrationId } from "../protocol/rules/ids.ts"
import { NameTaken, type RegisterError, Unregistered } from "../SwormError.ts"
import type { Core } from "../node/core.ts"
import type { Registered } from "../messaging/requests/messages/registration.ts"
import { whyNameHasNoHost } from "../node/placement/missingTypes.ts"

/**
 * Whether the node that has adopted a name is dead, so that the name's tombstone is about to be written (rule R4 in
 * protocol.md).
 */
export const isAdopterDead = ({ parts: { directory } }: Core, sworm: string, name: string): boolean => {
  if (directory.isUnknown(sworm, name)) return false
  const { claims } = directory.view(sworm, name)
  return claims.length > 0 &&
    claims.every(({ claim, section }) => claim.mode === "adopted" && directory.isGone(section))
}

/**
 * Returns the outcome of the registration `reg` if this node knows it: it has succeeded, its process has been deleted,
 * or another registration has the name.
 */
export const knownOutcomeOf = (
  { hosts, parts: { directory, sections } }: Core,
  sworm: string,
  name: string,
  reg: RegistrationId,
  aliasOf?: string
): Exit.Exit<Registered, RegisterError> | undefined => {
  if (directory.isUnknown(sworm, name)) return undefined
  const view = directory.view(sworm, name)
  if (view.deletedIds.includes(reg)) return Exit.fail(new Unregistered({ sworm, name }))
  const slot = view.claims.length > 0 ? undefined : directory.bestWithAlias(sworm, name)
  const topClaim = view.claims[0] ?? slot?.view.claims[0]
  if (topClaim === undefined) return undefined
  const isOwnRegistration = slot === undefined
    ? view.claims.some(({ claim }) => claim.registrations.includes(reg))
    : slot.name === aliasOf
  if (!isOwnRegistration) {
    const ref = { sworm, name: slot?.name ?? name, node: nodeOf(topClaim.section), epoch: topClaim.claim.epoch }
    if (directory.ref(sworm, name) !== undefined) return Exit.fail(new NameTaken({ ref }))
    const reason = whyNameHasNoHost(hosts, directory, sworm, name) ??
      "waits for its start. Use whereisOrRegister to share it"
    return Exit.fail(new NameTaken({ ref, detail: `it is registered, and ${reason}` }))
  }
  return Exit.succeed({
    section: topClaim.section,
    version: sections.replica.version(topClaim.section),
    epoch: topClaim.claim.epoch
  })
}

/** Fails a registration because of the process that another registration has started. */
export const failWithNameTaken = (
  sworm: string,
  name: string,
  { epoch, section }: Registered
): Exit.Exit<never, NameTaken> => Exit.fail(new NameTaken({ ref: { sworm, name, node: nodeOf(section), epoch } }))
