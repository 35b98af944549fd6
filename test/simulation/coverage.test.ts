/** Each public function that changes something is in a simulated workload. A new one counts as such until it is listed here. */
import { assert, describe, it } from "@effect/vitest"
import { readdirSync, readFileSync } from "node:fs"

const codeOf = (path: string): string =>
  readFileSync(new URL(path, import.meta.url), "utf8").replace(/\/\*[^]*?\*\/|\/\/ .*/g, "")

const workloads = readdirSync(new URL(".", import.meta.url), { recursive: true, encoding: "utf8" })
  .filter((path) => path.endsWith(".ts") && !/\.test\.ts$|checkers/i.test(path)).map(codeOf).join("\n")

/** Returns the members of an interface, or without one the functions of the module. */
const membersOf = (api: string): ReadonlyArray<string> => {
  const [module, name] = api.split(".")
  const code = codeOf(`../../src/${module}.ts`)
  const found = name === undefined
    ? code.matchAll(/^export (?:const|function) ([a-z]\w*)/gm)
    : new RegExp(`^export interface ${name}\\b[^]*?^}`, "m").exec(code)![0].matchAll(
      /^ {2}(?:readonly )?(\w+)\??[:(<]/gm
    )
  return [...found].map(([, member]) => member!)
}

/** A sworm's client passes its calls on to the functions of the same names in the registry and the supervisor. */
const CLIENT = "client|bank|vault"

/** `receivers` are what workloads call their variables of that type. */
const apis: ReadonlyArray<readonly [api: string, receivers: string, changeNothing: string]> = [
  [
    "SwormClient.SwormClient",
    CLIENT,
    "whereis registered entry select stored countStored keys keyOf count watch monitor changes follow members groups meta " +
    "which countChildren givenUp explain plan events"
  ],
  [
    "Registry.Registry",
    `registry|${CLIENT}`,
    "whereis lookup registered select entry count meta members groups changes watch monitor stored untilLiving tables"
  ],
  ["Registry.StoredNames", "stored", "page all members"],
  ["Supervisor.Supervisor", `supervisor|${CLIENT}`, "which countChildren givenUp explain plan events"],
  ["Handoff.Handoff", "handoff", "moves"],
  ["Membership.Membership", "membership", "self members changes awaitSynced"],
  ["Process", "Process", "make timers"],
  ["Process.Self", "self", "sworm name args held node epoch token"],
  ["Process.Timers", "timers", "dueAt"],
  ["Sends.Sender", "self", ""],
  ["Log.LogOf", "log", "read"],
  ["Collection.Collection", "statement", "type name get getAll list"],
  ["Collection.RangedCollection", "recent", "count"],
  ["Fenced.Fenced", "fenced", "read"],
  ["Daemons", "Sworm", ""]
]

/** Programs reach `host` only by the layer of a sworm. */
const usesOf = (receivers: string, member: string): RegExp =>
  member === "host" ? /\bHost\.layer\b/ : new RegExp(`\\b(${receivers})(\\.${member}\\b|\\[[^\\]]*"${member}")`)

describe("the simulated workloads", () => {
  it.each(apis)("use all of %s that changes something", (api, receivers, changeNothing) => {
    const [members, listed] = [membersOf(api), changeNothing.split(" ").filter(Boolean)]
    assert.includeMembers([...members], listed)
    const changing = members.filter((member) => !listed.includes(member))
    assert.isNotEmpty(changing)
    assert.deepStrictEqual(changing.filter((member) => !usesOf(receivers, member).test(workloads)), [])
  })
})
