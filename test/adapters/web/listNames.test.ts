import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Schema, Stream } from "effect"
import { TestClock } from "effect/testing"
import { listNames } from "../../../adapters/web/listNames.ts"

const entries = [{ name: "a", metadata: 1 }, { name: "other", type: "Other" }, { name: "b", metadata: "invalid" }, {
  name: "hidden"
}, { name: "filtered" }].map((entry) => ({ type: "Doc", ...entry }))
const [a, b] = [{ name: "a", metadata: 1 }, { name: "b" }]

it.effect.each([
  { rule: "continues after its last name", limit: 1, page: { entries: [a], next: "a" } },
  { rule: "has no cursor if only invisible names follow", limit: 2, page: { entries: [a, b] } },
  { rule: "has no metadata without a schema", limit: 2, list: true, page: { entries: [{ name: "a" }, b] } },
  { rule: "ends early if the store stalls", limit: 3, stalls: true, page: { entries: [a, b], next: "b" } }
])("A page $rule", ({ limit, list, page, stalls }) =>
  Effect.gen(function* () {
    const stored = () => Stream.concat(Stream.fromArray(entries), stalls ? Stream.never : Stream.empty) as never
    const listing = yield* Effect.forkChild(
      listNames({ list: stored }, { list: list ?? Schema.Int, type: { name: "Doc" } } as never, { limit }, (name) =>
        Effect.succeed(name !== "hidden"), {
        list: {
          where: ({ name }) =>
            name !== "filtered"
        }
      })
    )
    yield* TestClock.adjust(5000)
    expect(yield* Fiber.join(listing)).toEqual(page)
  }))
