/**
 * An auction house on two nodes, with a page, a login, wallets and a payment service that fails. The winner of a lot is charged
 * once and its seller is paid once, whenever the nodes are killed. `auction.ts` has the sale.
 *
 *     node examples/auction/main.ts
 *     deno run -A examples/auction/main.ts
 *     bun examples/auction/main.ts 8081 auction.db
 *
 * It uses the given port and the next two. With a file, lots and wallets are still there after a restart.
 */
import { fork } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { serveProvider } from "./provider.ts"

const folder = mkdtempSync(join(tmpdir(), "auction-"))
process.on("exit", () => rmSync(folder, { recursive: true }))
const [first = "8081", file = join(folder, "auction.db")] = process.argv.slice(2)
const ports = [first, String(Number(first) + 1)]
const paymentsPort = Number(first) + 2
const paymentsUrl = `http://127.0.0.1:${paymentsPort}`

const provider = serveProvider(paymentsPort)
const program = fileURLToPath(new URL("node.ts", import.meta.url))
const nodes = ports.map((port) => fork(program, [file, paymentsUrl, port, ...ports]))

for (const node of nodes) node.on("exit", (code) => process.exitCode ||= code ?? 0)

for (const signal of ["SIGINT", "SIGTERM"] as const) {
  process.on(signal, () => {
    provider.close()
    // The nodes leave when their channel closes. A signal would kill them on Windows.
    nodes.forEach((node) => node.connected && node.disconnect())
  })
}

console.log(`Log in under two names in two tabs. Offer a lot in one, and bid in the other.
Then end one node or both by "kill -9 PROCESS", at any moment.
Start one again by "node examples/auction/node.ts ${file} ${paymentsUrl} ${ports.join(" ")}": the sale goes on.`)
