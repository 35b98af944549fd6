// The end of a durable name takes writes to two stores. Whenever its nodes are killed, it has all of its state or is gone.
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

  it("keeps its state while a strict backend is unavailable", async () => {
    const books = await new AccountCluster({ cluster: { strict: () => ({}) } }).open(Account, ["a"])
    await books.done("a", "+paid")
    books.cluster.world.stores.change({ away: "refusing" }, { store: "strict" })
    close(books, by)
    await books.cluster.pass(1000)
    assert.isFalse(isEmptyRow(decodeRow(Effect.runSync(books.stores.snapshots.get("Bank", NAME))!)))
    books.cluster.world.crash("a")
    books.cluster.world.stores.heal()
    await books.restart(10_000)
    await assertWholeOrGone(books)
  })

  it("has its state removed on a strict backend, even if its node is killed during the removal", async () => {
    let removals = 0
    const books = await new AccountCluster({
      cluster: { strict: () => ({}) },
      store: ({ fenced, ...store }) => ({
        ...store,
        fenced: {
          ...fenced!,
          put: (...write) =>
            write[1] === NAME && isEmptyRow(decodeRow(write[2])) && ++removals === 1
              ? Effect.never
              : fenced!.put(...write)
        }
      })
    }).open(Account, ["a"])
    await books.done("a", "+paid")
    close(books, by)
    await books.cluster.until("the removal has begun", () => removals === 1)
    await books.restart(10_000)
    const isGone = (): boolean => {
      const stored = Effect.runSync(books.stores.snapshots.get("Bank", NAME))
      return stored === undefined || !new TextDecoder().decode(stored).includes("paid")
    }
    await books.cluster.until("its state is gone", isGone)
  })

  it("keeps its state while the name store is unavailable", async () => {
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
