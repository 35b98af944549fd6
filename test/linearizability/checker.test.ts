// Tests the checker with handwritten histories: which ones it accepts, and how it explains a rejection.
import { assert, describe, it } from "@effect/vitest"
import { isLinearizable } from "./bruteforce.ts"
import { check } from "./checker.ts"
import type { Operation } from "./history.ts"
import { explain, findings } from "./report.ts"
import { until } from "./shrink.ts"
import { ended, lostRead, lostRegister, lostUnregister, none, notThere, ok, seen, taken } from "./support.ts"

type Histories = ReadonlyArray<readonly [what: string, history: ReadonlyArray<Operation>]>

const wrong: Histories = [
  ["a stale read after a deletion", [ok(1, 2, "n1@1"), ended(3, 4), seen(5, 6, "n1@1")]],
  ["a stale read after a takeover was seen", [ok(1, 2, "n1@1"), seen(3, 4, "n2@2"), seen(5, 6, "n1@1")]],
  ["a stale read while the register operation has not returned", [
    ok(1, 9, "n2@2"),
    seen(2, 3, "n2@2"),
    seen(4, 5, "n1@1")
  ]],
  ["a stale read of nothing after another client's read", [lostRegister(1), seen(2, 3, "n1@1"), none(4, 5)]],
  ["a lost registration", [ok(1, 2, "n1@1"), none(3, 4)]],
  ["a lost registration, according to unregister", [ok(1, 2, "n1@1"), notThere(3, 4)]],
  ["a name registered twice", [ok(1, 2, "n1@1"), ok(3, 4, "n2@2")]],
  ["a name registered twice at once", [ok(1, 3, "n1@1"), ok(2, 4, "n2@2")]],
  ["one instance for two registrations", [ok(1, 3, "n1@1"), ok(2, 4, "n1@1")]],
  ["a name registered twice, with one deletion between three registrations", [
    ok(1, 2, "n1@1"),
    ended(3, 10),
    ok(4, 5, "n1@2"),
    ok(6, 7, "n1@3")
  ]],
  ["an epoch lower than the one before", [ok(1, 2, "n1@2"), ended(3, 4), ok(5, 6, "n1@1")]],
  ["an epoch that is repeated", [ok(1, 2, "n1@1"), ended(3, 4), ok(5, 6, "n1@1")]],
  ["an epoch that was used by a takeover", [ok(1, 2, "n1@1"), seen(3, 4, "n2@2"), ended(5, 6), ok(7, 8, "n1@2")]],
  ["one epoch on two nodes", [ok(1, 2, "n1@1"), seen(3, 4, "n2@1")]],
  ["no epoch left for an instance between two", [
    ok(1, 2, "n1@1"),
    ended(3, 4),
    lostRegister(5),
    ended(6, 7),
    ok(8, 9, "n1@2")
  ]],
  ["an unregister that takes effect twice", [ok(1, 2, "n1@1"), ended(3, 4), ended(5, 6)]],
  ["two concurrent unregisters that both succeed", [ok(1, 2, "n1@1"), ended(3, 5), ended(4, 6)]],
  ["an unregister of a name that nobody has", [ended(1, 2)]],
  ["a read of an instance that nobody registered", [seen(1, 2, "n1@1")]],
  ["a read of an instance whose register was rejected", [
    ok(1, 2, "n1@1"),
    taken(3, 4),
    ended(5, 6),
    seen(7, 8, "n2@2")
  ]],
  ["a read of a later instance", [seen(1, 2, "n1@1"), ok(3, 4, "n1@1")]],
  ["a register that is rejected because of a later instance", [taken(1, 2, "n1@1"), ok(3, 4, "n1@1")]],
  ["a read of a later instance of unknown result", [seen(1, 2, "n1@1"), lostRegister(3)]],
  ["a deletion that is seen before it was requested", [ok(1, 2, "n1@1"), none(3, 4), ended(5, 6)]],
  ["two readers who disagree about the order", [
    ok(1, 12, "n3@3"),
    seen(2, 5, "n1@1"),
    seen(3, 6, "n2@2"),
    seen(7, 8, "n2@2"),
    seen(9, 10, "n1@1")
  ]],
  ["a register of unknown result that took effect twice", [lostRegister(1), ended(2, 3), ended(4, 5)]],
  ["an unregister of unknown result that took effect twice", [
    ok(1, 2, "n1@1"),
    lostUnregister(3),
    ok(4, 5, "n1@2"),
    ok(6, 7, "n1@3")
  ]],
  ["a read of unknown result that would be needed as an explanation", [lostRead(1), seen(2, 3, "n1@1")]],
  ["a register that is rejected without an instance", [taken(1, 2)]],
  ["a register that is rejected because of a deleted instance", [ok(1, 2, "n1@1"), ended(3, 4), taken(5, 6, "n1@1")]],
  ["a register that is rejected because of a nonexistent instance", [ok(1, 2, "n1@2"), taken(3, 4, "n2@1")]],
  ["a register that returns the instance of another one", [
    ok(1, 10, "n2@2"),
    seen(2, 3, "n1@1"),
    ended(4, 5),
    ok(6, 7, "n2@2"),
    seen(8, 9, "n2@2")
  ]],
  ["a register that returns an epoch below an earlier one", [ok(1, 2, "n1@5"), ended(3, 4), ok(5, 9, "n1@4")]]
]

