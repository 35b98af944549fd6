// A timer fires at least once, and its turn commits once.
import { assert, describe, it } from "@effect/vitest"
import { Account, AccountCluster, NAME, Plain, Sleeper } from "./accounts.ts"

describe("a one-shot timer", () => {
  it.each([Account, Plain])("fires again if its node is lost during its handler, for $name", async (type) => {
    const books = await new AccountCluster().open(type)
    await books.done("b", "after 100 sleep 1000;+rang")
    await books.cluster.until("its handler runs", () => books.count("sleep 1000") === 1)
    await books.cluster.pass(200)
    books.cluster.world.crash("a")
    await books.cluster.pass(8000)
    assert.deepStrictEqual([await books.lines("b"), books.count("sleep 1000")], [["rang"], 2])
  })

  it.each([Account, Plain])("whose message waits when its process moves is handled once, for $name", async (type) => {
    const books = await new AccountCluster().open(type)
    await books.done("b", "after 100 +rang")
    books.cluster.begin("b", (bank) => books.client(bank).Do({ steps: ["sleep 500"] }))
    await books.cluster.pass(300)
    await books.cluster.ended(books.cluster.moving(NAME, "b", "a"))
    await books.cluster.pass(2000)
    assert.deepStrictEqual([await books.lines("b"), books.count("+rang")], [["rang"], 1])
  })

  it("that has fired on one side of a partition is not brought back by the merge", async () => {
    const books = await new AccountCluster({ merges: true }).open()
    await books.done("a", "after 1000 +rang")
    books.cluster.world.hold("a", true)
    await books.cluster.until("the next copy has handled it", () => books.count("+rang") === 1)
    await books.cluster.pass(500)
    books.cluster.world.hold("a", false)
    await books.cluster.untilLasting("one copy is left", () => books.cluster.running().length === 1, 3000)
    assert.deepStrictEqual(await books.lines("b"), ["rang"])
  })
})

describe("a timer whose handler dies", () => {
  it("is tried again after growing pauses, and its process doesn't exceed the restart limit", async () => {
    const books = await new AccountCluster({ durable: false }).open(Account, ["a"])
    await books.done("a", "after 100 +rang;flaky")
    const pauses: Array<number> = []
    for (let tries = 1; tries <= 5; tries++) {
      pauses.push(await books.cluster.until("it", () => books.count("flaky") === tries))
    }
    assert.deepStrictEqual(pauses.slice(1).map((ms) => Math.round(ms / 1000)), [1, 2, 4, 8])
    books.isFlaky = false
    await books.cluster.pass(17_000)
    assert.deepStrictEqual([await books.lines("a"), books.told("GivenUp")], [["rang"], []])
  })

  it.each(["a restart of its node", "a reset"])(
    "seven times is reported and kept, and can fire again later (after %s)",
    async (how) => {
      const books = await new AccountCluster().open(Account, ["a"])
      await books.done("a", "after 100 +rang;flaky")
      await books.cluster.pass(100_000)
      assert.strictEqual(books.count("flaky"), 7)
      assert.match(books.told("TimerFailed").join("|"), /^has crashed its process 7 times. It is kept[^|]*$/)
      books.isFlaky = false
      await (how === "a reset" ? books.cluster.get("a", (bank) => bank.reset(NAME)) : books.restart())
      await books.cluster.until("it has fired", () => books.count("flaky") === 8)
      // a read doesn't wait for the turn, but the next message does
      await books.done("a", "sleep 0")
      assert.deepStrictEqual(await books.lines("a"), ["rang"])
    }
  )

  it('is dropped and reported if the process has no "eachCall" snapshots', async () => {
    const books = await new AccountCluster({ durable: false }).open(Plain, ["a"])
    await books.done("a", "after 100 die")
    await books.cluster.pass(5000)
    assert.strictEqual(books.count("die"), 1)
    assert.match(books.told("TimerFailed").join(), /is dropped/)
  })
})

it.each([Account, Plain])("a timer whose handler fails with an error is reported once ($name)", async (type) => {
  const books = await new AccountCluster().open(type, ["a"])
  await books.done("a", "after 100 +rang;fail")
  await books.cluster.pass(60_000)
  assert.deepStrictEqual(await books.lines("a"), ["rang"])
  assert.match(books.told("TimerFailed").join("|"), /^was answered with an error[^|]*declined[^|]*$/)
})

describe("a sleeping process", () => {
  it("gets one message for each period of a repeated timer, and none when a call wakes it", async () => {
    const books = await new AccountCluster().open(Sleeper, ["a"])
    await books.done("a", "every 40000 +tick")
    await books.cluster.until("it is asleep", () => books.cluster.running().length === 0)
    await books.cluster.pass(90_000)
    assert.deepStrictEqual(await books.lines("a"), ["tick", "tick"])
    await books.cluster.pass(1000)
    assert.strictEqual(books.count("+tick"), 2)
  })

  it.each(["after", "every"])(
    "gets the message of an overdue timer once, although init sets the timer again (by %s)",
    async (verb) => {
      const books = await new AccountCluster().open(Sleeper, ["a"], [`${verb} 40000 +rang`])
      await books.cluster.pass(5000)
      await books.restart(100_000)
      await books.cluster.pass(3000)
      assert.deepStrictEqual(await books.lines("a"), ["rang"])
    }
  )

  it("keeps the phase of a repeated timer that init sets at each wake-up", async () => {
    const books = await new AccountCluster().open(Sleeper, ["a"], ["every 40000 +tick"])
    for (let calls = 0; calls < 9; calls++) {
      await books.cluster.pass(10_000)
      await books.done("a")
    }
    assert.deepStrictEqual(await books.lines("a"), ["tick", "tick"])
  })
})
