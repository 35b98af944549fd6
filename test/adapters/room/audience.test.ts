// The search for a connection in the audience of an event.
import { assert, it } from "vitest"
import { isInAudience, sortedIds } from "../../../adapters/room/protocol.ts"

it("an event's audience matches exactly the listed ids, in any order and number", () => {
  const ids = [10, 9, 100, 2 ** 40, 9, 1, 11]
  for (let length = 0; length <= ids.length; length++) {
    const listed = ids.slice(0, length)
    for (const id of [...ids, 0, 50, 2 ** 41]) {
      assert.strictEqual(isInAudience({ seq: 1, to: sortedIds(listed) }, id), listed.includes(id))
      assert.strictEqual(isInAudience({ seq: 1, except: sortedIds(listed) }, id), !listed.includes(id))
    }
  }
})

it("matching an audience reads fewer than 20 times as many ids for 10 times as many clients", () => {
  const readsFor = (clients: number): number => {
    const ids = Array.from({ length: clients }, (_, at) => at)
    let reads = 0
    const to = new Proxy(ids, { get: (target, key) => (reads++, Reflect.get(target, key)) })
    assert.isTrue(ids.every((id) => isInAudience({ seq: 1, to }, id)))
    return reads
  }
  assert.isBelow(readsFor(3000), 20 * readsFor(300))
})
