import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeInParts } from "../../../adapters/yjs/serverProtocol.ts"
import { PART_BYTES } from "../../../adapters/yjs/protocol.ts"

const requestsFor = (length: number, key?: string) => {
  const requests: Array<object> = []
  Effect.runSync(
    writeInParts(
      new Uint8Array(length),
      key,
      ({ bytes, ...rest }) => Effect.sync(() => void requests.push({ ...rest, length: bytes.length }))
    )
  )
  return requests
}

it("An update that fits into one part is written whole", () => {
  expect(requestsFor(PART_BYTES)).toEqual([{ length: PART_BYTES }])
})

it("The parts of a larger update are numbered, and always have a key", () => {
  expect(requestsFor(PART_BYTES + 1, "mine")).toMatchObject(
    [0, 1].map((index) => ({ key: "mine", part: { index, count: 2 } }))
  )
  expect(requestsFor(PART_BYTES + 1)[1]).toMatchObject({ key: expect.any(String), length: 1 })
})
