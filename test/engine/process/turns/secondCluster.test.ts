// A node that starts behind a partition forms a second cluster on the same stores, of which the first knows nothing.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Account, type BankOptions, Books, NAME, textOf } from "./accounts.ts"

/** Both "a" and a new run of "b" run; "a" knows only that the earlier run has left. */
const withTwoCopies = async (options?: BankOptions): Promise<Books> => {
  const books = await new Books(options).open()
  await books.done("a", "+first")
  await books.town.leave("b")
  books.town.world.network.partition(["a"], ["b"])
  books.town.start("b")
  await books.town.until("b has formed a cluster", () => books.town.isTogether(["b"]))
  return books
}

describe("a copy in a second cluster acknowledges nothing after the end", () => {
  it("if it has written last", async () => {
    const books = await withTwoCopies()
    await books.done("b", "+second")
    await books.town.get("a", (bank) => bank.unregister(NAME))
    assert.match(textOf(await books.do("b", "+late")), /CallError/)
  })

  it.each(["stop", "unregister"])("by %s, if the first cluster has overtaken it", async (end) => {
    const books = await withTwoCopies()
    await books.done("b", "+second")
    while (textOf(await books.do("a", "+third")) !== "") await books.town.pass(1000)
    if (end === "stop") await books.done("a", "stop")
    else await books.town.get("a", (bank) => bank.unregister(NAME))
    await books.town.pass(100)
    assert.match(textOf(await books.do("b", "+late")), /CallError/)
  })

  it.each([false, true])("if the name has been registered and ended once more; overtaken: %s", async (isOvertaken) => {
    const books = await withTwoCopies()
    await books.done("b", "+second")
    while (isOvertaken && textOf(await books.do("a", "+third")) !== "") await books.town.pass(1000)
    await books.town.get("a", (bank) => bank.unregister(NAME))
    await books.town.get("a", (bank) => bank.register(NAME, Account, { init: [] }))
    await books.done("a", "+anew")
    await books.town.get("a", (bank) => bank.unregister(NAME))
    await books.town.pass(100)
    assert.match(textOf(await books.do("b", "+late")), /CallError/)
  })

  it("if only the store of names knows of it", async () => {
    const books = await withTwoCopies()
    await books.town.get("b", (bank) => bank.register("new", Account, { init: [] }))
    await books.town.get("a", (bank) => bank.client(Account, "new").Do({ steps: ["+first"] }))
    await books.town.get("a", (bank) => bank.unregister("new"))
    const late = await books.town.ask("b", (bank) => bank.client(Account, "new").Do({ steps: ["+late"] }))
    assert.match(textOf(late), /CallError/)
  })
})

it("an end by an outdated copy leaves no state of a later one that is lost", async () => {
  const books = await withTwoCopies()
  await books.done("b", "+second")
  books.town.world.crash("b")
  await books.town.get("a", (bank) => bank.unregister(NAME))
  await books.town.pass(1000)
  const stored = await Effect.runPromise(books.stores.snapshots.get("Bank", NAME))
  assert.notInclude(new TextDecoder().decode(stored), "second")
})

it.each(["a", "c"])(
  "a registration by %s whose registrar is lost returns only when its record is stored",
  async (id) => {
    const books = new Books()
    const { stores, town } = books
    await town.form("a", "b", "c")
    const name = town.nameAt("b", (n) => `new-${n}@a`)
    const write = stores.names.write
    let isHeld = true
    const held = Effect.repeat(Effect.sleep(10), { until: () => !isHeld })
    Object.assign(stores.names, { write: (...args: Parameters<typeof write>) => Effect.andThen(held, write(...args)) })
    const registering = town.begin(id, (bank) => bank.register(name, Account, { init: [] }))
    await town.until("the process runs", () => town.whereis(id, name) === "a")
    town.world.crash("b")
    await town.always("the registration waits", () => registering.exit === undefined, 4000)
    isHeld = false
    assert.strictEqual(textOf(await town.ended(registering)), "")
  }
)

it.each([0, 3_600_000])(
  "a copy gets past the fence of a lost node that has started days later, %i ms ahead",
  async (aheadMs) => {
    const books = await new Books().open(Account, ["a"])
    await books.done("a", "+first")
    const { machine } = books.town.world.nodes.get("a")!
    const laterMs = 10 * 86_400_000
    machine.jump(laterMs)
    const fence = books.town.epoch("a", NAME)! + laterMs + aheadMs
    await Effect.runPromise(books.stores.snapshots.fenced!.fence("Bank", NAME, fence))
    const sinceMs = books.town.nowMs
    while (textOf(await books.do("a", "+second")) !== "") assert.isBelow(books.town.nowMs - sinceMs, 30_000)
    assert.deepStrictEqual([...new Set(await books.lines("a"))], ["first", "second"])
    assert.isBelow(books.town.epoch("a", NAME)!, fence + aheadMs + 60_000)
  }
)

it("a copy that goes on after its snapshot was merged loses nothing", async () => {
  const books = await withTwoCopies({ merges: true })
  const { stores: { snapshots }, town } = books
  await books.done("b", "+second")
  assert.match(textOf(await books.do("a", "+refused")), /not stored/)
  const get = snapshots.get
  let held = 0
  const hold = Effect.suspend(() => (held++, Effect.sleep(300)))
  Object.assign(snapshots, { get: (...place: Parameters<typeof get>) => Effect.tap(get(...place), hold) })
  const acknowledged = ["first", "second"]
  // "b" writes while the answer that "a" will merge is on its way
  while (textOf(await books.do("b", `+${acknowledged.length}`)) === "") acknowledged.push(`${acknowledged.length}`)
  assert.isAbove(held, 0)
  await town.heal()
  await town.untilLasting("one copy is left", () => town.running().length === 1)
  assert.includeMembers([...await books.lines("a")], acknowledged)
})
