// Runs the conformance cases of `@sworm/sworm/testing` under vitest, with any harness.
import { describe, it } from "@effect/vitest"
import { Cause, Effect, Layer, Logger, type Scope } from "effect"
import { Memory } from "@sworm/sworm"
import { Conformance, VirtualNetwork } from "@sworm/sworm/testing"
import { type Need, needing } from "../support/needs.ts"
import { inVirtualTime } from "../support/virtualTime.ts"

/** For a case that hangs: on a busy machine all take many times as long. */
const caseTimeout_ms = 240_000
const MAX_LINES = 200

/** A stall of the event loop that is longer than this costs a node its quorum. */
export const stopWithin = "5 seconds"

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

type MakeHarness = Effect.Effect<Conformance.Harness, unknown, Scope.Scope>
type Case = Conformance.ConformanceCase

const runCase = (one: Case, harness: MakeHarness): Effect.Effect<void, Error> =>
  withItsLog(Effect.scoped(Effect.flatMap(harness, (made) =>
    // without stores, the cases about durable names would pass without having run
    made.takesStores === true ? one.effect(made) : Effect.die(new Error("The harness must take stores")))))

const byGroup = (cases: ReadonlyArray<Case>, define: (one: Case) => void): void => {
  for (const group of new Set(cases.map(({ group }) => group))) {
    describe(group, () => cases.filter((one) => one.group === group).forEach(define))
  }
}

const capable = (one: Case, missing: Conformance.Missing): Need => {
  const reason = Conformance.skipReason(one, missing, { takesStores: true })
  return { isMet: reason === undefined, otherwise: reason ?? "" }
}

/** Runs the cases in virtual time, for a backend without I/O. */
export const conformanceInVirtualTime = (
  backend: string,
  harness: MakeHarness,
  missing: Conformance.Missing = {}
): void => {
  describe(
    backend,
    () =>
      byGroup(
        Conformance.cases,
        (one) => needing(capable(one, missing)).it(one.name, () => inVirtualTime(runCase(one, harness)), caseTimeout_ms)
      )
  )
}

/**
 * Cases that begin thousands of operations at once. On a busy machine that blocks the event loop for seconds, and the calls
 * of any case beside them miss their deadlines.
 */
const isHeavy = ({ group, name }: Case): boolean =>
  ["races", "storms", "crowds", "manyAtOnce"].includes(group) || name.includes("a chain of 2,000 processes")

/** A sample for slow backends: the first case of each group, without the heavy ones. */
export const mainCases: ReadonlyArray<Case> = Conformance.cases.filter((one) =>
  !isHeavy(one) && Conformance.cases.find(({ group }) => group === one.group) === one
)

export const otherCases: ReadonlyArray<Case> = Conformance.cases.filter((one) => !mainCases.includes(one))

/**
 * Runs cases in real time. Most of them only wait, so several run at once. The main cases run alone, like the heavy ones,
 * because CI must pass on a busy machine, where cases in one event loop make each other miss their deadlines.
 */
export const conformanceInRealTime = (
  backend: string,
  harness: MakeHarness,
  cases: ReadonlyArray<Case> = Conformance.cases
): void => {
  const define = (one: Case): void => it.live(one.name, () => runCase(one, harness), caseTimeout_ms)
  const alone = cases.filter((one) => isHeavy(one) || mainCases.includes(one))
  const together = cases.filter((one) => !alone.includes(one))
  if (together.length > 0) describe(backend, { concurrent: true }, () => byGroup(together, define))
  describe(`${backend}, one case at a time`, () => byGroup(alone, define))
}

/** Nodes on a virtual network that is made for each case. */
export const memoryHarness = (
  options: Memory.MemoryOptions = {},
  network: VirtualNetwork.NetworkOptions = {},
  missing: Conformance.Missing = {}
): Effect.Effect<Conformance.Harness, never, Scope.Scope> =>
  Effect.map(VirtualNetwork.make(network), (virtual) => ({
    missing,
    takesStores: true,
    start: ({ id, seeds, stores }) =>
      Layer.build(
        Memory.layerNode({
          formDelay: seeds.length === 0 ? 0 : "200 millis",
          stopWithin,
          ...options,
          id,
          seeds: seeds.map((seed) => seed.id)
        })
          .pipe(
            Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(virtual)),
            Layer.provide(stores ?? Layer.empty),
            Layer.fresh
          )
      ).pipe(Effect.map((services) => ({ id, services, kill: Effect.sync(() => virtual.kill(id)) })))
  }))
