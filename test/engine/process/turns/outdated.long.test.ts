// A copy that lacks an acknowledged change never replaces it in the store, and keeps no timer of a turn that it gives up.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Account, AccountCluster, NAME, Sleeper, textOf } from "./accounts.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"

/** Books whose store delays the writes of a node, or all fences and writes, as long as `held` says so. */
const withHeldStore = () => {
  const held = { writesOf: "", isAll: false }
  const until = <A, E>(isFree: () => boolean, work: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.suspend(() => isFree() ? work : Effect.delay(until(isFree, work), 10))
  const isHeld = (name: string, data: Uint8Array): boolean =>
    held.isAll || (name === NAME && decodeRow(data).holder.endsWith(`/${held.writesOf}`))
  const books = new AccountCluster({
    store: (store) => ({
      ...store,
      fence: (...args) => until(() => !held.isAll, store.fence(...args)),
      commit: (commit) => until(() => !isHeld(commit.name, commit.data), store.commit(commit))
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

describe("an outdated instance whose turn waits for the store", () => {
  /** "a" has missed a change of an instance that is lost. */
  const outdated = async () => {
    const { books, held } = withHeldStore()
    const { cluster } = books
    await books.open(Account, ["a", "b"])
    await books.done("a", "+before")
    await cluster.part(["a"], ["b"])
    await books.done("b", "+there")
    held.isAll = true
    cluster.begin("a", (bank) => books.client(bank, 60_000).Do({ steps: ["+unstored", "after 20000 +rang"] }))
    cluster.world.crash("b")
    await cluster.pass(100)
    cluster.world.network.heal()
    await cluster.form("b")
    const linesWithStores = async (): Promise<ReadonlyArray<string>> => {
      await cluster.pass(100)
      held.isAll = false
      await cluster.pass(25_000)
      return await books.lines("a")
    }
    return { cluster, linesWithStores }
  }

  it("continues from the stored state, without the turn's timer", async () => {
    const { linesWithStores } = await outdated()
    assert.deepStrictEqual(await linesWithStores(), ["before", "there"])
  })

  it("continues from the stored state, and fails a move that was waiting for the turn", async () => {
    const { linesWithStores, cluster } = await outdated()
    const move = cluster.moving(NAME, "b", "a")
    assert.deepStrictEqual([await linesWithStores(), move.exit?._tag], [["before", "there"], "Failure"])
  })
})

it("an outdated instance that moves to the node where a newer one fell asleep gets the stored changes", async () => {
  const books = new AccountCluster()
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
})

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
  assert.lengthOf(await cluster.get("a", (bank) => bank.running().members("there")), 1)
})

describe("the survivor of two instances", () => {
  it.each(["stays away", "restarts"])(
    "loads the state that the other instance has stored if that instance's node goes away (it %s)",
    async (then) => {
      const books = await new AccountCluster().open()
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

it("a turn that a superseded instance could not store leaves neither its change nor its timer", async () => {
  const books = await new AccountCluster().open()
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
