import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { make } from "../../../adapters/gossip/membership/redialing.ts"
import { stub, times } from "../../support/stubs.ts"

const setUp = Effect.gen(function* () {
  const members = new Map(times(40, (index) => [`n${index}`, { status: "dead", address: `n${index}` }]))
  const dialled: Array<string> = []
  const redialing = yield* make(stub({
    options: { swim: { probeTimeoutMs: 200 }, redialIntervalMs: 60_000 },
    now: () => 0,
    random: () => 0.5,
    deadMs: () => 0,
    members: () => members,
    isConnected: (id: string) => id === "n0",
    dial: (address: string) => Effect.andThen(Effect.sync(() => dialled.push(address)), Effect.never)
  }))
  return { dialled, members, redialing }
})

it.effect("32 hanging dials to dead members leave room for 16 dials to members that were seen alive", () =>
  Effect.gen(function* () {
    const { dialled, members, redialing } = yield* setUp
    for (const id of members.keys()) redialing.recordDeath(id)
    yield* TestClock.adjust(60_000)
    expect(dialled.splice(0).length).toEqual(32)
    for (const id of members.keys()) times(2, () => redialing.onSeenAlive(id))
    yield* TestClock.adjust(0)
    expect(dialled).toEqual(times(16, (index) => `n${index + 1}`))
  }))

it.effect("a member that is connected or alive again isn't redialled", () =>
  Effect.gen(function* () {
    const { dialled, members, redialing } = yield* setUp
    for (const id of ["n0", "n1", "n2"]) redialing.recordDeath(id)
    members.get("n1")!.status = "alive"
    yield* TestClock.adjust(60_000)
    expect(dialled).toEqual(["n2"])
  }))
