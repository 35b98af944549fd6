// Runs the tests that take too long for every run: `npm run soak` runs all of them (about eight hours), `npm run soak -- sim
// quiet` some. Each prints a summary. soak/parts.ts says what each checks.
import { join } from "node:path"
import process from "node:process"
import { root, run, toolRuntime } from "./run.ts"
import { parts } from "./soak/parts.ts"
import { resultOf } from "./soak/results.ts"

const asked = process.argv.slice(2)
const unknown = asked.filter((name) => !(name in parts))
if (unknown.length > 0) {
  console.error(`soak: there is no ${unknown.join(", ")}; there is ${Object.keys(parts).join(", ")}`)
  process.exit(2)
}

const names = asked.length > 0 ? asked : Object.keys(parts)
let failed = 0
for (const name of names) {
  const { args, script } = parts[name]!
  console.log(`\n=== ${name}: ${script} ${args.join(" ")} ===`)
  const runtime = toolRuntime()
  const began = Date.now()
  const outcome = await run(runtime.command, runtime.argsFor(join(root, script), args), { capture: true })
  const { code, output, stdout = "" } = outcome
  console.log(code === 0 ? stdout.trimEnd().split("\n").at(-1) : output)
  if (code !== 0) failed++
  const minutes = Math.max(1, Math.round((Date.now() - began) / 60_000))
  const result = code === 0 ? resultOf(stdout) : "failed"
  console.log(`${name}: ${result} (${minutes} min, ${runtime.name} ${runtime.version})`)
}
console.log(`\n${names.length - failed} passed, ${failed} failed`)
process.exitCode = failed > 0 ? 1 : 0
