/** The outcome of a registration that this node can tell from its own entries. */
import { Exit } from "effect"
import { nodeOf, type RegistrationId } from "../protocol/rules/ids.ts"
import { NameTaken, type RegisterError, Unregistered } from "../SwormError.ts"
import type { Core } from "../node/core.ts"
import type { Registered } from "../messaging/requests/messages/registration.ts"
import { whyNameHasNoHost } from "../node/placement/missingTypes.ts"

/** Whether the holder of an adopted name is dead: its tombstone is about to be written (R4). */
export const isAboutToEnd = ({ parts: { directory } }: Core, sworm: string, name: string): boolean => {
  if (directory.isUnknown(sworm, name)) return false
  const { claims } = directory.view(sworm, name)
  return claims.length > 0 &&
    claims.every(({ claim, section }) => claim.mode === "adopted" && directory.isGone(section))
}

/** Returns the outcome if it is known: the registration was made, has ended, or another one has the name. */
export const known = (
  { hosts, parts: { directory, sections } }: Core,
  sworm: string,
  name: string,
  reg: RegistrationId,
  aliasOf?: string
): Exit.Exit<Registered, RegisterError> | undefined => {
  if (directory.isUnknown(sworm, name)) return undefined
  const view = directory.view(sworm, name)
  if (view.tombed.includes(reg)) return Exit.fail(new Unregistered({ sworm, name }))
  const slot = view.claims.length > 0 ? undefined : directory.bestWithAlias(sworm, name)
  const top = view.claims[0] ?? slot?.view.claims[0]
  if (top === undefined) return undefined
  const mine = slot === undefined
    ? view.claims.some(({ claim }) => claim.registrations.includes(reg))
    : slot.name === aliasOf
  if (!mine) {
    const ref = { sworm, name: slot?.name ?? name, node: nodeOf(top.section), epoch: top.claim.epoch }
    if (directory.ref(sworm, name) !== undefined) return Exit.fail(new NameTaken({ ref }))
    const why = whyNameHasNoHost(hosts, directory, sworm, name) ??
      "waits for its start. Use whereisOrRegister to share it"
    return Exit.fail(new NameTaken({ ref, detail: `it is registered, and ${why}` }))
  }
  return Exit.succeed({
    section: top.section,
    version: sections.replica.version(top.section),
    epoch: top.claim.epoch
  })
}
