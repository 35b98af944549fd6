// Commits are ordered: an outdated instance never replaces a newer state.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"
import { steer } from "../../support.ts"
import { AccountCluster, NAME, textOf } from "./accounts.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"

const Ids = Schema.Array(Schema.Int)
const Account = Process.make("Account", {
  state: Ids,
  protocol: [Rpc.make("Deposit", { payload: { id: Schema.Int }, success: Ids })],
  snapshot: "eachCall"
})
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], placement: steer, durable: true }) {}
const layer = Bank.layer.pipe(Layer.provide(Bank.toLayer(Account, {
  init: () => Effect.succeed([]),
  handlers: { Deposit: ({ id }, { state }) => Ref.updateAndGet(state, (all) => [...all, id]) }
})))

it.each([1, 2, 3, 4, 5, 6])(
  "a partition that heals, and recurs after the next write, loses no change (seed %i)",
  async (seed) => {
    const memory = SnapshotStore.makeMemory()
    let splitsAfterWrite = false
    const split = (): void => cluster.world.network.partition(["a"], ["b", "c"])
    const store: SnapshotStore.SnapshotStore = {
      ...memory,
      get: (...args) => Effect.delay(memory.get(...args), 30),
      fence: (...args) => Effect.delay(memory.fence(...args), 30),
      commit: (commit) =>
        Effect.map(Effect.delay(memory.commit(commit), 30), (isWritten) => {
          const isFromA = commit.name === NAME && decodeRow(commit.data).holder.endsWith("/a")
          if (isWritten && splitsAfterWrite && isFromA) split()
          return isWritten
        })
    }
    const cluster = new EngineCluster({ service: Bank, layer }, {
      seed,
      store,
      weather: { delay: { minMs: 1, maxMs: 60 } }
    })
    const deposit = (id: number) => (bank: Bank["Service"]) => bank.client(Account, NAME).Deposit({ id })
    await cluster.form("a", "b", "c")
    await cluster.get("a", (bank) => bank.register(NAME, Account, {}))
    await cluster.get("a", deposit(1))
    await cluster.pass(500)
    split()
    await cluster.pass(5000)
    await cluster.get("b", deposit(2))
    for (const id of [30, 31, 32]) cluster.begin("a", deposit(id))
    await cluster.pass(200)
    splitsAfterWrite = true
    cluster.world.network.heal()
    await cluster.pass(9000)
    splitsAfterWrite = false
    await cluster.ask("b", deposit(4))
    await cluster.heal()
    await cluster.pass(4000)
    assert.includeMembers([...await cluster.get("b", deposit(5))], [1, 2])
  }
)

it("a partitioned instance that crashes before its first snapshot overwrites nothing", async () => {
  const books = await new AccountCluster().open()
  await books.cluster.part(["a"], ["b"])
  await books.cluster.until("both run it", () => books.cluster.running().length === 2)
  await books.done("b", "+on b")
  // each restart raises its epoch
  for (const _ of [1, 2]) await books.do("a", "die")
  const isAcknowledged = textOf(await books.do("a", "+on a")) === ""
  await books.cluster.heal()
  await books.cluster.pass(5000)
  assert.includeMembers([...await books.lines("a")], isAcknowledged ? ["on b", "on a"] : ["on b"])
})

it("an outdated instance continues from the store if the other side is lost", async () => {
  const books = await new AccountCluster().open()
  await books.done("a", "+before")
  await books.cluster.part(["a"], ["b"])
  await books.cluster.until("both run it", () => books.cluster.running().length === 2)
  // The other instance keeps the process while it is in use.
  for (let n = 0; n < 8; n++) {
    await books.done("b", "+on b")
    assert.match(textOf(await books.do("a", "+refused")), n === 0 ? /OutcomeUnknown/ : /Timeout/)
  }
  books.cluster.world.crash("b")
  await books.cluster.pass(35_000)
  await books.done("a", "+after")
  assert.deepStrictEqual([...new Set(await books.lines("a"))], ["before", "on b", "after"])
})
