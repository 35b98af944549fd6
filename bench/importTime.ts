/** Measures the processor time of a program that only imports the built package, beside one that only imports Effect. */
import { execFileSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { makeConsumer } from "../scripts/package/consumer.ts"
import { runScript } from "../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../scripts/runtimes.ts"
import { type Figures, measure } from "./measure.ts"

/** Writes a program with these imports. Each round runs the program, and returns its processor time in milliseconds. */
const importRound = (file: string, specifiers: ReadonlyArray<string>): () => Promise<number> => {
  const lines = [
    ...specifiers.map((specifier) => `import "${specifier}"`),
    "const { system, user } = process.cpuUsage()",
    "console.log(String((system + user) / 1000))"
  ]
  writeFileSync(file, lines.join("\n"))
  const { argsFor, command } = findRuntime(currentRuntimeName)!
  return () => Promise.resolve(Number(execFileSync(command, argsFor(file), { encoding: "utf8", timeout: 60_000 })))
}

export const importFigures: Figures = async (_wanted, options) => {
  const { code, output } = await runScript("scripts/build.ts", [], { capture: true })
  if (code !== 0) throw new Error(`Cannot build the package: ${output}`)
  const folder = makeConsumer("import-time")
  await measure({
    id: "import",
    unit: "ms",
    params: {},
    round: importRound(join(folder, "sworm.mjs"), ["@sworm/sworm"]),
    yardsticks: [{ name: "effect", round: importRound(join(folder, "effect.mjs"), ["effect", "effect/rpc"]) }]
  }, options)
}
