// Nightly only.
// An outdated copy or write undoes nothing that is stored, and an end leaves no log.
import { assert, it } from "@effect/vitest"
import type { Simulation } from "@sworm/sworm/testing"
import type { ItemWrite, RowCommit } from "../../../../src/model/rows/transactions.ts"
import { startBank } from "./accounts.ts"

/** Returns the items that a request has written or removed. */
const itemsOf = ({ args, method, result }: Simulation.StoreArrival): ReadonlyArray<ItemWrite> => {
  if (method === "commit") return result === true ? (args[0] as RowCommit).items : []
  return method === "put" || method === "remove" ? [args.slice(1) as unknown as ItemWrite] : []
}

for (const side of ["other", "holder"] as const) {
  it(`a process keeps its state if its lease is renewed on only one side of a partition (the ${side}'s)`, async () => {
    const { balance, cutOff, deposit, heal, keepRenewing, open, pass } = await startBank()
    const nodes = await open("a", { lease: 10_000 })
    await deposit(nodes.holder, 100)
    keepRenewing(nodes[side])
    await cutOff(nodes.holder)
    await deposit(nodes.other, 20)
    await pass(50_000)
    await heal()
    assert.strictEqual(await balance(nodes.other), 120)
  })
}

it("a lease that is no longer renewed expires while a member is dead", async () => {
  const { metadata, on, open, pass, world } = await startBank()
  const { holder, other } = await open("a", { lease: 10_000 })
  world.crash(other)
  await pass(8000)
  await on(holder, (bank) => bank.renew("ada"))
  await pass(9000)
  assert.strictEqual(await metadata(holder), "open")
  await pass(22_000)
  assert.isUndefined(await metadata(holder))
})

it("idempotency keys survive an instance that takes over and dies while storing its responses", async () => {
  const { balance, cutOff, deposit, open, pass, restart, world } = await startBank()
  const { holder, other } = await open()
  const depositAll = async () => {
    for (let key = 0; key < 300; key++) await deposit(holder, 1, `${key}`.padStart(36, "0"))
  }
  await depositAll()
  await cutOff(holder)
  await deposit(other, 1)
  let isKilled = false
  world.stores.observe((arrival) => {
    if (isKilled || arrival.node !== holder) return
    isKilled = itemsOf(arrival).some(([key, value]) => key.startsWith("answers") && value !== undefined)
    if (isKilled) world.crash(holder)
  })
  for (let tries = 0; tries < 20 && !isKilled; tries++) await deposit(holder, 0).catch(() => pass(3000))
  assert.isTrue(isKilled)
  await restart()
  await depositAll()
  assert.strictEqual(await balance(holder), 301)
})

it("an instance that takes over from a lost one gets its metadata", async () => {
  const { balance, cutOff, deposit, metadata, on, open, pass, restart } = await startBank()
  const { holder, other, others } = await open()
  await deposit(holder, 100)
  await cutOff(holder)
  await on(other, (bank) => bank.setMetadata("ada", "blocked"))
  await deposit(other, 20)
  await pass(2000)
  await restart(others)
  await pass(85_000)
  assert.deepStrictEqual([await balance(holder), await metadata(holder)], [120, "blocked"])
})

it("an evicted node that returns doesn't replace a newer, sleeping process", async () => {
  const { balance, cutOff, deposit, heal, on, open, pass, world } = await startBank({ sleeps: true }, {
    forgetAfter: 120_000
  })
  const { holder, other } = await open()
  await deposit(holder, 100)
  world.stores.change({ away: "refusing" }, { node: holder })
  await cutOff(holder)
  await on(other, (bank) => bank.unregister("ada"))
  await open(other)
  await deposit(other, 7)
  await pass(300_000)
  await heal()
  world.stores.heal()
  await pass(90_000)
  assert.strictEqual(await balance(other), 7)
})

it("a delayed write doesn't overwrite a newer one", async () => {
  const { balance, deposit, open, pass, restart, world } = await startBank()
  const { holder } = await open()
  await deposit(holder, 100)
  await pass(500)
  world.stores.change({ delay: { minMs: 3000, maxMs: 3000 } }, { store: "snapshots" })
  world.timeline.at(world.timeline.nowMs + 50, () => world.stores.heal())
  await deposit(holder, 20)
  await deposit(holder, 3)
  await pass(5000)
  await restart()
  assert.strictEqual(await balance(holder), 123)
})

it("deleting a process deletes its stored log", async () => {
  const { Account, on, open, pass, world } = await startBank()
  const parts = new Set<unknown>()
  world.stores.observe((arrival) => {
    for (const [key, value] of itemsOf(arrival)) {
      if (key.startsWith("log ")) parts[value === undefined ? "delete" : "add"](key)
    }
  })
  const { holder } = await open()
  for (let n = 0; n < 30; n++) await on(holder, (bank) => bank.client(Account, "ada").Note({ text: "x".repeat(1000) }))
  assert.isAbove(parts.size, 0)
  await on(holder, (bank) => bank.unregister("ada"))
  await pass(90_000, () => parts.size === 0)
  assert.strictEqual(parts.size, 0)
})
