/** Reads what the name store has of a sleeping name or alias, without waking it. */
import { Effect } from "effect"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { withoutBusy } from "../protocol/rules/timers.ts"
import { Method, type ReplyOf } from "../requests/table.ts"
import type { InspectedParts } from "./parts.ts"

const ASK_MS = 3000

export type ClaimSummary = NonNullable<ReplyOf<typeof Method.asleep>>

export const summaryOf = (name: string, claim: Claim): ClaimSummary => {
  const { aliases, timers } = extrasOf(claim)
  return {
    name,
    type: claim.spec?.type,
    aliases,
    groups: claim.groups,
    metadata: claim.metadata,
    timers: withoutBusy(timers).map(({ atMs, everyMs, id, tag }) => ({ id, message: tag, atMs, everyMs }))
  }
}

export const readAsleep = (
  { durable, waking }: InspectedParts,
  sworm: string,
  name: string
): Effect.Effect<ClaimSummary | undefined> =>
  durable.keeps(sworm)
    ? Effect.match(waking.find(sworm, name), {
      onFailure: () => undefined,
      onSuccess: (found) => found && summaryOf(found.name, found.claim)
    })
    : Effect.undefined

/** `undefined` if there is no such name, if no host can tell, or if the caller can't wait (`Effect.runSync`). */
export const findAsleep = (
  engine: InspectedParts,
  sworm: string,
  name: string
): Effect.Effect<ClaimSummary | undefined> =>
  Effect.withFiber(({ cache: { scheduler } }) => {
    const { core: { parts: { requests } }, durable } = engine
    const [host] = durable.keepers(sworm)
    if (host === undefined || scheduler.executionMode === "sync") return Effect.undefined
    return durable.keeps(sworm)
      ? readAsleep(engine, sworm, name)
      : Effect.orElseSucceed(requests.ask(host.id, Method.asleep, { sworm, name }, ASK_MS), () => undefined)
  })
