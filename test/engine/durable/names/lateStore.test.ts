// A registration that the store is too late for.
import { assert, it } from "@effect/vitest"
import { Account, AccountCluster, NAME } from "../../process/turns/accounts.ts"
import { failureOf } from "../../engineCluster.ts"

it("a durable process is returned to no caller until its registration is stored", async () => {
  const books = new AccountCluster()
  const { stores, cluster } = books
  await cluster.form("a", "b")
  // The timer of `init` belongs to the registration, and needs a commit after the acquisition.
  const first = cluster.begin(
    "a",
    (bank) => bank.register(NAME, Account, { init: ["after 3600000 +late", "sleep 100"] })
  )
  await cluster.until("it starts", () => books.count("sleep 100") === 1)
  stores.cut.add("a")
  await cluster.pass(1000)
  const findOrRegister = () => cluster.ask("b", (bank) => bank.whereisOrRegister(NAME, Account, { init: [] }))
  assert.strictEqual(failureOf(await findOrRegister()), "Unavailable")
  assert.strictEqual(failureOf(await cluster.ended(first)), "Unavailable")
  stores.cut.clear()
  assert.strictEqual((await findOrRegister())._tag, "Success")
  await books.done("b", "+kept")
  await books.restart()
  assert.deepStrictEqual(await books.lines("a"), ["kept"])
})
