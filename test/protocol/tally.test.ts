// A counter that survives splits: each increment counts once, however copies merge.
import { assert, describe, it } from "@effect/vitest"
import { Equal } from "effect"
import { inspect, isDeepStrictEqual } from "node:util"
import { Tally } from "@sworm/sworm"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { continuityOf, withContinuityOf } from "../../src/model/hosted/continuityOf.ts"

const token = (epoch: number, node = "a") => ({ epoch, node, boot: 1 })

describe("a tally", () => {
  it("counts up and down", () => {
    const counted = [5, -2, 0, 1.5].reduce((tally, by) => Tally.add(token(1), by)(tally), Tally.empty)
    assert.strictEqual(Tally.total(counted), 4.5)
    assert.strictEqual(Tally.total(Tally.empty), 0)
  })

  it("counts once what both instances had before a partition, even if they merge twice", () => {
    const before = Tally.add(token(1), 10)(Tally.empty)
    const one = Tally.add(token(1), 1)(before)
    const other = Tally.add(token(2, "b"), -2)(before)
    const merged = Tally.merge(one, other)
    assert.strictEqual(Tally.total(merged), 9)
    assert.deepStrictEqual(Tally.merge(merged, other), merged)
    assert.strictEqual(Tally.total(Tally.merge(other, one)), 9)
  })

  it("has the right total after random histories of moves, partitions and merges", () => {
    for (let seed = 1; seed <= 200; seed++) {
      const random = seededRandom(seed)
      const pick = (below: number): number => Math.floor(random() * below)
      let epoch = 1
      /** No copy ends before it has been merged: its counts would be lost with it. */
      const copies = [{ token: token(epoch), state: Tally.empty }]
      let counted = 0
      for (let step = 0; step < 60; step++) {
        const copy = copies[pick(copies.length)]!
        const what = pick(10)
        if (what < 6) {
          const by = pick(9) - 4
          copy.state = Tally.add(copy.token, by)(copy.state)
          counted += by
        } else if (what < 7) copy.token = token(++epoch, `n${pick(3)}`)
        else if (what < 9) copies.push({ token: token(++epoch, `n${pick(3)}`), state: copy.state })
        else if (copies.length > 1) {
          const other = copies.find((one) => one !== copy)!
          copies.splice(copies.indexOf(other), 1)
          copy.state = Tally.merge(copy.state, other.state)
          copy.token = token(++epoch, copy.token.node)
        }
      }
      const all = copies.map(({ state }) => state).reduce(Tally.merge)
      assert.strictEqual(Tally.total(all), counted, `seed ${seed}`)
    }
  })

  it("keeps one entry for each node while the state continues, even if some nodes identify instances by epoch", () => {
    const nodes = ["a", "b", "c", "old"]
    for (let seed = 1; seed <= 200; seed++) {
      const random = seededRandom(seed)
      const pick = (below: number): number => Math.floor(random() * below)
      let epoch = 0
      let lives = 1
      const copyAt = (node: string, life: number, state: Tally.Tally) => {
        const plain = token(++epoch, node)
        return { node, life, state, token: node === "old" ? plain : withContinuityOf({ continuity: life }, plain) }
      }
      let copies = [copyAt("a", lives, Tally.empty)]
      let counted = 0
      for (let step = 0; step < 100; step++) {
        const copy = copies[pick(copies.length)]!
        const others = copies.filter((one) => one !== copy)
        const free = nodes.filter((node) => copies.every((one) => one.node !== node))
        const what = pick(10)
        if (what < 5) {
          const by = pick(9) - 4
          copy.state = Tally.add(copy.token, by)(copy.state)
          counted += by
        } else if (what < 8 && free.length > 0) {
          copies = [...others, copyAt(free[pick(free.length)]!, copy.life, copy.state)]
        } else if (what < 9 && free.length > 0) copies.push(copyAt(free[0]!, ++lives, copy.state))
        else if (others.length > 0) {
          const [other, ...rest] = others
          copies = [...rest, copyAt(copy.node, copy.life, Tally.merge(copy.state, other!.state))]
        }
      }
      const all = copies.map(({ state }) => state).reduce(Tally.merge)
      assert.strictEqual(Tally.total(all), counted, `seed ${seed}`)
      const named = Object.keys(all).filter((copy) => copy.startsWith("since "))
      assert.isAtMost(named.length, 3 * lives)
    }
  })

  it("doesn't store, compare or copy the state lineage of a token", () => {
    const plain = token(1)
    const known = withContinuityOf({ continuity: 7 }, token(1))
    assert.deepStrictEqual([continuityOf(known), continuityOf({ ...known }), continuityOf(plain)], [
      7,
      undefined,
      undefined
    ])
    assert.isTrue(Equal.equals(known, plain) && isDeepStrictEqual(known, plain))
    assert.strictEqual(inspect(known, { showHidden: true }), inspect(plain, { showHidden: true }))
  })
})
