import { expect, it } from "@effect/vitest"
import { frameOf, MAX_FRAMED_LENGTH } from "../../../adapters/web/socketWrites.ts"

it.each([[0, "x", [0]], [125, "x", [125]], [126, "x", [126, 0, 126]], [100, "€", [126, 1, 44]], [
  MAX_FRAMED_LENGTH,
  "€",
  [126, 255, 255]
]])("The frame of %i times %s encodes its length as %j", (count, character, length) => {
  const frame = frameOf(character.repeat(count))
  expect([...frame.subarray(0, 1 + length.length)]).toEqual([0x81, ...length])
  expect(frame.subarray(1 + length.length).toString()).toBe(character.repeat(count))
})
