import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import type { Members } from "../../../src/membership/backend.ts"
import { FlapDamping } from "../../../adapters/gossip/failover/flapDamping.ts"
import { stub, timeParts, times } from "../../support/stubs.ts"

const cases = [
  { rule: "two deaths are tolerated", deaths: [0, 10], changes: [] },
  { rule: "a death counts for a minute", deaths: [0, 10, 60], changes: [] },
  { rule: "a third death begins a pause of 30 s", deaths: [0, 10, 59], changes: [59, 89] },
  { rule: "a further death extends the pause", deaths: [0, 1, 2, 20], changes: [2, 50] },
  { rule: "the node can pause again", deaths: [0, 1, 2, 40], changes: [2, 32, 40, 70] },
  { rule: "a node with one peer stays", deaths: [0, 1, 2], peers: 1, changes: [] },
  { rule: "a node that the quorum needs stays", deaths: [0, 1, 2], neededAt: 0, changes: [] },
  { rule: "the node returns early for the quorum", deaths: [0, 1, 2], neededAt: 9, changes: [2, 9] }
]

it.effect.each(cases)(
  "flap damping: $rule",
  ({ changes, deaths, neededAt = Infinity, peers = 2 }) =>
    Effect.gen(function* () {
      const { fork, nowMs } = yield* timeParts
      const present = times(peers + 1, (index) => ({ id: `${index}`, synced: true }))
      const announced: Array<unknown> = []
      const members = stub<Members>({
        self: () => present[0],
        view: () => ({ present, active: present }),
        announce: ({ synced }: { synced: boolean }) => announced.push([nowMs() / 1000, synced])
      })
      const damping = new FlapDamping(() => members, nowMs, fork, () => nowMs() >= neededAt * 1000)
      for (const second of deaths) {
        yield* TestClock.setTime(second * 1000)
        damping.recordDeath()
      }
      yield* TestClock.adjust("1 minute")
      expect(announced).toEqual(changes.map((second, index) => [second, index % 2 === 1]))
    })
)
