// A copy behind a split may outlive its registration. It must not take the state of the name's next registration with it.
import { assert, describe, it } from "@effect/vitest"
import { Account, Books, NAME } from "./accounts.ts"

const registerAgain = async (books: Books): Promise<void> => {
  await books.town.get("a", (bank) => bank.unregister(NAME))
  await books.town.get("a", (bank) => bank.register(NAME, Account, { init: [] }))
  await books.done("a", "+anew")
}

describe("a name that is registered again on one side of a split keeps its state", () => {
  it("if the other side fails its earlier registration over", async () => {
    const books = await new Books().open()
    await books.done("a", "+first")
    books.town.world.network.partition(["a"], ["b"])
    books.town.world.hold("b", true)
    await books.town.until("a is alone", () => books.town.isTogether(["a"]))
    await registerAgain(books)
    books.town.world.crash("a")
    books.town.world.hold("b", false)
    await books.town.pass(30_000)
    assert.deepStrictEqual(await books.lines("b"), ["anew"])
  })

  it.each([0, 1, 2, 3])("if a copy of its earlier registration crashes %i times there", async (crashes) => {
    const books = await new Books().open()
    await books.done("a", "+first")
    books.town.world.network.partition(["a"], ["b"])
    await books.town.until("b has taken it over", () => books.town.whereis("b", NAME) === "b")
    await books.done("b", "+second")
    books.stores.cut.add("b")
    await registerAgain(books)
    books.town.world.crash("a")
    for (let crash = 0; crash < crashes; crash++) await books.do("b", "die")
    books.stores.cut.clear()
    await books.do("b", "+late")
    await books.town.pass(60_000)
    assert.deepStrictEqual((await books.lines("b")).filter((line) => line !== "late"), ["anew"])
  })
})
