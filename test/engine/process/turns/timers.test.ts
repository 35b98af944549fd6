// A timer fires at least once, and its turn commits once.
import { assert, describe, it } from "@effect/vitest"
import { Account, Books, NAME, Periodic, Plain, Sleeper } from "./accounts.ts"

describe("a single timer", () => {
  it.each([Account, Plain])("fires again if its node is lost during its handler, for $name", async (type) => {
    const books = await new Books().open(type)
    await books.done("b", "after 100 sleep 1000;+rang")
    await books.town.until("its handler runs", () => books.count("sleep 1000") === 1)
    await books.town.pass(200)
    books.town.world.crash("a")
    await books.town.pass(8000)
    assert.deepStrictEqual([await books.lines("b"), books.count("sleep 1000")], [["rang"], 2])
  })

  it.each([Account, Plain])("whose message waits when its process moves is handled once, for $name", async (type) => {
    const books = await new Books().open(type)
    await books.done("b", "after 100 +rang")
    books.town.begin("b", (bank) => books.client(bank).Do({ steps: ["sleep 500"] }))
    await books.town.pass(300)
    await books.town.ended(books.town.moving(NAME, "b", "a"))
    await books.town.pass(2000)
    assert.deepStrictEqual([await books.lines("b"), books.count("+rang")], [["rang"], 1])
  })

  it("that one side of a split has consumed is not brought back by the merge", async () => {
    const books = await new Books({ merges: true }).open()
    await books.done("a", "after 1000 +rang")
    books.town.world.hold("a", true)
    await books.town.until("the next copy has handled it", () => books.count("+rang") === 1)
    await books.town.pass(500)
    books.town.world.hold("a", false)
    await books.town.untilLasting("one copy is left", () => books.town.running().length === 1, 3000)
    assert.deepStrictEqual(await books.lines("b"), ["rang"])
  })
})

describe("a timer whose handler dies", () => {
  it("is tried again after growing pauses, which don't count towards the restart limit", async () => {
    const books = await new Books({ names: "memory" }).open(Account, ["a"])
    await books.done("a", "after 100 +rang;flaky")
    const pauses: Array<number> = []
    for (let tries = 1; tries <= 5; tries++) {
      pauses.push(await books.town.until("it", () => books.count("flaky") === tries))
    }
    assert.deepStrictEqual(pauses.slice(1).map((ms) => Math.round(ms / 1000)), [1, 2, 4, 8])
    books.isFlaky = false
    await books.town.pass(17_000)
    assert.deepStrictEqual([await books.lines("a"), books.told("GivenUp")], [["rang"], []])
  })

  it.each(["a restart of its node", "a reset"])("seven times is reported and kept, and fires after %s", async (how) => {
    const books = await new Books().open(Account, ["a"])
    await books.done("a", "after 100 +rang;flaky")
    await books.town.pass(200_000)
    assert.strictEqual(books.count("flaky"), 7)
    assert.match(books.told("TimerFailed").join("|"), /^has crashed its process 7 times. It is kept[^|]*$/)
    books.isFlaky = false
    await (how === "a reset" ? books.town.get("a", (bank) => bank.reset(NAME)) : books.restart())
    await books.town.until("it has fired", () => books.count("flaky") === 8)
    // a read doesn't wait for the turn, but the next message does
    await books.done("a", "sleep 0")
    assert.deepStrictEqual(await books.lines("a"), ["rang"])
  })

  it('is dropped and reported, without "eachCall"', async () => {
    const books = await new Books().open(Plain, ["a"])
    await books.done("a", "after 100 die")
    await books.town.pass(5000)
    assert.strictEqual(books.count("die"), 1)
    assert.match(books.told("TimerFailed").join(), /is dropped/)
  })
})

it.each([Account, Plain])("a timer of $name whose handler fails with an error is reported once", async (type) => {
  const books = await new Books().open(type, ["a"])
  await books.done("a", "after 100 +rang;fail")
  await books.town.pass(60_000)
  assert.deepStrictEqual(await books.lines("a"), ["rang"])
  assert.match(books.told("TimerFailed").join("|"), /^was answered with an error[^|]*declined[^|]*$/)
})

describe.each([Sleeper, Periodic])("a durable name of $name that is asleep", (type) => {
  it("gets one message for each period of a repeated timer, and none when a call wakes it", async () => {
    const books = await new Books().open(type, ["a"])
    await books.done("a", "every 40000 +tick")
    await books.town.until("it is asleep", () => books.town.running().length === 0)
    await books.town.pass(90_000)
    assert.deepStrictEqual(await books.lines("a"), ["tick", "tick"])
    await books.town.pass(1000)
    assert.strictEqual(books.count("+tick"), 2)
  })

  it.each(["after", "every"])("gets an overdue message once, although init sets the timer by %s", async (verb) => {
    const books = await new Books().open(type, ["a"], [`${verb} 40000 +rang`])
    await books.town.pass(5000)
    await books.restart(100_000)
    await books.town.pass(3000)
    assert.deepStrictEqual(await books.lines("a"), ["rang"])
  })

  it("keeps the phase of a repeated timer that init sets at each wake-up", async () => {
    const books = await new Books().open(type, ["a"], ["every 40000 +tick"])
    for (let calls = 0; calls < 9; calls++) {
      await books.town.pass(10_000)
      await books.done("a")
    }
    assert.deepStrictEqual(await books.lines("a"), ["tick", "tick"])
  })
})
