import { expect, it } from "@effect/vitest"
import { mistakesIn } from "../../../src/util/options/optionMistakes.ts"

const shape = { size: {}, mode: { words: ["fast", false], fields: { every: {} } } }

it.each([
  [{ SIxx: 1 }, "Option SIxx of f is unknown. Did you mean size?"],
  [{ valueOf: 1 }, "Option valueOf of f is unknown. Known are: size, mode"],
  [{ mode: { evry: 1 } }, "Option mode.evry of f is unknown. Did you mean every?"],
  [{ mode: true }, `Option mode of f can't be true. Give "fast" or false or { every }`]
])("%j is a mistake", (options, text) => {
  expect(mistakesIn("f", shape, options)).toEqual([text])
})

it("absent values and listed literals are no mistakes", () => {
  expect([{ other: undefined }, { mode: null }, { mode: false }].flatMap((options) => mistakesIn("f", shape, options)))
    .toEqual([])
})
