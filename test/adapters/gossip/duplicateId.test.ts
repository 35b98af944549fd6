import { expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as DuplicateId from "../../../adapters/gossip/membership/duplicateId.ts"
import type { TransportEvents } from "../../../src/Transport.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"

/** Starts boot 5 of the node "a", which is connected to two members. */
const start = Effect.fnUntraced(function* (dial: Effect.Effect<unknown, unknown> = Effect.never) {
  const [disconnect, present, onMayJoin, onWithdraw] = [vi.fn(), vi.fn(), vi.fn(), vi.fn()]
  let events!: TransportEvents
  const transport = {
    disconnect,
    present,
    connect: () => dial,
    peers: () => [{ id: "b" }, { id: "c" }],
    subscribe: (subscriber: TransportEvents) => (events = subscriber, () => {})
  }
  const { effect, lines } = logged(DuplicateId.make(stub({ id: "a", boot: 5, transport, onMayJoin, onWithdraw })))
  const guard = yield* effect
  const reportLaterBoot = () => guard.onOtherRun(stub({ boot: 9, status: "alive", address: "other:1" }))
  return { disconnect, events, guard, lines, onMayJoin, onWithdraw, present, reportLaterBoot }
})

it.effect.each([true, false])(
  "A node that finds a later boot leaves all its peers (it had joined: %s)",
  (hadJoined) =>
    Effect.gen(function* () {
      const { disconnect, guard, onWithdraw, present, reportLaterBoot } = yield* start()
      if (hadJoined) guard.joined(5)
      expect(present).toHaveBeenLastCalledWith({ boot: 5, hasJoined: hadJoined })
      reportLaterBoot()
      expect(present).toHaveBeenLastCalledWith({ boot: 5, hasJoined: false })
      expect([onWithdraw.mock.calls, disconnect.mock.calls.map(([id]) => id)]).toEqual([[[hadJoined]], ["b", "c"]])
      expect(guard.outside()).toContain(hadJoined ? "at other:1 and has taken the place" : "at other:1, and only one")
    })
)

it.effect.each([
  { address: "is silent", dial: Effect.never, joinsAtMs: 2000 },
  { address: "refuses", dial: Effect.fail({ reason: "Refused" }), joinsAtMs: 0 },
  { address: "has another node", dial: Effect.void, joinsAtMs: 0 },
  { address: "leads back to the node", dial: Effect.fail({ reason: "Self" }), joinsAtMs: Infinity }
])(
  "A displaced node rejoins after $joinsAtMs ms if the other boot's address $address",
  ({ dial, joinsAtMs }) =>
    Effect.gen(function* () {
      const { guard, onMayJoin, reportLaterBoot } = yield* start(dial)
      guard.joined(5)
      reportLaterBoot()
      const isOutside = yield* Effect.forEach([1999, 1], (ms) => Effect.map(TestClock.adjust(ms), guard.isWithdrawn))
      expect(isOutside).toEqual([joinsAtMs > 1999, joinsAtMs > 2000])
      expect(onMayJoin.mock.calls).toEqual(joinsAtMs === Infinity ? [] : [[9]])
    })
)

it.effect("A node that stays outside keeps a new connection for 300 ms, and warns after two seconds", () =>
  Effect.gen(function* () {
    const { disconnect, events, lines } = yield* start()
    events.contested!({ boot: 1, hasJoined: true })
    disconnect.mockClear()
    events.up(stub({ id: "b" }))
    const countsAfter = (ms: number) =>
      Effect.map(TestClock.adjust(ms), () => [disconnect.mock.calls.length, lines.length])
    expect(yield* Effect.forEach([299, 1, 1699, 1], countsAfter)).toEqual([[0, 0], [2, 0], [2, 0], [2, 1]])
  }))
