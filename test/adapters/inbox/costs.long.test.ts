// Nightly only.
// The writes and items that a message costs, from `send` until its inbox is deleted. They include the receiver's.
// docs/sends.md states the figures of this file.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { allHandled, good, idsUpTo, inboxNames, openCluster, reschedule, send, stateOf } from "./cluster.ts"

/** An inbox and its first message cost at most this many writes, if the receiver exists. */
const LONE_WRITES = 20

type Cluster = Awaited<ReturnType<typeof openCluster>>

/** Counts the commits of rows, their items, and the writes of name records outside a commit. */
const countWrites = ({ world }: Cluster) => {
  const cost = { writes: 0, items: 0 }
  const isOurs = ({ sworm }: { readonly sworm: string }): boolean => sworm.includes("Billing")
  world.stores.observe(({ args: [first], method }) => {
    if (method === "write") cost.writes += (first as ReadonlyArray<{ sworm: string }>).filter(isOurs).length
    const commit = first as { readonly sworm: string; readonly items: ReadonlyArray<unknown> }
    if (method !== "commit" || !isOurs(commit)) return
    cost.writes++
    cost.items += commit.items.length
  })
  return cost
}

interface Traffic {
  readonly receiverOf: (id: string) => string
  readonly delayMs?: (at: number) => number
  readonly areReceiversNew?: boolean
}

const costOf = async (count: number, { areReceiversNew = false, delayMs = () => 0, receiverOf }: Traffic) => {
  const cluster = await openCluster()
  const { get, pass, setClocksAhead, until } = cluster
  const ids = idsUpTo(count)
  const receivers = areReceiversNew ? [] : ids.map((id) => ({ name: receiverOf(id), args: {} }))
  await get(good.Billing.use((billing) => billing.ensureAll(good.Account, receivers)))
  const cost = countWrites(cluster)
  const sendInTurn = (id: string, at: number) => Effect.delay(send(receiverOf(id), id, delayMs(at)), 50 * at)
  await get(Effect.forEach(ids, sendInTurn, { concurrency: "unbounded" }))
  await pass(130_000)
  setClocksAhead(26 * 3_600_000)
  await until(inboxNames, [], 120_000)
  assert.deepStrictEqual(await get(allHandled), ids.toSorted())
  return cost
}

describe.each([3, 30])("each of %i messages for different receivers", { timeout: TIMEOUT_MS }, (count) => {
  it.each([[LONE_WRITES, false], [18, true]])(
    "costs up to %i writes (new receivers: %s)",
    async (most, areReceiversNew) => {
      const { items, writes } = await costOf(count, { receiverOf: (id) => id, areReceiversNew })
      // The inbox's last wake saves a write of its record if the deletion comes first.
      assert.isAtMost(writes, most * count)
      assert.isAtLeast(writes, (most - 1) * count)
      assert.strictEqual(items, count, "a lone message uses no collection")
    }
  )

  it.each(["strict", "gossip"] as const)("is handled by a new receiver after four writes, on %s", async (backend) => {
    const cluster = await openCluster(good, { backend })
    const [cost, ids] = [countWrites(cluster), idsUpTo(count)]
    await cluster.get(Effect.forEach(ids, (id) => send(id, id), { concurrency: "unbounded" }))
    await cluster.until(allHandled, ids.toSorted(), 1000)
    assert.strictEqual(cost.writes, 4 * count)
  })

  it("costs two writes until it is due, one for `reschedule`, and none for `status`", async () => {
    const cluster = await openCluster()
    const [cost, ids] = [countWrites(cluster), idsUpTo(count)]
    const writesOf = async (request: (id: string) => Parameters<Cluster["get"]>[0]): Promise<number> => {
      const before = cost.writes
      await cluster.get(Effect.forEach(ids, request))
      await cluster.pass(10_000)
      return (cost.writes - before) / count
    }
    assert.strictEqual(await writesOf((id) => send(id, id, 3_600_000)), 2)
    assert.strictEqual(await writesOf((id) => stateOf(id, id)), 0)
    assert.strictEqual(await writesOf((id) => reschedule(id, id, 600_000, "!")), 1)
    assert.strictEqual(await writesOf((id) => reschedule(id, id, 7_200_000)), 1)
  })
})

it.each([40, 400])("each of %i messages for a busy receiver costs two writes", async (count) => {
  const { items, writes } = await costOf(count, { receiverOf: () => "acme" })
  const polls = Math.ceil(50 * count / 2000)
  assert.isAtMost(writes, LONE_WRITES + 2 * count + polls)
  // An id is written and removed once, and so is the slot that 16 ids share.
  assert.isAtMost(items, 2 * count * (1 + 1 / 16) + 4)
}, TIMEOUT_MS)

it.each([40, 400])("each of %i messages that are due together costs about one write", async (count) => {
  const { writes } = await costOf(count, { receiverOf: () => "acme", delayMs: (at) => 30_000 - 50 * at })
  assert.isAtMost(writes, LONE_WRITES + 1.1 * count)
}, TIMEOUT_MS)
