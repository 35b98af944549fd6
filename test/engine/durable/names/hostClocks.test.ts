import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { HostClocks } from "../../../../src/durable/names/hostClocks.ts"
import { stub } from "../../../support/stubs.ts"

it.effect("the lag is that of the slowest plausible clock, and is cached for ten seconds", () =>
  Effect.gen(function* () {
    let nowMs = 0
    const lagsMs: Record<string, number> = { ahead: -500, slow: 30, slowest: 70, wrong: 1e12 }
    const requests = { ask: (id: string) => id in lagsMs ? Effect.succeed(-lagsMs[id]!) : Effect.fail("timeout") }
    const parts = { node: { id: "self" }, nowMs: () => nowMs, wallMs: () => 0, requests }
    const clocks = new HostClocks(stub({ parts }), () => ["silent", ...Object.keys(lagsMs)].map((id) => stub({ id })))
    expect(yield* clocks.lagMs()).toEqual(70)
    delete lagsMs["slowest"]
    nowMs = 9999
    expect(yield* clocks.lagMs()).toEqual(70)
    nowMs = 10_000
    expect(yield* clocks.lagMs()).toEqual(30)
  }))
