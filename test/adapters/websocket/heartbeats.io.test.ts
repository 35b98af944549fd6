// The transport imports its timers from `node:timers`, which fake timers can't replace on Deno, so these timers are real.
import { EventEmitter, once } from "node:events"
import { expect, it } from "vitest"
import type { Connection } from "../../../adapters/websocket/connection.ts"
import { Heartbeats } from "../../../adapters/websocket/heartbeats.ts"
import { startTimeout } from "../../../adapters/websocket/timers.ts"
import { stub } from "../../support/stubs.ts"

/** Resolves after every timer that was due earlier. */
const afterTimers = (millis: number): Promise<void> => new Promise((resolve) => startTimeout(millis, resolve))

it("The timeout of a socket fires once, after its whole duration", async () => {
  // A runtime may count from the time that it has cached for this iteration of its event loop.
  const beganMs = performance.now()
  await afterTimers(4)
  const elapsedMs: Array<number> = []
  await new Promise((resolve) => startTimeout(40, () => resolve(elapsedMs.push(performance.now() - beganMs))))
  await afterTimers(40)
  expect(elapsedMs).toHaveLength(1)
  // Each of the four steps can fire a millisecond early.
  expect(elapsedMs[0]).toBeGreaterThan(35)
})

it("Each connection gets the action of its own verdict, until the stop", async () => {
  const actions: Array<string> = []
  const connections = ["silent", "ping", undefined, "doubted"].map((verdict, id) =>
    stub<Connection>({
      peer: { id },
      liveness: { tick: () => verdict, ping: () => "data" },
      socket: { ping: (data: string) => actions.push(`ping ${id} with ${data}`) }
    })
  )
  const ticks = new EventEmitter()
  const heartbeats = new Heartbeats({
    timeoutMs: 32,
    connections: () => connections,
    onTick: () => ticks.emit("tick", actions.push("tick")),
    onDoubt: ({ peer }) => actions.push(`doubt ${peer.id}`),
    onSilence: ({ peer }) => (connections.shift(), actions.push(`drop ${peer.id}`))
  })
  await once(ticks, "tick")
  heartbeats.stop()
  await afterTimers(16)
  expect(actions).toEqual(["drop 0", "ping 1 with data", "doubt 3", "tick"])
})
