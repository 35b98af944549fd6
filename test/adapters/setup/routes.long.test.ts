// A server that evaluates its modules once for each route has several copies of the program, and perhaps of Sworm, but one node.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { vi } from "vitest"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Index, Process, Sworm, SwormError } from "../../../mod.ts"

vi.resetModules()
const [OtherIndex, OtherError] = [await import("../../../src/Index.ts"), await import("../../../src/SwormError.ts")]

const declare = ({ of }: typeof OtherIndex) => {
  const Box = Process.make("Box", { state: Schema.Int, protocol: [] })
  const Bag = Process.make("Bag", { state: Schema.Int, protocol: [] })
  class Goods extends Sworm.Service<Goods>()("Goods", { processes: [Box, Bag], durable: true }) {}
  return { Box, Bag, Goods, boxes: of(Box, "bySize", (size) => [size]), bags: of(Bag, "bySize", (size) => [size]) }
}

for (const [copy, Used] of [["the program", Index], ["Sworm", OtherIndex]] as const) {
  it.effect(`a route with its own copy of ${copy} finds an index by its name and its type's name`, () => {
    const [{ Bag, Box, Goods }, route] = [declare(Index), declare(Used)]
    const code = { init: () => Effect.succeed(1), handlers: {} }
    const node = Setup.layer({ database: ":memory:" })
    return Effect.gen(function* () {
      yield* (yield* Goods).register("box", Box, {})
      expect([yield* Used.count(route.Goods, route.boxes), yield* Used.count(route.Goods, route.bags)]).toEqual([1, 0])
      const unknown = Used.of(route.Box, "byWeight", (size) => [size])
      expect(yield* Effect.flip(Used.count(route.Goods, unknown))).toMatchObject({ _tag: "InvalidInput" })
    }).pipe(
      Effect.provide(
        Goods.layer.pipe(Layer.provide([Goods.toLayer(Box, code), Goods.toLayer(Bag, code)]), Layer.provide(node))
      )
    )
  })
}

const fields = { name: "ada", code: "Timeout", detail: "" } as const

it("a CallError is an instance of that class in another copy of Sworm", () => {
  expect(OtherError.CallError).not.toBe(SwormError.CallError)
  expect(new SwormError.CallError(fields)).toBeInstanceOf(OtherError.CallError)
})

it("`instanceof` with a program's subclass of a Sworm error matches only instances of that subclass", () => {
  class Own extends SwormError.CallError {}
  const values: ReadonlyArray<unknown> = [
    new Own(fields),
    new SwormError.CallError(fields),
    { ...new Own(fields) },
    null,
    "text"
  ]
  expect(values.map((value) => value instanceof Own)).toEqual([true, false, false, false, false])
  expect(values.map((value) => value instanceof OtherError.CallError)).toEqual([true, true, false, false, false])
})

it.effect("catchCode and isRetryable accept the errors of another copy of Sworm", () =>
  Effect.gen(function* () {
    const overloaded = new SwormError.CallError({ ...fields, code: "Overloaded", mayHaveRun: false })
    expect(yield* OtherError.catchCode(Effect.fail(overloaded), "Overloaded", () => Effect.succeed(1))).toBe(1)
    const errors = [
      overloaded,
      new SwormError.CallError({ ...fields, isRepeatable: true }),
      new SwormError.CallError(fields),
      new SwormError.CallError({ ...fields, code: "NotRegistered", mayHaveRun: false })
    ]
    expect(errors.map(OtherError.isRetryable)).toEqual([true, true, false, false])
  }))
