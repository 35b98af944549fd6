// Nightly only.
// The checker on random histories: compared with brute force, and on longer ones.
import { assert, describe, it } from "@effect/vitest"
import { int } from "../protocol/support.ts"
import type { Dice } from "../support/faultScripts.ts"
import { isLinearizable } from "./bruteforce.ts"
import { check } from "./checker.ts"
import { isUnknown, type Operation, show } from "./history.ts"
import { corrupted, generate, nonsense } from "./generate.ts"
import { balanced, isReading, shrink, until } from "./shrink.ts"
import { diceOf, lostRegister, lostUnregister, none, ok, seen } from "./support.ts"

const TIMEOUT_MS = 120_000
const aSeed = int(0, 2 ** 31 - 1)
const runs = (count: number) => ({ arbitrary: { runs: count }, timeout: TIMEOUT_MS })

const listed = (history: ReadonlyArray<Operation>): string => history.map(show).join("\n")

const small = (dice: Dice): ReadonlyArray<Operation> => {
  const operations = 1 + dice.below(6)
  return generate(dice, { operations, clients: 1 + dice.below(4), unknown: dice.below(3) })
}

const big = { operations: 200, clients: 8, unknown: 10 }

describe("a history of a few operations", () => {
  const agrees = (history: ReadonlyArray<Operation>): boolean => {
    const expected = isLinearizable(history)
    assert.strictEqual(check(history)._tag, expected ? "Linearizable" : "Violation", listed(history))
    return expected
  }

  it.prop("of a registry is accepted, also by brute force", [aSeed], ([seed]) => {
    assert.isTrue(agrees(small(diceOf(seed))))
  }, runs(1000))

  it.prop("with wrong results gets the same verdict as from brute force", [aSeed], ([seed]) => {
    const dice = diceOf(seed)
    let history = small(dice)
    for (let times = 1 + dice.below(3); times > 0; times--) history = corrupted(dice, history)
    agrees(history)
  }, runs(3000))

  it.prop("that is random gets the same verdict as from brute force", [aSeed], ([seed]) => {
    const dice = diceOf(seed)
    agrees(nonsense(dice, 1 + dice.below(6)))
  }, runs(3000))

  it("is generated both valid and invalid often enough for a comparison with brute force", () => {
    const share = (make: (dice: Dice) => ReadonlyArray<Operation>): number =>
      Array.from({ length: 500 }, (_, seed) => agrees(make(diceOf(seed)))).filter((isRight) => isRight).length / 500
    for (const right of [share((dice) => corrupted(dice, small(dice))), share((dice) => nonsense(dice, 3))]) {
      assert.isAbove(right, 0.15)
      assert.isBelow(right, 0.85)
    }
  }, TIMEOUT_MS)
})

describe("a history of 200 operations", () => {
  it.prop("of a registry is accepted after exploring few states", [aSeed], ([seed]) => {
    const dice = diceOf(seed)
    const history = generate(dice, { ...big, clients: 5 + dice.below(6), unknown: dice.below(20) })
    const verdict = check(history)
    assert.strictEqual(verdict._tag, "Linearizable", `seed ${seed}`)
    assert.isBelow(verdict.states, 20_000, `seed ${seed}`)
  }, runs(200))

  it("with one wrong result is always decided, and rejected more often if there are fewer explanations", () => {
    const rejected = (clients: number, unknown: number): number => {
      const verdicts = Array.from({ length: 200 }, (_, seed) => {
        const dice = diceOf(seed)
        return check(corrupted(dice, generate(dice, { operations: 200, clients, unknown })))._tag
      })
      assert.notInclude(verdicts, "Undecided")
      return verdicts.filter((tag) => tag === "Violation").length / verdicts.length
    }
    assert.isAbove(rejected(2, 0), 0.85)
    assert.isAbove(rejected(4, 2), 0.7)
    assert.isAbove(rejected(8, 10), 0.5)
  }, TIMEOUT_MS)
})

describe("shrinking a history", () => {
  it.prop("never turns a valid history into an invalid one", [aSeed], ([seed]) => {
    const dice = diceOf(seed)
    const history = dice.chance(0.5)
      ? small(dice)
      : generate(dice, { operations: 12, clients: 3, unknown: dice.below(4) })
    if (check(history)._tag !== "Linearizable") assert.fail(listed(history))
    const times = history.map(({ returnedAt }) => returnedAt).filter((time) => time !== undefined)
    const smaller = [
      ...times.map((time) => until(history, time)),
      ...history.filter(isReading).map((reading) => history.filter((operation) => operation !== reading)),
      ...balanced(history).map((stretch) => history.filter((operation) => !stretch.has(operation)))
    ]
    for (const left of smaller) {
      assert.strictEqual(check(left)._tag, "Linearizable", `${listed(history)}\nbut not\n${listed(left)}`)
    }
  }, runs(1000))

  it.prop(
    "keeps an invalid history invalid, and leaves no needless read unless a result is unknown",
    [aSeed],
    ([seed]) => {
      const dice = diceOf(seed)
      const history = corrupted(dice, small(dice))
      const least = shrink(history)
      if (isLinearizable(history)) return assert.strictEqual(least, history)
      assert.isFalse(isLinearizable(least), listed(least))
      const names = new Set(history.map(({ client, invokedAt }) => `${client} ${invokedAt}`))
      for (const operation of least) assert.isTrue(names.has(`${operation.client} ${operation.invokedAt}`))
      for (const reading of least.filter((one) => isReading(one))) {
        assert.isTrue(isLinearizable(least.filter((one) => one !== reading)) || least.some(isUnknown), listed(least))
      }
    },
    runs(500)
  )

  it("leaves a median of at most 20 of 200 operations", () => {
    const sizes = Array.from({ length: 40 }, (_, seed) => {
      const dice = diceOf(seed)
      const history = corrupted(dice, generate(dice, { ...big, unknown: 3 }))
      return check(history)._tag === "Violation" ? [shrink(history).length] : []
    }).flat().sort((a, b) => a - b)
    assert.isAbove(sizes.length, 20)
    assert.isAtMost(sizes[sizes.length >> 1]!, 20, sizes.join())
  }, TIMEOUT_MS)

  it("leaves a stale read and the operation that makes it stale", () => {
    const [first, stale] = [seen(8, 9, "n2@3"), seen(10, 11, "n1@2")]
    const whole = [none(1, 2), ok(3, 4, "n1@1"), lostUnregister(5), seen(6, 7, "n1@2"), first, stale, none(12, 13)]
    assert.deepStrictEqual(shrink(whole), [ok(3, 4, "n1@1"), first, stale])
  })

  it("keeps an operation that explains the result of another", () => {
    const [lost, end, stale] = [lostRegister(1), { ...ok(2, 3, "n1@1") }, none(6, 7)]
    assert.deepStrictEqual(shrink([lost, seen(4, 5, "n1@1"), stale]), [lost, seen(4, 5, "n1@1"), stale])
    assert.deepStrictEqual(shrink([lost, end, stale]), [end, stale])
  })
})
