import { expect, it, vi } from "@effect/vitest"
import { makeNativeUpgrades } from "../../../adapters/web/nativeUpgrades.ts"
import { NativeSocket } from "../../../adapters/web/nativeSocket.ts"
import { stub } from "../../support/stubs.ts"

it.each([
  ["falls back to HTTP with one warning if no socket opens", ["timeout", "timeout"], false, 1],
  ["keeps its WebSockets once any socket has opened", ["open", "timeout"], true, 0],
  ["regains its WebSockets if a pending socket opens", ["timeout", "open"], true, 1]
])("A Bun server %s", (_, events, hasSockets, warnings) => {
  const [warn, server] = [vi.fn(), { upgrade: () => true }]
  const upgradeOf = makeNativeUpgrades(1000, warn)
  const upgrade = upgradeOf(server)!
  for (const event of events) {
    const socket = new NativeSocket(1)
    upgrade(stub({}), socket)
    socket.emit(event)
  }
  expect([upgradeOf(server) !== undefined, warn.mock.calls.length]).toEqual([hasSockets, warnings])
})

it("An upgrade that Bun rejects throws", () => {
  const upgrade = makeNativeUpgrades(1000, () => {})({ upgrade: () => false })!
  expect(() => upgrade(stub({}), new NativeSocket(1))).toThrow("not Bun's original")
})
