/** Reads what the name store has of a sleeping name or alias, without waking it. */
import { Effect } from "effect"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { withoutBusy } from "../../protocol/rules/timers.ts"
import { Method, type ReplyOf } from "../../messaging/requests/table.ts"
import type { InspectedParts } from "./parts.ts"

const ASK_MS = 3000

export type ClaimSummary = Extract<ReplyOf<typeof Method.asleep>, object>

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

/** A text says why the store can't be read. */
export const readAsleep = (
  { durable, waking }: InspectedParts,
  sworm: string,
  name: string
): Effect.Effect<ReplyOf<typeof Method.asleep>> =>
  durable.keeps(sworm)
    ? Effect.match(waking.find(sworm, name), {
      onFailure: (why) => why,
      onSuccess: (found) => found && summaryOf(found.name, found.claim)
    })
    : Effect.succeed(`the node has stopped hosting "${sworm}"`)

/** `undefined` if there is no such name, or nobody can tell. */
export const findAsleep = (...asked: Parameters<typeof askAsleep>): Effect.Effect<ClaimSummary | undefined> =>
  Effect.map(askAsleep(...asked), (found) => typeof found === "object" ? found : undefined)

/** Like `readAsleep`, on any node. A caller that can't wait (`Effect.runSync`) finds nothing. */
export const askAsleep: typeof readAsleep = (engine, sworm, name) =>
  Effect.withFiber(({ cache: { scheduler } }) => {
    const { core: { parts: { requests } }, durable } = engine
    const [host] = durable.keepers(sworm)
    if (host === undefined || scheduler.executionMode === "sync") return Effect.undefined
    return durable.keeps(sworm) ? readAsleep(engine, sworm, name) : Effect.catch(
      requests.ask(host.id, Method.asleep, { sworm, name }, ASK_MS),
      ({ detail }) => Effect.succeed(detail)
    )
  })
