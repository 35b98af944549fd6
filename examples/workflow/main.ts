/**
 * Workflows that survive `kill -9`: starts `node.ts`, and kills it whenever it begins a kind of step for the first time.
 *
 *   node examples/workflow/main.ts    # or: deno run -A …, bun …
 */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"

const folder = mkdtempSync(join(tmpdir(), "sworm-orders-"))
const script = fileURLToPath(new URL("node.ts", import.meta.url))
const args = [..."Deno" in globalThis ? ["run", "-A"] : [], script, join(folder, "orders.db")]
const killsAt = new Set(["charge", "pack", "refund"])

for (let isKilled = true; isKilled;) {
  isKilled = false
  const node = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] })
  createInterface({ input: node.stdout }).on("line", (line) => {
    console.log(line)
    if (isKilled || !killsAt.delete(line.split(": ")[1] ?? "")) return
    isKilled = node.kill("SIGKILL")
  })
  const [code] = await once(node, "close")
  if (isKilled) console.log("kill -9, and a new start")
  else process.exitCode = code ?? 1
}
rmSync(folder, { recursive: true })
