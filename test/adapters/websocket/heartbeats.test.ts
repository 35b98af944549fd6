import { syncBuiltinESMExports } from "node:module"
import timers from "node:timers"
import { afterEach, beforeEach, expect, it, vi } from "vitest"
import type { Connection } from "../../../adapters/websocket/connection.ts"
import { Heartbeats } from "../../../adapters/websocket/heartbeats.ts"
import { startTimeout } from "../../../adapters/websocket/timers.ts"
import { stub } from "../../support/stubs.ts"

// The transport imports its timers from `node:timers`, which fake timers don't replace.
beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] })
  vi.spyOn(timers, "setInterval").mockImplementation(setInterval as never)
  vi.spyOn(timers, "clearInterval").mockImplementation(clearInterval as never)
  syncBuiltinESMExports()
})
afterEach(() => {
  vi.restoreAllMocks().useRealTimers()
  syncBuiltinESMExports()
})

it("The timeout of a socket fires once, after its whole duration", () => {
  const run = vi.fn()
  startTimeout(100, run)
  expect([99, 1, 1000].map((millis) => (vi.advanceTimersByTime(millis), run.mock.calls.length))).toEqual([0, 1, 1])
})

it("Each connection is checked 16 times per timeout and gets the action of its own verdict, until the stop", () => {
  const actions: Array<string> = []
  const connections = ["silent", "ping", undefined, "doubted"].map((verdict, id) =>
    stub<Connection>({
      peer: { id },
      liveness: { tick: () => verdict, ping: () => "data" },
      socket: { ping: (data: string) => actions.push(`ping ${id} with ${data}`) }
    })
  )
  const heartbeats = new Heartbeats({
    timeoutMs: 1600,
    connections: () => connections,
    onTick: () => actions.push("tick"),
    onDoubt: ({ peer }) => actions.push(`doubt ${peer.id}`),
    onSilence: ({ peer }) => (connections.shift(), actions.push(`drop ${peer.id}`))
  })
  vi.advanceTimersByTime(99)
  expect(actions).toEqual([])
  vi.advanceTimersByTime(1)
  heartbeats.stop()
  vi.advanceTimersByTime(1600)
  expect(actions).toEqual(["drop 0", "ping 1 with data", "doubt 3", "tick"])
})
