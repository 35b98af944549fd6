/** Maintains a summary of each inbox in the cluster. The summaries come from indexes, so no process is woken. */
import { Clock, type Context, Effect, Layer, Option, Schedule, type Scope, Stream } from "effect"
import * as Index from "../../src/Index.ts"
import type { NodeInternals } from "../../src/services/inspection/nodeInternals.ts"
import type { Obstacle } from "../../src/services/inspection/problems.ts"
import type { Backend } from "../../src/Sworm.ts"
import type { Notice } from "../../src/util/log.ts"
import { type DeclaredInbox, declareInbox, type InboxSworm } from "../inbox/declaration.ts"
import { inboxOfSworm } from "../inbox/names.ts"

const SCAN_EVERY_MS = 15_000
/** A scan counts the failed messages of at most this many receivers. */
const MAX_COUNTED_RECEIVERS = 10_000
const MAX_HEALTHY_LAG_MS = 60_000

export interface InboxSummary {
  readonly inbox: string
  readonly deadLetters: number
  /** The number of messages that have failed, and are still being retried. */
  readonly failing: number
  /** How long the oldest waiting message has been due. */
  readonly lagMs: number
  /** Why the last scan has failed. The numbers are then those of an earlier scan. */
  readonly error?: string | undefined
}

export interface ConnectedInbox {
  readonly declared: DeclaredInbox
  readonly client: Context.Context<InboxSworm>
}

export interface InboxScan {
  /** Returns the results of the last scan, without a request. */
  readonly summaries: () => ReadonlyArray<InboxSummary>
  readonly refresh: Effect.Effect<void>
  /** Returns `undefined` if the cluster has no inbox with this name. */
  readonly connect: (inbox: string) => Effect.Effect<ConnectedInbox | undefined>
}

const readSummary = Effect.fnUntraced(function* ({ byDueTime, sworm, withFailures }: DeclaredInbox) {
  const counts = yield* Stream.runFold(
    Index.find(sworm, withFailures, { limit: MAX_COUNTED_RECEIVERS }),
    () => ({ deadLetters: 0, failing: 0 }),
    (sums, { key: [, dead, failing] }) => ({ deadLetters: sums.deadLetters + dead, failing: sums.failing + failing })
  )
  const nowMs = yield* Clock.currentTimeMillis
  const oldest = yield* Stream.runHead(Index.find(sworm, byDueTime, { before: nowMs, limit: 1 }))
  return { ...counts, lagMs: Option.isSome(oldest) ? nowMs - oldest.value.key[0] : 0 }
})

/** Scans the inboxes until the scope closes. A cluster without inboxes makes no request. */
export const makeInboxScan = Effect.fnUntraced(
  function* (nodeInternals: NodeInternals | undefined): Effect.fn.Return<InboxScan, never, Backend | Scope.Scope> {
    const services = yield* Effect.context<Backend | Scope.Scope>()
    const connections = new Map<string, ConnectedInbox>()
    let summaries: ReadonlyArray<InboxSummary> = []
    const names = (): ReadonlyArray<string> => (nodeInternals?.sworms() ?? []).flatMap((id) => inboxOfSworm(id) ?? [])
    const connectionTo = Effect.fnUntraced(function* (inbox: string) {
      if (!connections.has(inbox)) {
        const declared = declareInbox(inbox)
        const client = yield* Effect.provideContext(Layer.build(declared.sworm.layerClient), services)
        connections.set(inbox, { declared, client })
      }
      return connections.get(inbox)!
    })
    const scan = Effect.fnUntraced(function* (inbox: string): Effect.fn.Return<InboxSummary> {
      const { client, declared } = yield* connectionTo(inbox)
      const last = summaries.find((other) => other.inbox === inbox) ?? { inbox, deadLetters: 0, failing: 0, lagMs: 0 }
      return yield* Effect.match(Effect.provideContext(readSummary(declared), client), {
        onFailure: ({ message }) => ({ ...last, error: message }),
        onSuccess: (summary) => ({ inbox, ...summary })
      })
    })
    const refresh = Effect.gen(function* () {
      summaries = yield* Effect.forEach(names().toSorted(), scan)
    }).pipe(Effect.withTracerEnabled(false))
    yield* Effect.forkScoped(Effect.repeat(refresh, Schedule.spaced(SCAN_EVERY_MS)))
    return {
      summaries: () => summaries,
      refresh,
      connect: (inbox) => names().includes(inbox) ? connectionTo(inbox) : Effect.undefined
    }
  }
)

export const inboxObstacles = (summaries: ReadonlyArray<InboxSummary>): ReadonlyArray<Obstacle> =>
  summaries.flatMap(({ deadLetters, failing, inbox, lagMs }) => {
    const report = (holds: boolean, kind: string, text: string): ReadonlyArray<Obstacle> =>
      holds ? [{ kind, count: 1, text: `The inbox "${inbox}" ${text}` }] : []
    return [
      ...report(deadLetters > 0, "dead letter", `has dead letters, ${deadLetters} in all`),
      ...report(failing > 0, "failing message", `retries messages that have failed, ${failing} in all`),
      ...report(lagMs > MAX_HEALTHY_LAG_MS, "late message", `has a message that is ${Math.round(lagMs / 1000)} s late`)
    ]
  })

export const unscannedInboxes = (summaries: ReadonlyArray<InboxSummary>): ReadonlyArray<Notice> =>
  summaries.flatMap(({ error, inbox }) =>
    error === undefined ? [] : { text: `The inbox "${inbox}" can't be searched for dead letters`, advice: error }
  )
