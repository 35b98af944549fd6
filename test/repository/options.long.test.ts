// The generated page of options (scripts/options.ts) has every option, and the docstrings state the defaults that the code
// applies.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "vitest"
import { engineOptions, resolveGossip } from "../../adapters/gossip/Options.ts"
import { optionsPage } from "../../scripts/options.ts"
import { optionsOf } from "../../scripts/options/docstrings.ts"
import { valueIn } from "../../scripts/options/limits.ts"
import { root } from "../../scripts/run.ts"
import { resolveOptions } from "../../src/membership/options.ts"

const read = (path: string): string => readFileSync(join(root, path), "utf8")

const units: Readonly<Record<string, number>> = {
  MiB: 1024 ** 2,
  ms: 1,
  second: 1000,
  seconds: 1000,
  minutes: 60_000,
  hours: 3_600_000
}

/** A default as a docstring states it: "20 seconds in total" is 20,000, and "16 MiB" a number of bytes. */
const valueOf = (text: string): unknown => {
  if (text === "no limit") return Infinity
  if (text.startsWith("`")) return JSON.parse(text.slice(1, -1))
  const [, number = "", unit] = /^([\d,]+)(?: (\w+))?/.exec(text) ?? []
  return Number(number.replaceAll(",", "")) * (unit === undefined ? 1 : units[unit]!)
}

/** Files whose options are for the command, for tests, for requests to etcd, or for Sworm's own code. */
const notOfThePage =
  /^adapters\/(cli\/|etcd\/(memory|session|types)|internal\/|sql\/copy\/)|^src\/(VirtualNetwork|(?!membership\/(strict\/)?options)\w+\/)/

/** Each interface of options, as its file and name. A new one is found without being listed anywhere. */
const interfaces = ["src", "adapters"]
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .map((path) => `${folder}/${path.replaceAll("\\", "/")}`)
  )
  .filter((path) => path.endsWith(".ts") && !notOfThePage.test(path))
  .flatMap((path) =>
    [...read(path).matchAll(/^export (?:interface|type) ((?!Resolved)\w+Options|Definition|Implementation)\b/gm)]
      .map(([, name]) => [path, name!] as const)
  )

describe("the page of options", () => {
  const page = optionsPage()

  it("has each option of each interface, with a meaning", () => {
    const options = interfaces.flatMap(([path, name]) => optionsOf(path, name).map((one) => ({ ...one, of: name })))
    assert.isAbove(options.length, 140)
    const missing = options.filter(({ default: value, name, text }) =>
      text === "" || !page.includes(`| \`${name}\` | ${value} | ${text.replaceAll("|", "\\|")} |`)
    )
    // adapters set `host`, users don't
    assert.deepStrictEqual(missing.map(({ name, of }) => `${of}.${name}`), ["NodeOptions.host"])
  })

  it("takes limits from constants, and fails for a constant that doesn't exist", () => {
    assert.strictEqual(valueIn("src/process/timers/api.ts", "MAX_TIMER_BYTES"), 32_768)
    assert.throws(() => valueIn("src/process/timers/api.ts", "MAX_NOTHING"), "MAX_NOTHING")
  })
})

describe("a docstring", () => {
  it("states the default that the code applies, for each option of the gossip backend", () => {
    const applied: Readonly<Record<string, unknown>> = { ...resolveGossip({}, resolveOptions(engineOptions({}), 1)) }
    const options = [
      ...optionsOf("src/membership/options.ts", "EngineOptions"),
      ...optionsOf("adapters/gossip/Options.ts", "GossipOptions")
    ].filter(({ name }) => name in applied || `${name}Ms` in applied)
      // These defaults depend on the machine's memory.
      .filter(({ name }) => name !== "maxMemoryBytes" && name !== "snapshotBytes")
    assert.isAbove(options.length, 17)
    assert.deepStrictEqual(
      options.map(({ default: text, name }) => [name, valueOf(text)]),
      options.map(({ name }) => [name, applied[name] ?? applied[`${name}Ms`]])
    )
  })
})
