import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { makeRestart } from "../../../src/services/inspection/restartProcess.ts"
import { stub } from "../../support/stubs.ts"

it.effect.each([
  { fields: { status: "running" }, steps: ["crash", "retry timers"] },
  { fields: { isPaused: true, isServing: false }, steps: ["resume"] },
  { fields: { probation: { quarantine: {} } }, steps: ["retry timers"] }
])("restarting a process with $fields through its alias means: $steps", ({ fields, steps }) =>
  Effect.gen(function* () {
    const taken: Array<string> = []
    const step = (name: string) => () => taken.push(name) > 0
    const process = {
      isServing: true,
      ...fields,
      crash: step("crash"),
      lifecycle: { endPause: step("resume") },
      timerScheduler: { retryTimers: step("retry timers") }
    }
    const parts = {
      node: { id: "a" },
      requests: { answer: () => {} },
      directory: { ref: () => ({ node: "a", name: "p" }) },
      processes: { get: (_: string, name: string) => name === "p" ? process : undefined }
    }
    yield* makeRestart(stub({ core: { parts } }))("s", "alias")
    expect(taken).toEqual(steps)
  }))
