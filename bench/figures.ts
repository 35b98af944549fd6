/**
 * The figures of one family, on the runtime that runs this file: `--family NAME`, `--only ID[,ID]`, `--quick`,
 * `--round-ms MS`, `--rounds N`. With `--in-turns`, it waits for its turn before each round (`turns.ts`).
 */
import process from "node:process"
import { parseArgs } from "node:util"
import { families } from "./families.ts"
import { eachWanted } from "./measure.ts"
import { followTurns } from "./turns.ts"

const { values: flags } = parseArgs({
  options: {
    family: { type: "string", default: "local" },
    only: { type: "string" },
    "round-ms": { type: "string" },
    rounds: { type: "string" },
    "in-turns": { type: "boolean", default: false },
    quick: { type: "boolean", default: false }
  }
})

const family = families.find(({ name }) => name === flags.family)
if (family === undefined) {
  process.stderr.write(`There is no family "${flags.family}": ${families.map(({ name }) => name).join(", ")}\n`)
  process.exit(2)
}
// listeners of "exit" end the servers and remove their folders
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => process.exit(130))

const roundMs = flags["round-ms"] === undefined ? undefined : Number(flags["round-ms"])
const rounds = flags.rounds === undefined ? undefined : Number(flags.rounds)
const only = flags.only?.split(",")
const nextTurn = flags["in-turns"] ? followTurns() : undefined
await eachWanted(() => true, {
  [family.name]: async () => {
    const figures = await family.load()
    await figures((id) => only === undefined || only.includes(id), { quick: flags.quick, roundMs, rounds, nextTurn })
  }
})
process.exit()
