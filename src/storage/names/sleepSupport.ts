/**
 * Finds out whether all members support sleeping processes, whose names are only in the name store. On gossip, all do.
 * On a strict backend, only those with the option `sleepingNames` do, because other programs rely on a complete
 * registry.
 */
import { Effect, Exit } from "effect"
import { sectionOf } from "../../membership/memberViews.ts"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"

/**
 * Returns an effect that says whether all members support sleeping processes. Its result is `undefined` while some
 * member has not responded, and no other member is known to lack the support.
 */
export const makeSleepSupportCheck = (core: Core): Effect.Effect<boolean | undefined> => {
  let responses = new Map<SectionId, boolean | undefined>()
  const supportOf = (section: SectionId): Effect.Effect<boolean | undefined> =>
    responses.get(section) !== undefined ? Exit.succeed(responses.get(section)) : Effect.orElseSucceed(
      core.parts.requests.ask(nodeOf(section), Method.letsSleep, undefined, QUICK_REQUEST_TIMEOUT_MS),
      () => undefined
    )
  return Effect.suspend(() => {
    const { authority, members, node } = core.parts
    if (authority?.letsSleep !== true) return Exit.succeed(authority === undefined)
    const others = members.view().present.filter(({ id }) => id !== node.id).map(sectionOf)
    return Effect.map(Effect.forEach(others, supportOf, { concurrency: "unbounded" }), (all) => {
      responses = new Map(others.map((section, at) => [section, all[at]]))
      return all.includes(false) ? false : all.includes(undefined) ? undefined : true
    })
  })
}
