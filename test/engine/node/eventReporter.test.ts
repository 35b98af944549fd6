import { expect, it } from "@effect/vitest"
import { EventReporter } from "../../../src/node/eventReporter.ts"
import { stub } from "../../support/stubs.ts"

const ref = { sworm: "s", name: "p", node: "a", epoch: 1 }
const ignore = () => {}
const reporterOf = (events: Array<unknown>) =>
  new EventReporter(
    stub({
      nowMs: () => 7,
      wallMs: () => 0,
      fork: ignore,
      forkLog: ignore,
      node: { id: "a" },
      loadMonitor: {},
      directory: { history: { recordEvent: ignore } },
      events: { publish: (event: unknown) => events.push(event) }
    })
  )

it("a reset reports its pending sends unless there were certainly none", () => {
  const events: Array<{ detail: string }> = []
  for (const count of [0, 1, 2, undefined]) reporterOf(events).sendsReset(ref, count)
  expect(events.map(({ detail }) => detail.split(", ")[1])).toEqual([
    "with 1 pending send",
    "with 2 pending sends",
    "and may have had pending sends"
  ])
})

it("only a failed timer that won't be retried is remembered", () => {
  const reporter = reporterOf([])
  reporter.timerFailed(ref, "spent", "", true)
  reporter.timerFailed(ref, "retried", "", false)
  expect(reporter.spentTimer).toEqual({ atMs: 7, text: expect.stringContaining("spent") })
})
