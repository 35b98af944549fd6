/** Measures how long `deno check` takes after an edit: with the built package, with a clone, and with only Effect. */
import { execFileSync } from "node:child_process"
import { symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { makeConsumer } from "../scripts/package/consumer.ts"
import { root, runScript } from "../scripts/run.ts"
import { findRuntime } from "../scripts/runtimes.ts"
import { type Figures, measure } from "./measure.ts"

/** The modules of a program that composes its own layers, and has a test. */
const ADAPTERS = ["etcd", "gossip", "testing", "websocket"]
const EFFECT = ["effect", "effect/rpc"]

/** Each round changes a program with these imports, checks it, and returns the time in milliseconds. */
const checkRound = (folder: string, file: string, specifiers: ReadonlyArray<string>): () => Promise<number> => () => {
  const imports = specifiers.map((specifier, index) => `export * as module${index} from "${specifier}"`)
  writeFileSync(join(folder, file), [...imports, `export const edit = ${Math.random()}`].join("\n"))
  const startMs = performance.now()
  execFileSync(findRuntime("deno")!.command, ["check", "--quiet", file], { cwd: folder, timeout: 300_000 })
  return Promise.resolve(performance.now() - startMs)
}

export const checkFigures: Figures = async (_wanted, options) => {
  const { code, output } = await runScript("scripts/build.ts", [], { capture: true })
  if (code !== 0) throw new Error(`Cannot build the package: ${output}`)
  const folder = makeConsumer("check-time")
  // Deno looks for the types of Node only in the project's own folder.
  symlinkSync(join(root, "node_modules/@types"), join(folder, "node_modules/@types"))
  const ofPackage = ["@sworm/sworm", ...ADAPTERS.map((name) => `@sworm/sworm/${name}`)]
  const ofClone = ["mod.ts", ...ADAPTERS.map((name) => `adapters/${name}/mod.ts`)].map((path) => join(root, path))
  await measure({
    id: "check",
    unit: "ms",
    params: {},
    round: checkRound(folder, "package.ts", [...EFFECT, ...ofPackage]),
    yardsticks: [
      { name: "effect", round: checkRound(folder, "effect.ts", EFFECT) },
      { name: "sources", round: checkRound(folder, "sources.ts", [...EFFECT, ...ofClone]) }
    ]
  }, options)
}
