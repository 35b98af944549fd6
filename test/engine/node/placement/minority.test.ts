// Many processes on a side that has lost its quorum are stopped with breaks, in which the quorum may return.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { minorityOf } from "../../../../src/handoff/stopProcesses.ts"
import type { Exits } from "../../../../src/kinds/exits.ts"
import type { Hosted } from "../../../../src/model/hosted/hostedSworm.ts"
import type { Core } from "../../../../src/node/core.ts"
import { Quorum, type QuorumParts } from "../../../../src/node/placement/quorum.ts"
import { SLICE_SIZE } from "../../../../src/util/pacing/timeSlicing.ts"

describe("the minority side of a partition, with many processes,", () => {
  it.effect("doesn't regain its quorum until each of its processes has begun to close", () =>
    Effect.gen(function* () {
      const hosted = { id: "Things", placement: { quorum: 1 } } as Hosted
      const processes = new Map<string, object>()
      const hosts: Array<{ readonly id: string }> = []
      /** Whether the sworm had a quorum when each process began to close. */
      const held: Array<boolean> = []
      const closed: Array<string> = []
      let now = 0
      const close = (name: string) =>
        Effect.suspend(() => {
          held.push(quorum.holds(hosted))
          return Effect.andThen(Effect.yieldNow, Effect.sync(() => void closed.push(name)))
        })
      for (let i = 0; i < 3 * SLICE_SIZE; i++) {
        const name = `thing-${i}`
        processes.set(name, { sworm: "Things", name, hosted, status: "running", code: { forbidRun: () => {} } })
      }
      const parts = {
        authority: undefined,
        isDurable: () => false,
        nowMs: () => ++now,
        self: "a",
        stopWithinMs: 1000,
        hosts: { of: () => hosts },
        requests: { answer: () => {} },
        changed: { listen: () => {} },
        members: { everyone: () => [], self: () => ({ synced: true }), view: () => ({ present: [] }) },
        processes: {
          sworms: () => [hosted],
          of: () => processes.values(),
          get: (_: string, name: string) => processes.get(name)
        }
      }
      const quorum = new Quorum(parts as unknown as QuorumParts)
      const core = { parts, quorum, adopted: new Map() } as unknown as Core
      const exits = {
        exitWhenFree: ({ name }: { readonly name: string }) => close(name)
      } as unknown as Exits
      const hasBroken = Effect.repeat(Effect.yieldNow, { until: () => held.length > 0 })
      const isBack = Effect.andThen(hasBroken, Effect.sync(() => void hosts.push({ id: "a" })))
      yield* Effect.all([minorityOf(core, exits).stopMinority, isBack], { concurrency: "unbounded" })
      assert.lengthOf(closed, 3 * SLICE_SIZE)
      assert.lengthOf(held.filter(Boolean), 0)
      assert.isTrue(quorum.holds(hosted))
    }))
})
