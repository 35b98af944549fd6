// During a network partition, each side has a writer of the same projection.
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { billing, MemoryTable } from "./billing.ts"
import { open } from "./cluster.ts"

const { add, writingTo } = billing

it("two writers lose no change if one merges markers between two batches of the other's page", async () => {
  const table = new MemoryTable()
  let isPartitioned = false
  /** The names in each write that "a" has begun during the partition. Each of those writes waits for its release. */
  const batches: Array<string> = []
  let releasedCount = 0
  const writingAsA = writingTo({
    names: table.names,
    write: Effect.fnUntraced(function* (changes) {
      const number = isPartitioned ? batches.push(changes.map(({ name }) => name).join()) : 0
      while (isPartitioned && releasedCount < number) yield* Effect.sleep(10)
      // A rejected batch is split, so the page takes several batches.
      yield* isPartitioned && changes.length > 1 ? Effect.fail("a lock has timed out") : table.write(changes)
    })
  })
  const writingAsB = writingTo({
    names: table.names,
    write: (changes) => isPartitioned ? Effect.fail("the table is unreachable") : table.write(changes)
  })
  const { deploy, matches, pass, run, until, world } = await open("gossip", writingAsA, ["a"])
  await deploy(writingAsB, ["b"])
  await run(add("n0", "n1", "n2"))
  await matches(table)
  isPartitioned = true
  world.network.partition(["a", "web"], ["b"])
  await pass(30_000)

  // While "a" writes another row, the changes of n0 and n1 gather for one page.
  await run(add("n2"))
  await until(() => batches.at(-1) === "n2")
  for (const name of ["n0", "n1"]) await run(add(name))
  for (const next of ["n0,n1", "n0"]) {
    releasedCount++
    await until(() => batches.at(-1) === next)
  }
  // The write of n0 lacks this change. "b" can't write it either, and merges its marker into the one in the page of "a".
  await run(add("n0"))
  await pass(5000)
  releasedCount++
  await until(() => batches.at(-1) === "n1")

  isPartitioned = false
  world.network.heal()
  await matches(table)
})
