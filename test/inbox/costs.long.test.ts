// The commits and items that a message costs, from `send` until its inbox is deleted. They include the receiver's.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TIMEOUT_MS } from "../engine/support.ts"
import { allHandled, good, idsUpTo, inboxNames, openCluster, send } from "./cluster.ts"

/** An inbox and its first message cost this many commits. docs/inboxes.md states the figures of this file. */
const LONE_COMMITS = 12

const costOf = async (count: number, receiverOf: (id: string) => string, delayMs: (at: number) => number = () => 0) => {
  const { get, pass, setClocksAhead, until, world } = await openCluster()
  const ids = idsUpTo(count)
  await get(
    good.Billing.use((billing) =>
      billing.ensureAll(good.Account, ids.map((id) => ({ name: receiverOf(id), args: {} })))
    )
  )
  const cost = { commits: 0, items: 0 }
  world.stores.observe(({ args, method }) => {
    const { items, sworm } = args[0] as { readonly sworm: string; readonly items: ReadonlyArray<unknown> } ?? {}
    if (method !== "commit" || !sworm.includes("Billing")) return
    cost.commits++
    cost.items += items.length
  })
  const sendInTurn = (id: string, at: number) => Effect.delay(send(receiverOf(id), id, delayMs(at)), 50 * at)
  await get(Effect.forEach(ids, sendInTurn, { concurrency: "unbounded" }))
  await pass(130_000)
  setClocksAhead(26 * 3_600_000)
  await until(inboxNames, [], 120_000)
  assert.deepStrictEqual(await get(allHandled), ids.toSorted())
  return cost
}

it.each([3, 30])(
  "each of %i messages for different receivers costs 12 commits, and uses no collection",
  async (count) => {
    assert.deepStrictEqual(await costOf(count, (id) => id), { commits: LONE_COMMITS * count, items: count })
  },
  TIMEOUT_MS
)

it.each([40, 400])("each of %i messages for a busy receiver costs two commits", async (count) => {
  const { commits, items } = await costOf(count, () => "acme")
  const polls = Math.ceil(50 * count / 2000)
  assert.isAtMost(commits, LONE_COMMITS + 2 * count + polls)
  // An id is written and removed once, and so is the slot that 16 ids share.
  assert.isAtMost(items, 2 * count * (1 + 1 / 16) + 4)
}, TIMEOUT_MS)

it.each([40, 400])("each of %i messages that are due together costs about one commit", async (count) => {
  const { commits } = await costOf(count, () => "acme", (at) => 30_000 - 50 * at)
  assert.isAtMost(commits, LONE_COMMITS + 1.1 * count)
}, TIMEOUT_MS)
