/** Reads the claim of a durable name or alias from its holder or from the stores, without waking it. */
import { Effect } from "effect"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { withoutBusy } from "../../protocol/rules/timers.ts"
import { Method, type ReplyOf } from "../../messaging/requests/table.ts"
import { ofLastCopy, withTimersOf } from "../../storage/commit/rowTimers.ts"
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
type ReadAsleep = (engine: InspectedParts, sworm: string, name: string) => Effect.Effect<ReplyOf<typeof Method.asleep>>

/** The holder of a name answers from its claim. A record may lack the latest changes of timers, which the row has. */
export const readAsleep: ReadAsleep = Effect.fnUntraced(function* ({ core, durable, rows, waking }, sworm, name) {
  if (!durable.storesNamesOf(sworm)) return `the node has stopped hosting "${sworm}"`
  const own = core.names.entry(sworm, name)?.claim
  if (own?.mode === "live") return summaryOf(name, own)
  const found = yield* waking.find(sworm, name)
  const row = found && rows && (yield* Effect.orElseSucceed(rows.read({ sworm, name: found.name }), () => undefined))
  return found && summaryOf(found.name, withTimersOf(ofLastCopy(row, found.record), found.claim))
}, Effect.catch(Effect.succeed))

/** `undefined` if there is no such name, or nobody can tell. */
export const findAsleep = (...asked: Parameters<typeof askAsleep>): Effect.Effect<ClaimSummary | undefined> =>
  Effect.map(askAsleep(...asked), (found) => typeof found === "object" ? found : undefined)

/** Whether the caller is `Effect.runSync`. */
export const cannotWait: Effect.Effect<boolean> = Effect.withFiber(({ cache: { scheduler } }) =>
  Effect.succeed(scheduler.executionMode === "sync")
)

/** Like `readAsleep`, on any node. A caller that can't wait (`Effect.runSync`) finds nothing. */
export const askAsleep: ReadAsleep = (engine, sworm, name) =>
  Effect.flatMap(cannotWait, (isSync) => {
    const { core: { parts: { directory, node, requests } }, durable } = engine
    const host = directory.ref(sworm, name)?.node ??
      (durable.storesNamesOf(sworm) ? node : durable.storeHostsOf(sworm)[0])?.id
    if (host === undefined || isSync) return Effect.undefined
    return host === node.id ? readAsleep(engine, sworm, name) : Effect.catch(
      requests.ask(host, Method.asleep, { sworm, name }, ASK_MS),
      ({ detail }) => Effect.succeed(detail)
    )
  })
