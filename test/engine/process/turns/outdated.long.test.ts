// A copy that lacks an acknowledged change never replaces it in the store, and keeps no timer of a turn that it gives up.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Account, AccountCluster, NAME, Sleeper, textOf } from "./accounts.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"

/** Books whose snapshot store delays the writes of a node, or all fences and writes, as long as `held` says so. */
const withHeldStore = (merges = false, durable: true | "memory" = "durable", isShared = true) => {
  const held = { writesOf: "", isAll: false }
  const until = <A, E>(isFree: () => boolean, work: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.suspend(() => isFree() ? work : Effect.delay(until(isFree, work), 10))
  const isHeld = (name: string, data: Uint8Array): boolean =>
    held.isAll || (name === NAME && decodeRow(data).holder.endsWith(`/${held.writesOf}`))
  const books = new AccountCluster({
    merges,
    names,
    isShared,
    store: ({ fenced, ...store }) => ({
      ...store,
      fenced: {
        fence: (...args) => until(() => !held.isAll, fenced!.fence(...args)),
        put: (...args) => until(() => !isHeld(args[1], args[2]), fenced!.put(...args))
      }
    })
  })
  return { books, held }
}

it("a node that starts isolated by a partition doesn't overwrite changes acknowledged after it has read the state", async () => {
  const { books, held } = withHeldStore()
  const { cluster } = books
  await books.open(Account, ["a"])
  await books.done("a", "+before")
  cluster.world.network.partition(["a"], ["b"])
  cluster.start("b")
  await cluster.until("b is a cluster of its own", () => cluster.isTogether(["b"]))
  held.writesOf = "b"
  cluster.begin("b", (bank) => books.client(bank).Read())
  await cluster.until("both run it", () => cluster.running().length === 2)
  const late = cluster.begin("a", (bank) => books.client(bank).Do({ steps: ["+late"] }))
  await cluster.pass(500)
  held.writesOf = ""
  const isAcknowledged = Exit.isSuccess(await cluster.ended(late))
  await cluster.pass(3000)
  await books.restart()
  assert.includeMembers([...await books.lines("a")], isAcknowledged ? ["before", "late"] : ["before"])
})

describe.each([true, false])(
  "an outdated instance whose turn waits for the store (store known as shared: %s)",
  (isShared) => {
    /** "a" has missed a change of a copy that is lost, and has raised its epoch above that copy's without its state. */
    const outdated = async (merges: boolean, names?: "memory") => {
      const { books, held } = withHeldStore(merges, names, isShared)
      const { stores, cluster } = books
      await books.open(Account, ["a", "b"])
      await books.done("a", "+before")
      await cluster.part(["a"], ["b"])
      await books.done("b", "+there")
      await books.do("a", "+refused")
      const epoch = cluster.epoch("b", NAME)!
      const beginTurn = (): void => {
        held.isAll = true
        stores.cut.add("a")
        cluster.begin("a", (bank) => books.client(bank, 60_000).Do({ steps: ["+unstored", "after 20000 +rang"] }))
      }
      // with durable names the copy reads its record before it raises its epoch, so the turn begins during that read
      let isReading = false
      await cluster.pass(1000)
      if (names === "memory") beginTurn()
      else stores.afterRead = (node) => node === "a" && !isReading ? (isReading = true, Effect.sleep(500)) : Effect.void
      cluster.world.crash("b")
      await cluster.pass(100)
      cluster.world.network.heal()
      cluster.start("b")
      if (names !== "memory") {
        await cluster.until("it reads its record", () => isReading)
        beginTurn()
      }
      await cluster.until("its epoch has risen", () => cluster.epoch("a", NAME)! > epoch)
      const linesWithStores = async (): Promise<ReadonlyArray<string>> => {
        await cluster.pass(100)
        held.isAll = false
        stores.cut.clear()
        await cluster.pass(25_000)
        return await books.lines("a")
      }
      return { cluster, linesWithStores }
    }

    it("continues from the stored state, without the turn's timer", async () => {
      const { linesWithStores } = await outdated(false)
      assert.deepStrictEqual(await linesWithStores(), ["before", "there"])
    })

    it("continues from the stored state on the next node, if it moves first", async () => {
      const { linesWithStores, cluster } = await outdated(false)
      const move = cluster.moving(NAME, "b", "a")
      assert.deepStrictEqual([await linesWithStores(), move.exit?._tag], [["before", "there"], "Success"])
    })

    it("merges the stored state, if it has resolveConflict", async () => {
      const { linesWithStores } = await outdated(true)
      assert.includeMembers([...await linesWithStores()], ["before", "there"])
    })

    it("merges the stored state even without durable names", async () => {
      const { linesWithStores } = await outdated(true, "memory")
      assert.includeMembers([...await linesWithStores()], ["before", "there"])
    })
  }
)

it.each([false, true])(
  "an outdated instance that moves to the node where a newer one fell asleep gets the stored changes (resolveConflict: %s)",
  async (merges) => {
    const books = new AccountCluster({ merges })
    const { cluster } = books
    await books.open(Sleeper, ["b"])
    await books.done("b", "+before")
    // a timer that is due soon keeps this copy in memory
    await books.done("b", "after 29000 +rang")
    cluster.world.network.partition(["a"], ["b"])
    cluster.start("a")
    await cluster.until("a is a cluster of its own", () => cluster.isTogether(["a"]))
    await books.done("a", "cancel", "+there")
    await cluster.until("it has left memory there", () => cluster.names("a").length === 0)
    await cluster.heal()
    await cluster.until("the other copy has moved", () => cluster.whereis("b", NAME) !== "b")
    await cluster.pass(10_000)
    assert.includeMembers([...await books.lines("a")], ["before", "there"])
  }
)

it("an instance takes over the stored groups of a conflicting instance that is lost", async () => {
  const books = await new AccountCluster().open()
  const { cluster } = books
  await books.done("a", "+before")
  await cluster.part(["a"], ["b"])
  await cluster.get("b", (bank) => bank.join("there", NAME))
  await books.done("b", "+there")
  cluster.world.crash("b")
  await books.do("a", "+refused")
  await cluster.pass(20_000)
  assert.lengthOf(await cluster.get("a", (bank) => bank.members("there")), 1)
})

describe.each([false, true])("without durable names, the survivor of two instances (resolveConflict: %s)", (merges) => {
  it.each(["stays away", "restarts"])(
    "loads the state that the other instance has stored if that instance's node goes away (it %s)",
    async (then) => {
      const books = await new AccountCluster({ names: "memory", merges }).open()
      const { cluster } = books
      await books.done("a", "+before")
      await cluster.part(["a"], ["b"])
      await books.done("b", "+there")
      cluster.world.crash("b")
      await books.do("a", "+refused")
      if (then === "restarts") {
        cluster.world.network.heal()
        await cluster.form("b")
      }
      await cluster.pass(20_000)
      await books.done("a", "+after")
      assert.includeMembers([...await books.lines("a")], ["before", "there", "after"])
    }
  )
})

it("an instance that crashes before it has stored a merge restarts with the merged state", async () => {
  const { books, held } = withHeldStore(true)
  const { cluster } = books
  await books.open()
  await books.done("a", "+before")
  await cluster.part(["a"], ["b"])
  await books.done("b", "+there")
  await books.do("a", "+refused")
  const epoch = cluster.epoch("b", NAME)!
  held.writesOf = "a"
  cluster.world.crash("b")
  await cluster.until("its epoch has risen", () => cluster.epoch("a", NAME)! > epoch)
  await books.do("a", "die")
  // The restart waits up to 5 seconds for the commit of the merge, so the write has to be held for longer.
  await cluster.pass(10_000)
  held.writesOf = ""
  await cluster.pass(5000)
  assert.deepStrictEqual(await books.lines("a"), ["before", "there"])
})

it("a turn that a superseded instance could not store is left out of the merge", async () => {
  const books = await new AccountCluster({ merges: true }).open()
  const { cluster } = books
  await books.done("a", "+before")
  await cluster.part(["a"], ["b"])
  await books.done("b", "+there")
  // the turn ends after the conflict has frozen its copy
  const steps = ["+unstored", "after 5000 +rang", "sleep 2000"]
  const call = cluster.begin("a", (bank) => books.client(bank).Do({ steps }))
  await cluster.heal()
  assert.include(textOf(await cluster.ended(call)), "ended before its changes were stored")
  await cluster.pass(10_000)
  assert.deepStrictEqual(await books.lines("a"), ["before", "there"])
})
