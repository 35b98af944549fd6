/** The fixtures that the quick and long tests of projections in a cluster share. */
import { Effect } from "effect"
import { billing, MemoryTable, namesOf } from "./billing.ts"
import { inside, open } from "./cluster.ts"

export const { Account, Billing, add, caughtUp, end, rebuild, writingTo } = billing
export const DAY_MS = 86_400_000
export const whyNotCaughtUp = Effect.map(Effect.flip(caughtUp), ({ message }) => message)
export const obstacles = Effect.map(inside, (node) => node.obstacles().map(({ text }) => text).join("\n"))

/** Opens a cluster whose table has caught up with `count` accounts. */
export const withAccounts = async (backend: "strict" | "gossip", count: number) => {
  const table = new MemoryTable()
  const cluster = await open(backend, writingTo(table))
  await cluster.run(add(...namesOf(count)))
  await cluster.matches(table)
  return { ...cluster, table }
}
