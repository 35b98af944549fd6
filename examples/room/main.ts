/**
 * Chat rooms in the browser, on three nodes: visitors of one node see what is written on the others, and the rooms
 * survive a node that leaves.
 *
 *     node examples/room/main.ts
 *     deno run -A examples/room/main.ts
 *     bun examples/room/main.ts 8081 rooms.db
 *
 * It uses the given port and the next two. With a file, the rooms are still there after a restart.
 */
import { fork } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"

const folder = mkdtempSync(join(tmpdir(), "rooms-"))
process.on("exit", () => rmSync(folder, { recursive: true }))
const [first = "8081", file = join(folder, "rooms.db")] = process.argv.slice(2)
const ports = [0, 1, 2].map((more) => String(Number(first) + more))
const program = fileURLToPath(new URL("node.ts", import.meta.url))
const nodes = ports.map((port) => fork(program, [file, port, ...ports]))

for (const node of nodes) node.on("exit", (code) => process.exitCode ||= code ?? 0)

// The nodes leave when their channel closes. A signal would kill them on Windows.
for (const signal of ["SIGINT", "SIGTERM"] as const) {
  process.on(signal, () => nodes.forEach((node) => node.connected && node.disconnect()))
}

console.log(`Create the room on one node, open it on another, and write.
Then stop one by "kill PROCESS": the room goes on.
Start it again by "node examples/room/node.ts ${file} ${first} ${ports[1]}": its pages come back.`)
