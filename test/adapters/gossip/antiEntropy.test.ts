import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { runAntiEntropy } from "../../../adapters/gossip/replication/antiEntropy.ts"
import { stub } from "../../support/stubs.ts"

it.effect("peers are compared in turn, only a lone node without writes is idle, and closing unsubscribes", () =>
  Effect.gen(function* () {
    const events: Array<string> = []
    let [version, isAlone] = [1, true]
    let job!: { tick: () => void; isIdle: () => boolean }
    const ignore = () => {}
    yield* Effect.scoped(Effect.gen(function* () {
      yield* runAntiEntropy(
        stub({ drive: (driven: typeof job) => Effect.sync(() => job = driven) }),
        stub({
          connectedIds: () => ["a", "b"],
          compareWith: (id: string) => events.push(id),
          sweep: ignore,
          prune: ignore,
          keepTimeoutsRunning: ignore,
          replica: { version: () => version }
        }),
        stub({
          peers: () => [],
          receive: () => () => events.push("messages"),
          subscribe: () => () => events.push("connections")
        }),
        stub({}),
        ignore,
        () => isAlone
      )
      const idleness: Array<boolean> = []
      for ([version, isAlone] of [[1, true], [1, true], [1, false], [2, true]] as const) {
        job.tick()
        idleness.push(job.isIdle())
      }
      expect([events.splice(0), idleness]).toEqual([["a", "b", "a", "b"], [false, true, false, false]])
    }))
    expect(events).toEqual(["messages", "connections"])
  }))
