// Runs the conformance cases of `@sworm/sworm/testing` under vitest, with any harness.
import { describe, it } from "@effect/vitest"
import { Cause, Effect, Layer, Logger, type Scope } from "effect"
import { Memory } from "@sworm/sworm"
import { Conformance, VirtualNetwork } from "@sworm/sworm/testing"

/** For a case that hangs: on a busy machine all take many times as long. */
const caseTimeout_ms = 240_000
const MAX_LINES = 200

/** Cases run concurrently on one event loop and stall each other. A stall longer than this costs a node its quorum. */
export const stopWithin = "5 seconds"

const variables = (globalThis as { process?: { env: Record<string, string | undefined> } }).process?.env ?? {}

/** Slow cases run when SWORM_SLOW is set. */
const runsSlow = variables["SWORM_SLOW"] !== undefined

/**
 * Adds the nodes' log of a case to its failure, and discards it otherwise: cases run at the same time, and crash
 * processes on purpose.
 */
const withItsLog = <E, R>(run: Effect.Effect<void, E, R>): Effect.Effect<void, Error, R> =>
  Effect.suspend(() => {
    const lines: Array<string> = []
    const logger = Logger.map(Logger.formatSimple, (line) => void lines.push(line))
    return run.pipe(
      Effect.provide(Logger.layer([logger])),
      Effect.catchCause((cause) =>
        Effect.fail(new Error([Cause.pretty(cause), "What its nodes logged:", ...lines.slice(-MAX_LINES)].join("\n")))
      )
    )
  })

/** Every `of`-th case, from number `from` on; all of them where all tests are asked for. */
export interface Share {
  readonly from: number
  readonly of: number
}

interface Options {
  readonly concurrent?: boolean
  readonly missing?: Conformance.Missing
  readonly share?: Share
}

export const conformance = (
  backend: string,
  harness: Effect.Effect<Conformance.Harness, unknown, Scope.Scope>,
  { concurrent = false, missing = {}, share = { from: 0, of: 1 } }: Options = {}
): void => {
  const isShared = (at: number): boolean => variables["SWORM_TESTS"] === "all" || at % share.of === share.from
  const cases = Conformance.cases.filter((_, at) => isShared(at))
  const groups = new Set(cases.map(({ group }) => group))
  describe(backend, { concurrent }, () => {
    for (const group of groups) {
      describe(group, () => {
        for (const one of cases.filter((one) => one.group === group)) {
          const reason = Conformance.skipReason(one, missing) ??
            (one.slow && !runsSlow ? "slow: set SWORM_SLOW" : undefined)
          const name = reason === undefined ? one.name : `${one.name} (${reason})`
          it.live.skipIf(reason !== undefined)(
            name,
            () => withItsLog(Effect.scoped(Effect.flatMap(harness, (started) => one.effect(started)))),
            caseTimeout_ms
          )
        }
      })
    }
  })
}

/** Nodes on a virtual network that is made for each case. */
export const memoryHarness = (
  options: Memory.MemoryOptions = {},
  network: VirtualNetwork.NetworkOptions = {},
  missing: Conformance.Missing = {}
): Effect.Effect<Conformance.Harness, never, Scope.Scope> =>
  Effect.map(VirtualNetwork.make(network), (virtual) => ({
    missing,
    start: ({ id, seeds }) =>
      Layer.build(
        Memory.layerNode({
          formDelay: seeds.length === 0 ? 0 : "200 millis",
          stopWithin,
          ...options,
          id,
          seeds: seeds.map((seed) => seed.id)
        })
          .pipe(Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(virtual)), Layer.fresh)
      ).pipe(Effect.map((services) => ({ id, services, kill: Effect.sync(() => virtual.kill(id)) })))
  }))
