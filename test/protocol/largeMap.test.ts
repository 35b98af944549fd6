import { expect, it } from "@effect/vitest"
import { LargeMap } from "../../src/protocol/table/largeMap.ts"

it("changes before, during and after the map's division into parts are all kept", () => {
  const [map, model] = [new LargeMap<{ name: string }>(1), new Map<string, { name: string }>()]
  for (let step = 0; step < 60_000; step++) {
    const name = String(step % 50 < 2 ? Math.floor(step / 25) + step % 50 : step)
    if (step % 50 === 0) {
      expect(map.delete(name)).toEqual(model.delete(name))
    } else map.set(model.set(name, { name }).get(name)!)
  }
  expect([map.size, [...map.values()].length]).toEqual([model.size, model.size])
  expect([...model.values()].every((value) => map.get(value.name) === value && map.delete(value.name))).toEqual(true)
  map.set({ name: "again" })
  expect([map.size, map.has("again"), map.delete("missing")]).toEqual([1, true, false])
})