const right: Histories = [
  ["an empty history", []],
  ["one registration from start to end", [
    none(1, 2),
    ok(3, 4, "n1@1"),
    seen(5, 6, "n1@1"),
    ended(7, 8),
    none(9, 10),
    notThere(11, 12)
  ]],
  ["a second registration", [ok(1, 2, "n1@1"), ended(3, 4), ok(5, 6, "n2@2"), taken(7, 8, "n2@2")]],
  ["epochs with gaps", [ok(1, 2, "n1@3"), ended(3, 4), ok(5, 6, "n2@9")]],
  ["one of two concurrent registers", [ok(1, 3, "n1@1"), taken(2, 4, "n1@1")]],
  ["the later of two concurrent registers", [taken(1, 4, "n1@1"), ok(2, 3, "n1@1")]],
  ["both of two registers with a deletion between them", [ok(1, 6, "n1@1"), ended(2, 5), ok(3, 4, "n1@2")]],
  ["a read of an instance that is being registered", [ok(1, 4, "n1@1"), seen(2, 3, "n1@1")]],
  ["a read of nothing while an instance is being registered", [ok(1, 4, "n1@1"), none(2, 3)]],
  ["a read of a deleted instance that began before the deletion", [ok(1, 2, "n1@1"), seen(3, 6, "n1@1"), ended(4, 5)]],
  ["reads that return in another order", [ok(1, 2, "n1@1"), seen(3, 6, "n2@2"), seen(4, 5, "n1@1")]],
  ["one of two concurrent unregisters", [ok(1, 2, "n1@1"), ended(3, 5), notThere(4, 6)]],
  ["a takeover without a request", [ok(1, 2, "n1@1"), seen(3, 4, "n2@2"), seen(5, 6, "n1@3")]],
  ["a restart on the same node", [ok(1, 2, "n1@1"), seen(3, 4, "n1@2"), ended(5, 6), ok(7, 8, "n1@3")]],
  ["takeovers that nobody saw", [ok(1, 2, "n1@1"), ended(3, 4), ok(5, 6, "n1@7")]],
  ["a register that is rejected by the instance after a takeover", [
    ok(1, 2, "n1@1"),
    taken(3, 4, "n2@2"),
    seen(5, 6, "n2@2")
  ]],
  ["a register that returns the instance after a takeover", [ok(1, 4, "n2@2"), seen(2, 3, "n1@1")]],
  ["a register that returns after two takeovers, and then a third", [
    ok(1, 6, "n3@3"),
    seen(2, 3, "n1@1"),
    seen(4, 5, "n2@2"),
    seen(7, 8, "n1@4")
  ]],
  ["a register that returns the instance before a takeover", [ok(1, 4, "n1@1"), seen(2, 3, "n2@2")]],
  ["a register that returns an instance that nobody else saw", [
    ok(1, 8, "n2@2"),
    seen(2, 3, "n1@1"),
    ended(4, 5),
    none(6, 7)
  ]],
  ["a registration that ended before its register returned", [ok(1, 6, "n1@1"), ended(2, 3), none(4, 5)]],
  ["a register of unknown result without effect", [lostRegister(1, 2), none(3, 4), ok(5, 6, "n1@1")]],
  ["a register of unknown result with a late effect", [
    lostRegister(1, 2),
    none(3, 4),
    seen(5, 6, "n1@1"),
    taken(7, 8)
  ]],
  ["an unregister of unknown result with a late effect", [
    ok(1, 2, "n1@1"),
    lostUnregister(3, 4),
    seen(5, 6, "n1@1"),
    none(7, 8)
  ]],
  ["an unregister of unknown result without effect", [ok(1, 2, "n1@1"), lostUnregister(3), seen(4, 5, "n1@1")]],
  ["two operations of unknown result, both with an effect", [
    lostRegister(1),
    lostUnregister(2),
    none(3, 4),
    seen(5, 6, "n1@4"),
    none(7, 8)
  ]],
  ["two registers of unknown result with a deletion between", [
    lostRegister(1),
    lostRegister(2),
    ended(3, 4),
    ended(5, 6)
  ]],
  ["an epoch that an operation of unknown result has used", [lostRegister(1), ended(2, 3), ok(4, 5, "n1@2")]],
  ["the earlier of two operations of unknown result", [lostRegister(1), seen(2, 3, "n1@1"), lostRegister(4)]],
  ["two operations of unknown result whose effects are needed later than first possible", [
    lostRegister(1),
    lostUnregister(2),
    ended(3, 8),
    ok(4, 9, "n1@5"),
    none(10, 11),
    seen(12, 13, "n1@6"),
    none(14, 15)
  ]],
  ["operations of unknown result only", [lostRegister(1), lostUnregister(2, 3), lostRead(4, 5), lostRegister(6)]]
]

