// A turn takes effect whole or not at all, and nothing is shown before it is stored.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Account, AccountCluster, NAME, Plain, textOf } from "./accounts.ts"

describe("a handler whose caller stops waiting", () => {
  it.each(["a", "b"])(
    "commits no state change, timer or stop if its process has eachCall snapshots (caller on node %s)",
    async (id) => {
      const books = await new AccountCluster().open()
      await books.done(id, "+first")
      const steps = ["+half", "after 50 +rang", "stop", "sleep 500"]
      assert.match(textOf(await books.cluster.ask(id, (bank) => books.client(bank, 100).Do({ steps }))), /Timeout/)
      await books.cluster.pass(1000)
      assert.deepStrictEqual(await books.lines(id), ["first"])
    }
  )

  it.each([Account, Plain])(
    "is rolled back, so that a retry with the same idempotency key takes effect once ($name)",
    async (type) => {
      const books = await new AccountCluster().open(type)
      const steps = ["+paid", "sleep 500"]
      await books.cluster.ask("b", (bank) => books.client(bank, 100).Pay({ steps }))
      assert.deepStrictEqual(await books.cluster.get("b", (bank) => books.client(bank).Pay({ steps })), ["paid"])
    }
  )

  it("commits if it is uninterruptible", async () => {
    const books = await new AccountCluster().open()
    await books.cluster.ask("b", (bank) => books.client(bank, 100).Insist({ steps: ["+one", "sleep 500", "+two"] }))
    await books.cluster.pass(1000)
    await books.restart()
    assert.deepStrictEqual(await books.lines("a"), ["one", "two"])
  })
})

describe("a turn", () => {
  it("that dies rolls back its changes to timers", async () => {
    const books = await new AccountCluster().open()
    await books.do("b", "after 100 +stray", "die")
    await books.cluster.pass(500)
    await books.done("b", "after 1000 +rang")
    await books.do("b", "cancel", "die")
    await books.cluster.pass(2000)
    assert.deepStrictEqual(await books.lines("b"), ["rang"])
  })

  it.each([
    ["a timer", "after 40000 +rang", ["set", "rang"]],
    ["a stop", "stop", "NotRegistered"]
  ])(
    "is stored completely or not at all, at whichever moment all nodes are lost (a turn with %s)",
    async (_, step, whole) => {
      const outcomes = new Set<string>()
      for (let atMs = 0; atMs < 30; atMs++) {
        const books = await new AccountCluster({ seed: atMs }).open(Account, ["a"])
        await books.done("a")
        books.cluster.begin("a", (bank) => books.client(bank).Do({ steps: ["+set", step] }))
        await books.cluster.pass(atMs)
        // no call wakes the account for its timer
        await books.restart(41_000)
        await books.cluster.pass(2000)
        const rang = books.count("+rang")
        const exit = await books.cluster.ask("a", (bank) => books.client(bank).Read())
        outcomes.add(
          JSON.stringify(exit._tag === "Success" ? exit.value : /NotRegistered/.exec(textOf(exit))?.[0] ?? textOf(exit))
        )
        assert.strictEqual(rang, exit._tag === "Success" && exit.value.includes("rang") ? 1 : 0, `lost at ${atMs} ms`)
      }
      assert.sameMembers([...outcomes], ["[]", JSON.stringify(whole)])
    }
  )
})

describe("a message that fails before its handler", () => {
  it.each([Account, Plain])("because a middleware dies doesn't crash the process ($name)", async (type) => {
    const books = await new AccountCluster().open(type)
    await books.done("b", "+kept")
    for (let times = 0; times < 5; times++) {
      const text = textOf(await books.cluster.ask("b", (bank) => books.client(bank).Guarded()))
      assert.match(text, /the handler has not run.*a malformed token/s)
    }
    assert.deepStrictEqual([await books.lines("b"), books.told("Crashed")], [["kept"], []])
  })

  it("because its payload can't be stored gets an error that says so", async () => {
    const books = await new AccountCluster().open()
    const nested = (depth: number): unknown => depth === 0 ? 1 : [nested(depth - 1)]
    const keep = (depth: number) => books.cluster.ask("a", (bank) => books.client(bank).Keep({ value: nested(depth) }))
    assert.strictEqual(textOf(await keep(499)), "")
    assert.match(textOf(await keep(500)), /nested more than 500 deep/)
  })
})

describe("an outdated instance", () => {
  it("closes if the store rejects a change: no read shows it, and no retry confirms it", async () => {
    const books = await new AccountCluster().open()
    await books.done("a", "+before")
    await books.cluster.part(["a"], ["b"])
    await books.done("b", "+kept")
    const pay = () => books.cluster.ask("a", (bank) => books.client(bank).Pay({ steps: ["+refused"] }))
    assert.match(textOf(await pay()), /OutcomeUnknown/)
    assert.match(textOf(await books.cluster.ask("a", (bank) => books.client(bank).Read())), /Timeout/)
    await books.done("b", "+later")
    assert.match(textOf(await pay()), /Timeout/)
    await books.cluster.heal()
    await books.cluster.until("one copy is left", () => books.cluster.running().length === 1)
    assert.deepStrictEqual(await books.lines("a"), ["before", "kept", "later"])
  })

  it("acknowledges no change after the other side has deleted the process", async () => {
    const books = await new AccountCluster().open()
    await books.done("a", "+before")
    await books.cluster.part(["a"], ["b"])
    await books.done("b", "+last")
    await books.cluster.get("b", (bank) => bank.unregister(NAME))
    await books.cluster.pass(100)
    assert.notStrictEqual(textOf(await books.do("a", "+posthumous")), "")
  })
})

describe("a read-only message", () => {
  it("doesn't wait for a slow handler, and sees none of its changes", async () => {
    const books = await new AccountCluster().open()
    await books.done("b", "+stored")
    const slow = books.cluster.begin("b", (bank) => books.client(bank).Do({ steps: ["+half", "sleep 2000"] }))
    await books.cluster.pass(100)
    assert.deepStrictEqual([await books.lines("b"), slow.exit], [["stored"], undefined])
  })

  it("waits until the initial state of its process is stored after a move", async () => {
    const books = await new AccountCluster().open()
    await books.done("b", "+stored")
    books.stores.cut.add("all")
    await books.cluster.ended(books.cluster.moving(NAME, "b", "a"))
    const read = books.cluster.begin("b", (bank) => Effect.exit(books.client(bank, 20_000).Read()))
    await books.cluster.always("it waits", () => read.exit === undefined, 1000)
    books.stores.cut.clear()
    await books.cluster.ended(read)
    assert.deepStrictEqual(await books.lines("b"), ["stored"])
  })
})
