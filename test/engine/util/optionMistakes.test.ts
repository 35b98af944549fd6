import { expect, it } from "@effect/vitest"
import { mistakesIn } from "../../../src/util/options/optionMistakes.ts"

const shape = { size: {}, on: { words: [false, true] }, mode: { words: ["fast", false], fields: { every: {} } } }

it.each([
  [{ SIxx: 1 }, "Option SIxx of f is unknown. Did you mean size? Correct the name, or leave the option out"],
  [{ valueOf: 1 }, "Option valueOf of f is unknown. Leave it out, or use one of these: size, on, mode"],
  [
    { mode: { evry: 1 } },
    "Option mode.evry of f is unknown. Did you mean every? Correct the name, or leave the option out"
  ],
  [
    Object.assign(Object.create(null), { no: 1 }),
    "Option no of f is unknown. Did you mean on? Correct the name, or leave the option out"
  ],
  [{ on: Promise.resolve(true) }, "Option on of f can't be an object or a function. Give false or true"],
  [{ mode: true }, `Option mode of f can't be true. Give "fast" or false or { every }`]
])("%j is a mistake", (options, text) => {
  expect(mistakesIn("f", shape, options)).toEqual([text])
})

it("absent values and listed literals are no mistakes", () => {
  expect([{ other: undefined }, { mode: null }, { mode: false }].flatMap((options) => mistakesIn("f", shape, options)))
    .toEqual([])
})
