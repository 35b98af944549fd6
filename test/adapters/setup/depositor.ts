/** A program that starts a node on a SQLite file, deposits a cent, and runs until it is stopped. */
import process from "node:process"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Account, Bank, Live } from "./bank.ts"

const node = await Setup.start(Live, { database: process.argv[2]!, signals: true })
console.log(`balance ${await node.sworm(Bank).ensure(Account, "ada", {}).Deposit({ cents: 1 })}`)
setInterval(() => {}, 1000)
