/** Combines several sources into one `Discovery`. If a source fails, its last addresses stay in use. */
import { Cause, Effect, Exit, Latch, type Scope, Stream } from "effect"
import type { Discovery } from "../../src/Discovery.ts"
import { asLine } from "../../src/protocol/wire/text.ts"
import { backOffMs } from "../../src/util/backOff.ts"
import { info, warn } from "../../src/util/log.ts"
import { type Source, SourceError } from "./Source.ts"

/** Timeout of a look-up. */
const LOOK_MS = 5000
/** Maximum number of addresses per source. */
const MAX_ADDRESSES = 10_000

/** The services that creating a source requires. */
export type Needs<Maker> = Maker extends Effect.Effect<Source, never, infer R> ? R : never

/** The last addresses of a source, and its current failure. */
interface SourceState {
  addresses: ReadonlyArray<string>
  failure: string | undefined
}

/** Combines the addresses of all sources. A failed source does not remove nodes: its last addresses stay in use. */
export const from = <const Makers extends ReadonlyArray<Source | Effect.Effect<Source, never, unknown>>>(
  ...makers: Makers
): Effect.Effect<Discovery, never, Scope.Scope | Needs<Makers[number]>> =>
  Effect.gen(function* () {
    const sources: Array<Source> = []
    for (const maker of makers) {
      sources.push(Effect.isEffect(maker) ? yield* maker as Effect.Effect<Source, never, Needs<Makers[number]>> : maker)
    }
    const states = new Map(
      sources.map((source): [Source, SourceState] => [source, { addresses: [], failure: undefined }])
    )
    const changed = Latch.makeUnsafe(false)
    for (const [{ name, news }, last] of states) {
      if (news !== undefined) yield* Effect.forkScoped(followNews(name, news, last, changed))
    }
    const addresses = Effect.map(
      Effect.forEach(states, ([source, last]) => look(source, last), { concurrency: "unbounded" }),
      (all) => [...new Set(all.flat())]
    )
    return { addresses, changed: Effect.andThen(changed.await, changed.close) }
  })

const look = (source: Source, last: SourceState): Effect.Effect<ReadonlyArray<string>> => {
  const timeout = new SourceError({ source: source.name, detail: `no answer within ${LOOK_MS} ms` })
  const lookUp = Effect.timeoutOrElse(source.look, { duration: LOOK_MS, orElse: () => Effect.fail(timeout) })
  return Effect.flatMap(Effect.exit(lookUp), (exit) => {
    if (Exit.isSuccess(exit)) {
      const hasRecovered = last.failure !== undefined
      last.failure = undefined
      last.addresses = exit.value.slice(0, MAX_ADDRESSES)
      return hasRecovered
        ? Effect.as(info(`${source.name} lists the nodes again`), last.addresses)
        : Effect.succeed(last.addresses)
    }
    if (Cause.hasInterruptsOnly(exit.cause)) return Effect.interrupt
    const error = Cause.squash(exit.cause)
    const detail = asLine(error instanceof SourceError ? error.detail : String(error))
    // logs each failure once, until it changes
    if (last.failure === detail) return Effect.succeed(last.addresses)
    last.failure = detail
    const count = last.addresses.length
    const next = count === 0 ? "it is asked again" : `its last ${count} addresses stay in use`
    return Effect.as(warn(`${source.name} cannot list the nodes: ${detail}; ${next}`), last.addresses)
  })
}

/**
 * Number of failed attempts to subscribe after which a warning is logged, for instance if only listing is permitted.
 */
const WARN_AT = 5

/** Follows the notifications of a source, and subscribes again whenever they end. */
const followNews = (
  name: string,
  news: Stream.Stream<unknown, SourceError>,
  last: SourceState,
  changed: Latch.Latch
): Effect.Effect<never> => {
  const again = (times: number): Effect.Effect<never> => {
    let count = 0
    const listening = Stream.runForEach(news, () =>
      Effect.sync(() => {
        count++
        changed.openUnsafe()
      }))
    const logged = Effect.catch(
      listening,
      ({ detail }) =>
        count === 0 && times === WARN_AT && last.failure === undefined
          ? warn(`${name} does not report new nodes: ${detail}; it is asked every few seconds instead`)
          : Effect.void
    )
    return Effect.exit(logged).pipe(
      Effect.andThen(Effect.suspend(() => Effect.flatMap(backOffMs(count > 0 ? 0 : times), Effect.sleep))),
      Effect.andThen(Effect.suspend(() => again(count > 0 ? 1 : times + 1)))
    )
  }
  return again(0)
}
