/** A node in a process of its own. For each line of input, it deposits a cent in twenty accounts and prints the balances. */
import process from "node:process"
import { createInterface } from "node:readline"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Account, Bank, bankNoting } from "./bank.ts"

const node = await Setup.start(bankNoting(console.log), { ...JSON.parse(process.argv[2]!), signals: true })
console.log("ready")
for await (const id of createInterface({ input: process.stdin })) {
  const calls = Array.from(
    { length: 20 },
    (_, at) => node.sworm(Bank).ensure(Account, `${at}`, {}).Once({ id }).catch(String)
  )
  console.log(`round ${id}: ${[...new Set(await Promise.all(calls))]}`)
}
