// Runs each workload, and prints by how many bytes the heap grew in each of its rounds. The argument is the path of a new SQLite file.
import process from "node:process"
import { usedBytes } from "../support/heap.ts"
import { workloads } from "./workloads.ts"

/** The first rounds fill caches, and are not measured. */
const [WARMING_ROUNDS, ROUNDS] = [3, 3]

const growths: Record<string, Array<number>> = {}
for (const [title, start] of Object.entries(workloads)) {
  const round = await start(process.argv[2]!)
  for (let count = 0; count < WARMING_ROUNDS; count++) await round()
  const sizes = [usedBytes()]
  while (sizes.length <= ROUNDS) {
    await round()
    sizes.push(usedBytes())
  }
  growths[title] = sizes.slice(1).map((size, at) => size - sizes[at]!)
}
process.stdout.write(JSON.stringify(growths) + "\n", () => process.exit(0))
