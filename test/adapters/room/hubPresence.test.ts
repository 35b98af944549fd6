import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { HubPresence } from "../../../adapters/room/hubPresence.ts"

it.effect("A frame has only the latest changes since the previous frame, and follows it by at least 50 ms", () =>
  Effect.gen(function* () {
    const presence = new HubPresence()
    const [appended, delivered]: [Array<unknown>, Array<unknown>] = [[], []]
    const members = {
      append: (frame: string) => appended.push(JSON.parse(frame).peers),
      deliver: () => delivered.push(...appended.splice(0))
    }
    const framesWithin = (ms: number) => Effect.map(TestClock.adjust(ms), () => delivered.splice(0))
    for (const id of [1, 2, 3]) presence.set(id, "0")
    yield* Effect.forkChild(presence.sendChanges(members as never))
    expect(yield* framesWithin(0)).toEqual([{ 1: 0, 2: 0, 3: 0 }])
    presence.set(1, "1")
    presence.set(1, "2")
    presence.set(2, undefined)
    expect(yield* framesWithin(49)).toEqual([])
    expect(yield* framesWithin(1)).toEqual([{ 1: 2, 2: null }])
    presence.set(1, "2")
    presence.set(2, undefined)
    expect(yield* framesWithin(1000)).toEqual([])
    expect(JSON.parse(presence.fullFrame)).toEqual({ all: true, peers: { 1: 2, 3: 0 } })
  }))
