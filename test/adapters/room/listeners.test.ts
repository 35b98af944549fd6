import { expect, it, vi } from "@effect/vitest"
import { RoomListeners } from "../../../adapters/room/listeners.ts"

it("A listener gets events only after a snapshot, and needs a new snapshot after a reset", () => {
  const listeners = new RoomListeners()
  const received: Array<unknown> = []
  const record = (value: unknown): void => void received.push(value)
  listeners.add({ snapshot: record, event: record, reset: () => record("reset") }, false)
  for (let round = 0; round < 2; round++) {
    listeners.passSnapshot("stale", () => true)
    listeners.pass("event", "early")
    expect(listeners.needSnapshot).toBe(true)
    listeners.passSnapshot("snapshot", () => false)
    expect(listeners.needSnapshot).toBe(false)
    listeners.pass("event", "event")
    listeners.clear()()
    expect(received.splice(0)).toEqual(["snapshot", "event", "reset"])
  }
})

it("Listeners that are added or removed during an event or a reset don't receive it", () => {
  const [listeners, unexpected] = [new RoomListeners(), vi.fn()]
  listeners.add({ event: () => (remove(), listeners.add({ event: unexpected, reset: unexpected }, true)) }, true)
  const reset = listeners.clear()
  listeners.passSnapshot(0, () => false)
  const remove: () => void = listeners.add({ event: unexpected }, true)
  listeners.pass("event", 1)
  reset()
  expect(unexpected).not.toHaveBeenCalled()
})
