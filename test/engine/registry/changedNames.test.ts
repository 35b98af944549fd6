import { assert, describe, it } from "@effect/vitest"
import { ChangedNames } from "../../../src/node/directory/changedNames.ts"
import { NameSlot } from "../../../src/node/directory/nameSlot.ts"

describe("the queue of changed names", () => {
  it("returns names in the order of their last changes, even if they fill many internal blocks", () => {
    const queue = new ChangedNames()
    const slots = Array.from({ length: 5000 }, (_, i) => new NameSlot("Things", `thing-${i}`))
    slots.forEach((slot, at) => queue.push(slot, at))
    // each third one changes again
    const later = slots.filter((_, at) => at % 3 === 0)
    for (const slot of later) {
      slot.set("1/a", undefined)
      queue.push(slot, 5000)
    }
    const taken: Array<NameSlot> = []
    let lastMs = 0
    for (let left = queue.size; left > 0; left--) {
      assert.strictEqual(queue.size, left)
      assert.isAtLeast(queue.oldestMs, lastMs)
      lastMs = queue.oldestMs
      const slot = queue.take()
      if (slot !== undefined) taken.push(slot)
    }
    assert.deepStrictEqual(
      taken.map(({ name }) => name),
      [...slots.filter((_, at) => at % 3 !== 0), ...later].map(({ name }) => name)
    )
    assert.strictEqual(queue.oldestMs, Infinity)
    assert.isUndefined(queue.take())
  })
})
