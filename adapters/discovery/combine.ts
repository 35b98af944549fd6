/** Combines several sources into one `Discovery`. If a source fails, its last addresses stay in use. */
import { Cause, Effect, Exit, Latch, type Scope, Stream } from "effect"
import type { Discovery } from "../../src/Discovery.ts"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import { info, warn } from "../../src/util/log.ts"
import { backOffMs } from "../../src/util/time/backOff.ts"
import { isAbsentSource, type Source, SourceError } from "./Source.ts"

/** The timeout of one lookup of a source's addresses. */
const LOOKUP_TIMEOUT_MS = 5000
/** The maximum number of addresses per source. */
const MAX_ADDRESSES = 10_000

/** The services that creating a source requires. */
export type Needs<Maker> = Maker extends Effect.Effect<Source, never, infer R> ? R : never

/** The addresses that a source last returned, and the reason why its latest lookup failed, if it did. */
interface SourceState {
  addresses: ReadonlyArray<string>
  failure: string | undefined
  /** Whether the latest lookup gave an answer. An absent name or file is an answer, although it is logged as a failure. */
  hasAnswered: boolean
}

/**
 * Combines the addresses of all sources. A failed source does not remove nodes: its last addresses stay in use.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.from(Discover.env("PEERS"), Discover.file("peers.txt"))
 * ```
 */
export const from = <const Makers extends ReadonlyArray<Source | Effect.Effect<Source, never, unknown>>>(
  ...sourcesOrEffects: Makers
): Effect.Effect<Discovery, never, Scope.Scope | Needs<Makers[number]>> =>
  Effect.gen(function* () {
    const sources: Array<Source> = []
    for (const sourceOrEffect of sourcesOrEffects) {
      sources.push(
        Effect.isEffect(sourceOrEffect)
          ? yield* sourceOrEffect as Effect.Effect<Source, never, Needs<Makers[number]>>
          : sourceOrEffect
      )
    }
    const states = new Map(
      sources.map((source): [Source, SourceState] => [source, { addresses: [], failure: undefined, hasAnswered: true }])
    )
    const changeLatch = Latch.makeUnsafe(false)
    for (const [{ name, news }, state] of states) {
      if (news !== undefined) yield* Effect.forkScoped(followChanges(name, news, state, changeLatch))
    }
    const addresses = Effect.map(
      Effect.forEach(states, ([source, state]) => lookUpSource(source, state), { concurrency: "unbounded" }),
      (addressLists) => [...new Set(addressLists.flat())]
    )
    const hasFailed = (): boolean => [...states.values()].some(({ hasAnswered }) => !hasAnswered)
    return { addresses, hasFailed, changed: Effect.andThen(changeLatch.await, changeLatch.close) }
  })

const lookUpSource = (source: Source, state: SourceState): Effect.Effect<ReadonlyArray<string>> => {
  const timeoutError = new SourceError({ source: source.name, detail: `no answer within ${LOOKUP_TIMEOUT_MS} ms` })
  const timedLookup = Effect.timeoutOrElse(source.look, {
    duration: LOOKUP_TIMEOUT_MS,
    orElse: () => Effect.fail(timeoutError)
  })
  return Effect.flatMap(Effect.exit(timedLookup), (exit) => {
    state.hasAnswered = Exit.isSuccess(exit) || isAbsentSource(Cause.squash(exit.cause))
    if (Exit.isSuccess(exit)) {
      const hasRecovered = state.failure !== undefined
      state.failure = undefined
      state.addresses = exit.value.slice(0, MAX_ADDRESSES)
      return hasRecovered
        ? Effect.as(info(`${source.name} lists the nodes again`), state.addresses)
        : Effect.succeed(state.addresses)
    }
    if (Cause.hasInterruptsOnly(exit.cause)) return Effect.interrupt
    const error = Cause.squash(exit.cause)
    const detail = asLine(error instanceof SourceError ? error.detail : String(error))
    // A failure is logged only once, until its message changes.
    if (state.failure === detail) return Effect.succeed(state.addresses)
    state.failure = detail
    const addressCount = state.addresses.length
    const consequence = addressCount === 0 ? "it is asked again" : `its last ${addressCount} addresses stay in use`
    return Effect.as(warn(`${source.name} cannot list the nodes: ${detail}; ${consequence}`), state.addresses)
  })
}

/**
 * A warning is logged after this many failed attempts to subscribe to a source's changes. Such attempts fail, for
 * example, if the node has the permission to list addresses but not to watch them.
 */
const FAILURES_BEFORE_WARNING = 5

/** Follows the change notifications of a source, and subscribes again whenever the stream ends. */
const followChanges = (
  name: string,
  changes: Stream.Stream<unknown, SourceError>,
  state: SourceState,
  changeLatch: Latch.Latch
): Effect.Effect<never> => {
  const subscribe = (attempt: number): Effect.Effect<never> => {
    let notificationCount = 0
    const consume = Stream.runForEach(changes, () =>
      Effect.sync(() => {
        notificationCount++
        changeLatch.openUnsafe()
      }))
    const consumeAndLog = Effect.catch(
      consume,
      ({ detail }) =>
        notificationCount === 0 && attempt === FAILURES_BEFORE_WARNING && state.failure === undefined
          ? warn(`${name} does not report new nodes: ${detail}; it is asked every few seconds instead`)
          : Effect.void
    )
    return Effect.exit(consumeAndLog).pipe(
      Effect.andThen(
        Effect.suspend(() => Effect.flatMap(backOffMs(notificationCount > 0 ? 0 : attempt), Effect.sleep))
      ),
      Effect.andThen(Effect.suspend(() => subscribe(notificationCount > 0 ? 1 : attempt + 1)))
    )
  }
  return subscribe(0)
}
