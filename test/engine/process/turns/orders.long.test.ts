// Only an explicit command deletes a stored state: no fault, timeout or limit does.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Account, AccountCluster, NAME, textOf } from "./accounts.ts"

const crashOften = async (books: AccountCluster, id: string): Promise<void> => {
  for (let times = 0; times < 4; times++) await books.do(id, "+half", "die")
  await books.cluster.pass(50)
}

describe("a process whose state is in the store", () => {
  it("waits for the store however long the outage lasts", async () => {
    const books = await new AccountCluster().open(Account, ["a"])
    await books.done("a", "+kept")
    await books.cluster.pass(500)
    books.stores.cut.add("all")
    await books.restart()
    const error = Exit.findErrorOption(await books.do("a", "+early"))
    assert.propertyVal(error._tag === "Some" && error.value, "code", "StoreUnavailable")
    await books.cluster.pass(60_000)
    assert.match(textOf(await books.do("a", "+late")), /StoreUnavailable.*it is away/s)
    books.stores.cut.clear()
    assert.deepStrictEqual([await books.lines("a"), books.told("StateLost")], [["kept"], []])
  })

  it("waits if that state is damaged, and only `reset` starts it from its args", async () => {
    const books = await new AccountCluster().open(Account, ["a"])
    await books.done("a", "+kept")
    await Effect.runPromise(books.stores.snapshots.put("Bank", NAME, Uint8Array.of(1, 2, 3)))
    await books.restart()
    assert.match(textOf(await books.do("a", "+over")), /unexpected data instead of a snapshot/)
    assert.deepStrictEqual(await Effect.runPromise(books.stores.snapshots.get("Bank", NAME)), Uint8Array.of(1, 2, 3))
    await books.cluster.get("a", (bank) => bank.reset(NAME))
    assert.deepStrictEqual(await books.do("a", "+anew"), Exit.succeed(["anew"]))
  })
})

describe("a durable process that exceeds its restart limit", () => {
  it("rejects calls during a pause, is listed, and continues with its state and timers", async () => {
    const books = await new AccountCluster().open()
    await books.done("b", "+kept", "after 500 +rang")
    await crashOften(books, "b")
    assert.match(textOf(await books.do("b", "+refused")), /crashed too often, and pauses.*boom/s)
    const givenUp = () => books.cluster.get("b", (bank) => bank.givenUp)
    assert.deepStrictEqual((await givenUp()).map(({ name }) => name), [NAME])
    await books.cluster.pass(1500)
    assert.deepStrictEqual([await books.lines("b"), await givenUp()], [["kept", "rang"], []])
  })

  it("pauses twice as long each time, up to a minute", async () => {
    const books = await new AccountCluster().open(Account, ["a"])
    const pauses = () => books.events.flatMap((event) => event._tag === "GivenUp" ? [event.pauseMs! / 1000] : [])
    for (let times = 0; times < 8; times++) {
      await crashOften(books, "a")
      await books.cluster.pass(1000 * pauses().at(-1)!)
    }
    assert.deepStrictEqual(pauses(), [1, 2, 4, 8, 16, 32, 60, 60])
  })
})

describe("`reset` of a durable process that has crashed too often", () => {
  it.each([[false, ["kept"]], [true, []]])(
    "restarts the process, and keeps its state unless dropState is set (dropState: %s, state: %j)",
    async (dropState, lines) => {
      const books = await new AccountCluster().open()
      await books.done("b", "+kept")
      await crashOften(books, "b")
      const sinceMs = books.cluster.nowMs
      await books.cluster.get("b", (bank) => bank.reset(NAME, { dropState }))
      assert.deepStrictEqual(await books.lines("b"), lines)
      assert.isBelow(books.cluster.nowMs - sinceMs, 500)
    }
  )
})
