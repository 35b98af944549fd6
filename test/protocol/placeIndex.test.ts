import { expect, it } from "@effect/vitest"
import { EMPTY, FIRST_PLACE, PlaceIndex } from "../../src/protocol/table/placeIndex.ts"
import { times } from "../support/stubs.ts"

it("records with the same hash survive growth, and the removal or move of their neighbours", () => {
  const index = new PlaceIndex()
  const places = times(200, (offset) => FIRST_PLACE + offset)
  for (const place of places) {
    index.add(-1, place)
    if (place % 2 === 0) index.remove(-1, place - 1)
  }
  index.move(-1, 201, 202)
  index.move(-1, 999, 1000)
  const found: Array<number> = []
  for (let place = index.first(-1); place !== EMPTY; place = index.next()) found.push(place)
  expect(found.sort((a, b) => a - b)).toEqual([...places.filter((place) => place % 2 === 0), 202])
  expect(index.first(511)).toEqual(EMPTY)
})
