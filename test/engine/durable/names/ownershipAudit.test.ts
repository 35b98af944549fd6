import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import type { DurableNames } from "../../../../src/durable/names/durableNames.ts"
import { auditSworm } from "../../../../src/durable/names/ownershipAudit.ts"
import type { Core } from "../../../../src/node/core.ts"
import { stub, timeParts, times } from "../../../support/stubs.ts"

it.effect("used and overdue processes are audited in each round, and others after a change and in every twelfth round", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const rounds: Record<string, Array<number>> = { idle: [], used: [], overdue: [] }
    const processes = Object.keys(rounds).map((name) => ({ name, isServing: true, takeWasUsed: () => name === "used" }))
    let onChange = () => {}
    const core = stub<Core>({
      names: { entry: () => undefined },
      parts: {
        wallMs: nowMs,
        processes: { of: () => processes },
        changed: { listen: (listener: () => void) => onChange = listener }
      }
    })
    fork(
      auditSworm(
        core,
        stub({
          storesNamesOf: () => true,
          access: { due: () => Effect.succeed([{ name: "overdue" }]) },
          read: (_: string, name: string) => Effect.sync(() => void rounds[name]!.push(Math.floor(nowMs() / 30_000)))
        }),
        "s"
      )
    )
    yield* TestClock.adjust(100_000)
    onChange()
    yield* TestClock.adjust(300_000)
    const all = times(13, (round) => round + 1)
    expect(rounds).toEqual({ idle: [1, 4, 12], used: all, overdue: all })
  }))

it.effect("a round audits each process once, also beyond the first page", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const names = times(501, (index) => `p${index}`)
    const processes = names.map((name) => ({ name, isServing: true, takeWasUsed: () => true }))
    const audited: Array<string> = []
    const core = stub<Core>({
      names: { entry: () => undefined },
      parts: { wallMs: nowMs, processes: { of: () => processes }, changed: { listen: () => {} } }
    })
    const durable = stub<DurableNames>({
      storesNamesOf: () => true,
      access: { due: () => Effect.succeed([]) },
      read: (_: string, name: string) => Effect.sync(() => void audited.push(name))
    })
    fork(auditSworm(core, durable, "s"))
    yield* TestClock.adjust(45_000)
    expect(audited).toEqual(names)
  }))
