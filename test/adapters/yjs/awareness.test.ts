import { expect, it, onTestFinished, vi } from "@effect/vitest"
import { Awareness, encodeAwarenessUpdate } from "y-protocols/awareness"
import * as Y from "yjs"
import { shareAwareness } from "../../../adapters/yjs/awareness.ts"

const setUp = () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance"] })
  onTestFinished(() => void vi.useRealTimers())
  const [own, peer] = [new Awareness(new Y.Doc()), new Awareness(new Y.Doc())]
  peer.setLocalState({ cursor: 1 })
  const unsubscribe = vi.fn()
  const room = { setPresence: vi.fn(), subscribe: vi.fn((_: (snapshot: object) => void) => unsubscribe) }
  const stop = shareAwareness(room as never, own)
  const listPeer = (isListed: boolean): void => {
    const presence = { client: peer.clientID, update: encodeAwarenessUpdate(peer, [peer.clientID]) }
    room.subscribe.mock.lastCall![0]({ value: { peers: isListed ? { 1: presence } : {} } })
  }
  listPeer(true)
  return { own, room, stop, unsubscribe, listPeer, showsPeer: () => own.getStates().has(peer.clientID) }
}

it.each<[string, boolean, Array<[isListed: boolean, forMs: number]>]>([
  ["has been absent for less than 2 seconds", true, [[false, 1999]]],
  ["has been absent for 2 seconds, across updates", false, [[false, 1000], [false, 1000]]],
  ["has returned in time", true, [[false, 1999], [true, 5000]]],
  ["has returned late with the same state", true, [[false, 2000], [true, 0]]],
  ["has left a second time", false, [[false, 1000], [true, 0], [false, 2000]]]
])("A peer that %s is shown: %s", (_, isShown, steps) => {
  const { listPeer, showsPeer } = setUp()
  for (const [isListed, forMs] of steps) {
    listPeer(isListed)
    vi.advanceTimersByTime(forMs)
  }
  expect(showsPeer()).toBe(isShown)
})

it("A peer's update renews the local state once that state is 10 seconds old", () => {
  const { listPeer, room } = setUp()
  for (const [afterMs, sentCount] of [[9999, 1], [1, 2], [1, 2]] as const) {
    vi.advanceTimersByTime(afterMs)
    listPeer(true)
    expect(room.setPresence).toHaveBeenCalledTimes(sentCount)
  }
})

it("Stopping removes the peers, unsubscribes, and sends no further state", () => {
  const { own, room, showsPeer, stop, unsubscribe } = setUp()
  stop()
  own.setLocalState({ cursor: 2 })
  expect([showsPeer(), unsubscribe.mock.calls.length, room.setPresence.mock.calls.length]).toEqual([false, 1, 1])
})
