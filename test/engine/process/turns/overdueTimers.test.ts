// Timers that come due while their process can't take messages.
import { expect, it } from "@effect/vitest"
import { Cron } from "effect"
import { encodeSchedule, withSharedRun } from "../../../../src/process/timers/cron.ts"
import type { Timer } from "../../../../src/protocol/rules/claims.ts"
import { play } from "../../../simulation/programs/play.ts"
import type { Script } from "../../../simulation/programs/program.ts"

it.each([1000, 1030, 1060, 1090])(
  "overdue timers fire in order as soon as an unregister has failed (first at %i ms)",
  async (firstMs) => {
    const turn: Script = [
      { kind: "send", target: "y", body: [{ kind: "sleep", ms: 20_000 }] },
      { kind: "after", key: 0, ms: firstMs },
      { kind: "after", key: 1, ms: 5045 }
    ]
    const { runs } = await play({
      ...{ seed: 1, backend: "alone", durable: true, nodes: 1, storeMs: 2, names: ["x", "y"], options: {}, hooks: [] },
      clients: [{
        node: 0,
        atMs: 0,
        body: [{ kind: "call", target: "x", body: turn }, { kind: "unregister", target: "x" }]
      }]
    })
    const firings = runs.filter(({ place }) => place === "timer")
    expect(firings.map(({ cause }) => cause!.operation.key)).toEqual([0, 1])
    expect(firings[1]!.startMs).toBeLessThan(runs.find(({ place }) => place === "client")!.endMs + 500)
  }
)

it.each([
  ["Asia/Calcutta", true],
  ["Europe/Amsterdam", false]
])(
  "an overdue cron run is kept only if the new time zone is equivalent to the old Asia/Kolkata (%s, kept: %s)",
  (zone, isShared) => {
    const [dueMs, hourMs] = [Date.parse("2027-03-02T12:00:00+05:30"), 3_600_000]
    const schedule = encodeSchedule(Cron.parseUnsafe("0 12 * * *", "UTC"))
    const timerIn = (zone: string, atMs: number, sinceMs: number) =>
      ({ id: "job", atMs, cron: { schedule: schedule.replace("UTC", zone), sinceMs } }) as Timer
    const next = withSharedRun([timerIn("Asia/Kolkata", dueMs, 0)], timerIn(zone, dueMs + 24 * hourMs, dueMs + hourMs))
    expect(next.atMs === dueMs).toBe(isShared)
  }
)
