/** Counts sleeping names in the background, in parts and with pauses, since a store may have millions. */
import { Clock, Effect, Fiber, type Scope } from "effect"
import type { NameCount } from "../../src/NameStore.ts"
import type { StoredNames } from "../../src/Registry.ts"
import type { Inside } from "../../src/services/inspection/inside.ts"
import { steadyMs } from "../../src/util/clocks.ts"

/** The names that a store counts by one request. */
const PART = 10_000
const PAUSE_MS = 100
/** A count is repeated after this multiple of the time of its pauses, at the earliest. */
const REST_FACTOR = 20
/** The age at which a count is repeated in the background, and for an operator who asks. */
const BACKGROUND_MS = 60_000
const ASKED_MS = 1000
const LOOK_MS = 10_000
/** How long an operator waits for a new count, before the last one is shown. */
const WAIT_MS = 500

export interface Sleepers {
  /** The number of a sworm's sleeping names; `undefined` before the first count. Reads nothing from the store. */
  readonly of: (sworm: string) => number | undefined
  /** Repeats the counts that are cheap, and waits a moment for them. */
  readonly refresh: Effect.Effect<void>
}

interface SwormCount {
  /** All stored names, those in memory included: this stays right while names wake and fall asleep. */
  stored?: number
  /** The pauses in the last count. */
  pauses: number
  /** `Infinity` while a count is under way. */
  endedMs: number
}

export const countSleepers = Effect.fnUntraced(function* (
  inside: Pick<Inside, "countStored" | "isStored" | "names" | "sworms"> | undefined,
  names: Pick<StoredNames, "page"> | undefined
): Effect.fn.Return<Sleepers, never, Scope.Scope> {
  if (inside === undefined || names === undefined) return { of: () => undefined, refresh: Effect.void }
  const [scope, nowMs] = [yield* Effect.scope, steadyMs(yield* Clock.Clock)]
  const counts = new Map<string, SwormCount>()

  const countPart = (sworm: string, after: string | undefined): Effect.Effect<NameCount, unknown> =>
    inside.countStored(sworm, { after, limit: PART }) ??
      Effect.map(names.page(sworm, { after }), (page) => ({ count: page.length, last: page.at(-1)?.name }))

  const countAll = Effect.fnUntraced(function* (sworm: string, count: SwormCount) {
    count.pauses = 0
    let part = yield* countPart(sworm, undefined)
    let stored = part.count
    while (part.last !== undefined) {
      count.pauses++
      part = yield* Effect.delay(countPart(sworm, part.last), PAUSE_MS)
      stored += part.count
    }
    count.stored = stored
  })

  const beginIfOlder = (sworm: string, ageMs: number): Effect.Effect<ReadonlyArray<Fiber.Fiber<unknown>>> => {
    const count = counts.get(sworm) ?? { pauses: 0, endedMs: -Infinity }
    if (nowMs() - count.endedMs < Math.max(ageMs, REST_FACTOR * count.pauses * PAUSE_MS)) return Effect.succeed([])
    count.endedMs = Infinity
    counts.set(sworm, count)
    return countAll(sworm, count).pipe(
      // the last count stays; the engine reports a store that fails
      Effect.ignore,
      Effect.ensuring(Effect.sync(() => count.endedMs = nowMs())),
      Effect.withTracerEnabled(false),
      Effect.forkIn(scope),
      Effect.map((fiber) => [fiber])
    )
  }

  const recount = (ageMs: number): Effect.Effect<void> =>
    Effect.gen(function* () {
      const begun = yield* Effect.forEach(inside.sworms().filter(inside.isStored), (one) => beginIfOlder(one, ageMs))
      yield* Effect.timeoutOption(Fiber.awaitAll(begun.flat()), WAIT_MS)
    })

  yield* Effect.forkScoped(Effect.forever(Effect.delay(recount(BACKGROUND_MS), LOOK_MS)))
  return {
    of: (sworm) => {
      const stored = counts.get(sworm)?.stored
      return stored === undefined ? undefined : Math.max(0, stored - inside.names(sworm))
    },
    refresh: recount(ASKED_MS)
  }
})
