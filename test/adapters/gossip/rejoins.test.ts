// PROTOCOL R11: whether a node that rejoins is the last one that has had the cluster's data.
import { assert, it } from "@effect/vitest"
import { Rejoins } from "../../../adapters/gossip/joining/rejoins.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"

const member = (id: string, life: number, more?: Partial<MemberRecord>): MemberRecord => ({
  ...{ id, life, boot: 1, incarnation: 0, status: "alive", address: id, synced: true, labels: {}, hash: 0 },
  ...more
})

it.each([
  ["both have rejoined", true, member("c", 1), 500],
  ["both have rejoined long before", false, member("c", 1), 5000],
  ["one has stayed", false, member("c", 0), 500],
  ["one has left", true, member("c", 0, { status: "left" }), 500],
  ["one is not synced", true, member("c", 0, { synced: false }), 500]
])(
  "a node decides whether it is the last to rejoin if, of two others, %s (expected: %s)",
  (_, isLast, other, sinceMs) => {
    const rejoins = new Rejoins(() => 0, 1000)
    const others = [member("b", 1), other]
    for (const one of others) rejoins.record(one)
    assert.strictEqual(rejoins.haveAllRejoined(others, sinceMs), isLast)
  }
)
