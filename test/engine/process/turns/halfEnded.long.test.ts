// Whenever the nodes of a durable process are killed during its deletion, it has all of its state or is gone.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Account, AccountCluster, NAME, textOf } from "./accounts.ts"
import { isEmptyRow } from "../../../../src/protocol/rules/rows.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"

const close = (books: AccountCluster, by: string): void =>
  void books.cluster.begin(
    "a",
    (bank): Effect.Effect<unknown, unknown> =>
      by === "stop" ? books.client(bank).Do({ steps: ["stop"] }) : bank.unregister(NAME)
  )

const assertWholeOrGone = async (books: AccountCluster): Promise<void> => {
  const exit = await books.do("a")
  if (Exit.isSuccess(exit)) assert.deepStrictEqual(exit.value, ["paid"])
  else assert.match(textOf(exit), /NotRegistered|Stopped/)
}

describe.each(["stop", "unregister"])("a process that is being deleted (by %s)", (by) => {
  it("is either intact or fully deleted, whenever its nodes are killed", async () => {
    for (let afterMs = 0; afterMs < 24; afterMs += 2) {
      const books = await new AccountCluster({ seed: afterMs + 1 }).open(Account, ["a"])
      await books.done("a", "+paid")
      close(books, by)
      await books.cluster.pass(afterMs)
      await books.restart()
      await assertWholeOrGone(books)
    }
  })

  it("is either intact or fully deleted while a strict backend is unavailable", async () => {
    const books = await new AccountCluster({ cluster: { strict: () => ({}) } }).open(Account, ["a"])
    await books.done("a", "+paid")
    books.cluster.world.stores.change({ away: "refusing" }, { store: "strict" })
    close(books, by)
    await books.cluster.pass(1000)
    books.cluster.world.crash("a")
    books.cluster.world.stores.heal()
    await books.restart(10_000)
    await assertWholeOrGone(books)
  })

  it("keeps its state while the store is unavailable", async () => {
    const books = await new AccountCluster().open()
    await books.done("a", "+paid")
    books.stores.cut.add("a").add("b")
    close(books, by)
    await books.cluster.pass(3000)
    assert.isFalse(isEmptyRow(decodeRow(Effect.runSync(books.stores.snapshots.get("Bank", NAME))!)))
    for (const { id } of books.cluster.world.running) books.cluster.world.crash(id)
    books.stores.cut.clear()
    await books.restart()
    await assertWholeOrGone(books)
  })
})
