// The rules of names in etcd, one by one.
import { assert, describe, it } from "@effect/vitest"
import { KeyLayout } from "../../../../src/membership/strict/keyLayout.ts"
import {
  type KnownName,
  type NamePlan,
  type NameRequest,
  planFor
} from "../../../../src/membership/strict/nameRules.ts"

const layout = new KeyLayout("test/")
const EPOCH = 7_000_000

const held = (holder: string, isNew = false): KnownName => ({
  record: { _tag: "Held", holder, epoch: EPOCH, isNew },
  revision: 5
})

const plan = (known: KnownName | undefined, wish: NameRequest): NamePlan =>
  planFor(
    {
      layout,
      self: "a#1",
      isLiving: (section) => section !== "gone#1",
      known: (name) => name === "ant" ? known : undefined,
      revision: () => 6
    },
    "ant",
    wish
  )

const becomes = (made: NamePlan) => made._tag === "Write" ? made.becomes : made._tag

describe("the rules for names in a store", () => {
  it("a name that is handed over belongs to the new instance, at a new epoch", () => {
    const passed = plan(held("a#1"), { _tag: "Pass", to: "b#1", epoch: EPOCH })
    assert.deepStrictEqual(becomes(passed), { _tag: "Held", holder: "b#1", epoch: EPOCH + 1, isNew: false })
  })

  it("a released name keeps its epoch", () => {
    const given = plan(held("a#1"), { _tag: "Pass", to: "", epoch: EPOCH })
    assert.deepStrictEqual(becomes(given), { _tag: "Held", holder: "", epoch: EPOCH, isNew: false })
  })

  it("only the node that holds a name can hand it over", () => {
    assert.strictEqual(becomes(plan(held("b#1"), { _tag: "Pass", to: "c#1", epoch: EPOCH })), "Nothing")
  })

  it("a name can be taken only from a lost node, and gets an epoch above all of that node's", () => {
    const wish = { _tag: "Hold", epoch: EPOCH, isNew: true } as const
    assert.strictEqual(becomes(plan(held("b#1"), wish)), "Refused")
    const taken = becomes(plan(held("gone#1"), wish))
    assert.isTrue(typeof taken === "object" && taken._tag === "Held" && taken.epoch > EPOCH + 1)
  })
})
