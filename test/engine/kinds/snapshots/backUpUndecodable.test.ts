import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { backUpUndecodable } from "../../../../src/durable/store/backUpUndecodable.ts"
import { stub } from "../../../support/stubs.ts"

it.effect("a retry reuses its copy, another state gets its own, and an outage isn't mistaken for damage", () =>
  Effect.gen(function* () {
    const copies = new Map<string, unknown>()
    const backUp = (stored: Effect.Effect<Uint8Array, unknown>) => {
      const store = {
        get: () => stored,
        put: (_: string, key: string, bytes: Uint8Array) => Effect.sync(() => copies.set(key, bytes[0]))
      }
      return backUpUndecodable(
        stub({ requests: { run: (_: string, run: (store: unknown) => unknown) => run(store) } }),
        { sworm: "s", name: "p" },
        undefined
      )
    }
    for (const byte of [1, 1, 2]) yield* backUp(Effect.succeed(Uint8Array.of(byte)))
    expect(yield* backUp(Effect.fail({ isDamaged: true }))).toEqual(undefined)
    expect(yield* Effect.flip(backUp(Effect.fail({ detail: "down" })))).toEqual({ detail: "down" })
    expect([...copies.values()]).toEqual([1, 2])
  }))
