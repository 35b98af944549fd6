import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { HasSendsFlags } from "../../../../src/durable/sends/hasSendsFlags.ts"
import type { Core } from "../../../../src/node/core.ts"
import type { LocalProcess } from "../../../../src/process/localProcess.ts"
import { stub } from "../../../support/stubs.ts"

const setUp = () => {
  const process = stub<LocalProcess>({
    epoch: 1,
    type: { name: "T" },
    isServing: true,
    image: { parts: { ledger: {} } }
  })
  const store = { writes: 0, outcome: "outdated" }
  // The backend rejects the first write.
  const core = stub<Core>({
    accepted: (version: number) => Effect.succeed(version > 1),
    hosts: { of: () => [] },
    names: { extras: () => ({ hasSends: true }), attempt: () => ++store.writes },
    parts: { processes: { get: () => process } }
  })
  const flags = new HasSendsFlags(
    core,
    stub({ storesNamesOf: () => true, settled: () => Effect.succeed(store.outcome) })
  )
  return { flags, process, store }
}

it.effect("a flag is written until the backend accepts it, and never for a replaced instance", () =>
  Effect.gen(function* () {
    const { flags, process, store } = setUp()
    expect(
      yield* Effect.forEach([process, process, process, stub<LocalProcess>({})], (instance) => flags.set(instance))
    ).toEqual([false, true, true, false])
    expect(store.writes).toEqual(2)
  }))

it.effect("a flag may remain in the record until the instance has removed it in its current epoch", () =>
  Effect.gen(function* () {
    const { flags, process, store } = setUp()
    expect([yield* flags.remove(process), flags.mayFlagRemainInRecord(process)]).toEqual([false, true])
    store.outcome = "stored"
    expect([yield* flags.remove(process), flags.mayFlagRemainInRecord(process)]).toEqual([true, false])
    expect(flags.mayFlagRemainInRecord(Object.assign(process, { epoch: 2 }))).toEqual(true)
  }))
