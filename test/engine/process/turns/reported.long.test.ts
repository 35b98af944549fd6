// What a conflict drops is reported, and nothing is reported as lost that is stored.
import { assert, describe, it } from "@effect/vitest"
import { Account, AccountCluster, type BankOptions, NAME, Periodic, Plain, type Type } from "./accounts.ts"
import { steerOnAllSides } from "../../support.ts"

const inMemory = (merges = false): AccountCluster =>
  new AccountCluster({ merges, durable: false, placement: steerOnAllSides })

const split = async (books: AccountCluster): Promise<void> => {
  await books.cluster.part(["a"], ["b"])
  await books.cluster.until("it runs twice", () => books.cluster.whereis("b", NAME) === "b")
}

const heal = async (books: AccountCluster): Promise<void> => {
  await books.cluster.heal()
  await books.cluster.untilLasting(
    "one is left",
    () => books.cluster.running().length === 1 && books.cluster.isAgreed()
  )
}

describe("resolving a conflict between two instances", () => {
  const dropped = (books: AccountCluster): ReadonlyArray<string> =>
    books.events.flatMap((event) => event._tag === "TimerDropped" ? [`${event.timer} of ${event.ref.name}`] : [])

  it.each([[Account, false], [Account, true], [Periodic, false], [Plain, true]] as const)(
    "reports each dropped timer once (case %#)",
    async (type, merges) => {
      const books = await inMemory(merges).open(type)
      await books.done("a", "+both")
      await books.cluster.pass(500)
      await split(books)
      for (const id of ["a", "b"]) await books.done(id, `+${id}`, `after 20000 +rang-${id}`)
      await heal(books)
      await books.cluster.pass(20_000)
      assert.strictEqual(books.count("+rang-a") + books.count("+rang-b"), 1)
      assert.deepStrictEqual(dropped(books), [`t of ${NAME}`])
    }
  )

  it.each([Account, Plain])("doesn't report a timer that both instances have, for $name", async (type) => {
    const books = await inMemory().open(type, ["a", "b"], ["every 60000 +tick"])
    await books.done("a", "+both")
    await split(books)
    for (const id of ["a", "b"]) await books.done(id, `+${id}`)
    await heal(books)
    assert.deepStrictEqual(dropped(books), [])
  })

  it("doesn't report a timer that the other instance has cancelled", async () => {
    const books = await inMemory(true).open()
    await books.done("a", "after 60000 +rang")
    await split(books)
    await books.done("a", "+a", "cancel")
    await books.done("b", "+b")
    await heal(books)
    assert.deepStrictEqual(dropped(books), [])
  })
})

describe("a state whose node and replica are behind a partition", () => {
  const apart = async () => {
    const books = await inMemory().open(Account, ["a", "b"])
    await books.done("a", "+kept")
    await books.cluster.form("c")
    await books.cluster.pass(1000)
    const { keptBy } = await books.cluster.get("a", (bank) => bank.explain(NAME))
    const alone = keptBy.includes("b") ? "c" : "b"
    await books.cluster.part(["a", ...keptBy], [alone])
    await books.cluster.until("it runs twice", () => books.cluster.whereis(alone, NAME) === alone)
    return { alone, books, keepers: ["a", ...keptBy] }
  }

  it("is reported as unreachable, and not as lost", async () => {
    const { alone, books } = await apart()
    await heal(books)
    assert.deepStrictEqual([await books.lines(alone), books.told("StateLost")], [["kept"], []])
    assert.lengthOf(books.told("StateUnreachable"), 1)
  })

  it("is reported as lost once both nodes have restarted", async () => {
    const { books, keepers } = await apart()
    for (const id of keepers) books.cluster.world.crash(id)
    await books.cluster.pass(5000)
    assert.deepStrictEqual(books.told("StateLost"), [])
    books.cluster.world.network.heal()
    await books.cluster.form(...keepers)
    await books.cluster.pass(2000)
    assert.lengthOf(books.told("StateLost"), 1)
  })
})

describe("a node that leaves while no other has room", () => {
  const opened = async (options: BankOptions, type: Type, ids: ReadonlyArray<string>) => {
    let isFull = false
    const memory =
      (id: string) => () => [{ of: "heap", usedBytes: isFull && id !== "a" ? 9e8 : 0, limitBytes: 1e9 } as const]
    const books = await new AccountCluster({ ...options, cluster: { memory } }).open(type, ids)
    const leave = async (afterMs = 3000): Promise<ReadonlyArray<string>> => {
      isFull = true
      await books.cluster.pass(afterMs)
      await books.cluster.leave("a")
      return books.told("StateLost")
    }
    return { books, leave }
  }

  it.each([[Account, 0], [Plain, 1]] as const)(
    "reports a state as lost only if it can't be restored from the store (case %#)",
    async (type, count) => {
      const { leave } = await opened({ durable: type === Account }, type, ["a", "b"])
      assert.lengthOf(await leave(), count)
    }
  )

  it.each([3250, 3500, 3750])(
    "reports a state that the full node may have fetched in vain (after %i ms)",
    async (ms) => {
      const { leave } = await opened({ durable: false }, Plain, ["a", "b"])
      assert.lengthOf(await leave(ms), 1)
    }
  )
})

describe("an instance whose state is too large to be sent after a partition", () => {
  it("has its last snapshot merged, and nothing is lost", async () => {
    const settings = { maxStateBytes: 64 * 1024, settleTimeout: "3 seconds" } as const
    const books = new AccountCluster({ merges: true, cluster: { settings } })
    await books.open(Account, ["a", "b", "c"])
    await books.done("a", "+both")
    await books.cluster.part(["a"], ["b", "c"])
    await books.done("b", `+${"x".repeat(35_000)}`)
    await books.done("b", `+${"y".repeat(35_000)}`)
    // raises the epoch of "a" above that of "b"
    await books.cluster.pass(500)
    await books.do("a", "die")
    await books.do("a", "die")
    await books.cluster.heal()
    await books.cluster.pass(10_000)
    assert.lengthOf(books.cluster.running(), 1)
    assert.deepStrictEqual([(await books.lines("a")).length, books.told("StateLost")], [3, []])
  })
})
