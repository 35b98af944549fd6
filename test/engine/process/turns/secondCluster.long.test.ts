// A node that starts behind a partition forms a second cluster on the same stores, of which the first knows nothing.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Account, AccountCluster, NAME, textOf } from "./accounts.ts"

/** Both "a" and a new run of "b" run; "a" knows only that the earlier run has left. */
const withTwoCopies = async (): Promise<AccountCluster> => {
  const books = await new AccountCluster().open()
  await books.done("a", "+first")
  await books.cluster.leave("b")
  books.cluster.world.network.partition(["a"], ["b"])
  books.cluster.start("b")
  await books.cluster.until("b has formed a cluster", () => books.cluster.isTogether(["b"]))
  return books
}

describe("if two clusters share a store and one deletes a process, the other's instance acknowledges no call", () => {
  it("even if that instance made the latest write", async () => {
    const books = await withTwoCopies()
    await books.done("b", "+second")
    await books.cluster.get("a", (bank) => bank.unregister(NAME))
    assert.match(textOf(await books.do("b", "+late")), /CallError/)
  })

  it.each(["stop", "unregister"])(
    "if the deleting cluster made the latest write (deleted by %s)",
    async (end) => {
      const books = await withTwoCopies()
      await books.done("b", "+second")
      while (textOf(await books.do("a", "+third")) !== "") await books.cluster.pass(1000)
      if (end === "stop") await books.done("a", "stop")
      else await books.cluster.get("a", (bank) => bank.unregister(NAME))
      await books.cluster.pass(100)
      assert.match(textOf(await books.do("b", "+late")), /CallError/)
    }
  )

  it.each([false, true])(
    "if the name has been registered and deleted again (latest write by the deleting cluster: %s)",
    async (isOvertaken) => {
      const books = await withTwoCopies()
      await books.done("b", "+second")
      while (isOvertaken && textOf(await books.do("a", "+third")) !== "") await books.cluster.pass(1000)
      await books.cluster.get("a", (bank) => bank.unregister(NAME))
      await books.cluster.get("a", (bank) => bank.register(NAME, Account, { init: [] }))
      await books.done("a", "+anew")
      await books.cluster.get("a", (bank) => bank.unregister(NAME))
      await books.cluster.pass(100)
      assert.match(textOf(await books.do("b", "+late")), /CallError/)
    }
  )

  it("if the other cluster has registered the name", async () => {
    const books = await withTwoCopies()
    await books.cluster.get("b", (bank) => bank.register("new", Account, { init: [] }))
    await books.cluster.get("a", (bank) => bank.client(Account, "new").Do({ steps: ["+first"] }))
    await books.cluster.get("a", (bank) => bank.unregister("new"))
    const late = await books.cluster.ask("b", (bank) => bank.client(Account, "new").Do({ steps: ["+late"] }))
    assert.match(textOf(late), /CallError/)
  })
})

it.each([false, true])(
  "a deletion by an outdated instance also removes the state of a lost newer one (row of an earlier release: %s)",
  async (isEarlier) => {
    const books = await withTwoCopies()
    await books.done("b", "+second")
    books.cluster.world.crash("b")
    if (isEarlier) books.dropHead()
    await books.cluster.get("a", (bank) => bank.unregister(NAME))
    await books.cluster.pass(1000)
    const stored = await Effect.runPromise(books.stores.snapshots.get("Bank", NAME))
    assert.notInclude(new TextDecoder().decode(stored), "second")
  }
)

it.each(["a", "c"])(
  "a registration (by %s) returns only once it is stored, even if the node that coordinates it is lost",
  async (id) => {
    let isHeld = true
    const held = Effect.repeat(Effect.sleep(10), { until: () => !isHeld })
    let writes = 0
    const { cluster } = new AccountCluster({
      store: (store) => ({ ...store, acquire: (request) => (writes++, Effect.andThen(held, store.acquire(request))) })
    })
    await cluster.form("a", "b", "c")
    const name = cluster.nameAt("b", (n) => `new-${n}@a`)
    const registering = cluster.begin(id, (bank) => bank.register(name, Account, { init: [] }))
    await cluster.until("its acquisition has begun", () => writes > 0)
    cluster.world.crash("b")
    await cluster.always("the registration waits", () => registering.exit === undefined, 1500)
    isHeld = false
    assert.strictEqual(textOf(await cluster.ended(registering)), "")
  }
)

it.each([0, 3_600_000])(
  "an instance can still write if a lost node that started days later has left a higher fencing token (%i ms ahead)",
  async (aheadMs) => {
    const books = await new AccountCluster().open(Account, ["a"])
    await books.done("a", "+first")
    const { machine } = books.cluster.world.nodes.get("a")!
    const laterMs = 10 * 86_400_000
    machine.jump(laterMs)
    const fence = books.cluster.epoch("a", NAME)! + laterMs + aheadMs
    await Effect.runPromise(books.stores.snapshots.fence("Bank", NAME, fence))
    const sinceMs = books.cluster.nowMs
    while (textOf(await books.do("a", "+second")) !== "") assert.isBelow(books.cluster.nowMs - sinceMs, 30_000)
    assert.deepStrictEqual([...new Set(await books.lines("a"))], ["first", "second"])
    assert.isBelow(books.cluster.epoch("a", NAME)!, fence + aheadMs + 60_000)
  }
)