const tagOf = (history: ReadonlyArray<Operation>): string => check(history)._tag

describe("the linearizability checker rejects", () => {
  it.each(wrong)("%s", (_, history) => {
    assert.strictEqual(tagOf(history), "Violation")
    assert.strictEqual(tagOf([...history].reverse()), "Violation")
    assert.isFalse(isLinearizable(history))
  })
})

describe("the linearizability checker accepts", () => {
  it.each(right)("%s", (_, history) => {
    assert.strictEqual(tagOf(history), "Linearizable")
    assert.strictEqual(tagOf([...history].reverse()), "Linearizable")
    assert.isTrue(isLinearizable(history))
  })

  it("every prefix of an accepted history", () => {
    for (const [what, history] of right) {
      for (let time = 1; time <= 15; time++) {
        assert.strictEqual(tagOf(until(history, time)), "Linearizable", `${what}, until ${time}`)
      }
    }
  })
})

describe("a linearizability verdict", () => {
  it("has the order that it found, with the late effects of unknown operations", () => {
    const [late, before, after] = [lostRegister(1, 2), none(3, 4), seen(5, 6, "n1@1")]
    const verdict = check([late, before, after])
    assert.deepStrictEqual(verdict._tag === "Linearizable" ? verdict.order : [], [before, late, after])
  })

  it("says how far it got, and which operations can't come next", () => {
    const verdict = check([ok(1, 2, "n1@1"), seen(3, 4, "n2@2"), seen(5, 6, "n1@1"), none(7, 8)])
    assert.strictEqual(
      verdict._tag === "Violation" ? explain(verdict.violation) : "",
      `"ant" is not linearizable. This order explains the most:
  [1, 2] client1: register -> Ok n1@1
  [3, 4] client3: whereis -> At n2@2
then the name is held at n2@2 or above, and none of these can come next:
  [5, 6] client5: whereis -> At n1@1`
    )
  })

  it("names the earliest of the operations that can't come next first", () => {
    const [late, first] = [none(3, 6), notThere(4, 5)]
    const verdict = check([ok(1, 2, "n1@1"), late, first])
    assert.deepStrictEqual(verdict._tag === "Violation" ? verdict.violation.stuck : [], [first, late])
  })

  it("is undecided if there are too many states to explore", () => {
    const rivals = Array.from({ length: 8 }, (_, index) => [
      ok(1 + index, 40 + index, `n1@${index + 1}`),
      ended(11 + index, 50 + index),
      seen(21 + index, 60 + index, `n2@${9 + index}`)
    ]).flat()
    const history = [...rivals, seen(70, 71, "n3@1")]
    assert.strictEqual(check(history, { maxStates: 100 })._tag, "Undecided")
    assert.include(findings(history, { maxStates: 100 })[0], "can't be decided: 100 states were not enough for 25")
  })

  it("is separate for each name", () => {
    const bee = [ok(1, 2, "n1@1"), none(7, 8)].map((operation) => ({ ...operation, name: "bee" }))
    const found = findings([ok(3, 4, "n2@1"), ...bee, seen(5, 6, "n2@1")])
    assert.strictEqual(found.length, 1)
    assert.include(found[0], `"bee" is not linearizable`)
    assert.throws(() => check([ok(3, 4, "n2@1"), ...bee]), `"ant" and "bee" as one name`)
  })
})

describe("an invalid history", () => {
  const malformed: Histories = [
    ["two events at time 2", [ok(1, 2, "n1@1"), none(2, 3)]],
    ["returnedAt must be a whole number above invokedAt", [none(4, 3)]],
    ["invokedAt must be a whole number", [none(0.5, 3)]],
    ["an epoch must be a whole number from 1", [ok(1, 2, "n1@0")]],
    ["an epoch must be a whole number from 1", [seen(1, 2, "n1@1.5")]],
    ["an operation that never returned has an unknown result", [{ ...none(1, 2), returnedAt: undefined }]]
  ]
  it.each(malformed)("makes the checker throw: %s", (message, history) => {
    assert.throws(() => check(history), message)
  })
})
