// Nightly only.
// What projections cost in requests to the snapshot store.
import { assert, it } from "@effect/vitest"
import { SnapshotStore } from "@sworm/sworm"
import { Effect } from "effect"
import { vi } from "vitest"
import { billing, MemoryTable, namesOf, plainProgram } from "./billing.ts"
import { open } from "./cluster.ts"

const same = assert.deepStrictEqual
const { Account, Billing, add, writingTo } = billing

it("only a changed row adds an item to a commit, and only a projection polls the store", async () => {
  const costsOf = async (program: Parameters<typeof open>[1]) => {
    const { pass, run } = await open("strict", program, ["a"])
    await run(add("ada"))
    const store = await run(SnapshotStore.SnapshotStore.useSync((store) => store), "a")
    const [commit, range] = [vi.spyOn(store, "commit"), vi.spyOn(store, "range")]
    await run(Effect.andThen(add("ada"), Billing.use((accounts) => accounts.client(Account, "ada").Visit())))
    const items = commit.mock.calls.filter(([{ name }]) => name === "ada").map(([{ items }]) => items.length)
    await pass(20_000)
    commit.mockClear()
    range.mockClear()
    await pass(100_000)
    return { items, idleCommits: commit.mock.calls.length, idleScans: range.mock.calls.length }
  }
  same(await costsOf(plainProgram().layer), { items: [0, 0], idleCommits: 0, idleScans: 0 })
  const { idleScans, ...rest } = await costsOf(writingTo(new MemoryTable()))
  same([rest, Math.round(idleScans / 100)], [{ items: [1, 0], idleCommits: 0 }, 1])
}, 120_000)

it(
  "a backfill of ten times as many processes makes at most ten times as many requests, in batches of up to 500",
  async () => {
    const requestsFor = async (count: number): Promise<number> => {
      const { deploy, matches, pass, run, world } = await open("strict", plainProgram().layer, ["a"])
      await run(add(...namesOf(count)))
      await pass(90_000)
      let [requests, largestBatch] = [0, 0]
      world.stores.observe(({ store }) => void (store === "snapshots" && requests++))
      const table = new MemoryTable()
      table.before = ({ length }) => Effect.sync(() => largestBatch = Math.max(largestBatch, length))
      await deploy(writingTo(table))
      await matches(table)
      assert.isAtMost(largestBatch, 500)
      return requests
    }
    assert.isAtMost(await requestsFor(2000), 10 * await requestsFor(200))
  },
  240_000
)

it("a backlog of more than one page is written in batches of up to 500, and leaves no pending change", async () => {
  const { deploy, matches, run, status } = await open("strict", billing.layer, ["a"])
  await run(Effect.replicateEffect(add(...namesOf(600)), 8))
  const [table, sizes] = [new MemoryTable(), new Array<number>()]
  table.before = ({ length }) => Effect.sync(() => sizes.push(length))
  await deploy(writingTo(table))
  await matches(table)
  same([sizes.length, Math.max(...sizes), (await status())!.backlog], [3, 500, 0])
}, 240_000)
