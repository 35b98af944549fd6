/**
 * Each public operation, observer and option is used by a simulation, or is listed here with a reason. The test reads the sources
 * of the simulations. It also fails for a listed item that has become used.
 */
import { assert, describe, it } from "@effect/vitest"
import { readdirSync, readFileSync } from "node:fs"
import * as knownOptions from "../../src/util/options/knownOptions.ts"
import { optionNames } from "../../src/util/options/optionMistakes.ts"

const codeOf = (path: string): string =>
  readFileSync(new URL(path, import.meta.url), "utf8").replace(/\/\*[^]*?\*\/|\/\/ .*/g, "")

const sources = readdirSync(new URL(".", import.meta.url), { recursive: true, encoding: "utf8" })
  .filter((path) => path.endsWith(".ts") && !path.endsWith(".test.ts")).map(codeOf)

/** The reason for which no simulation uses some items, by their names, which are separated by spaces. */
type Exemptions = Readonly<Record<string, string>>

const NO_MODEL = "No model judges it yet. Tests with fixed scenarios cover it."
const DEFAULTS = "The simulations run with the defaults, from which their time limits follow."
const FILTER = "It only filters a result that is simulated."
const PURE =
  "Placements are pure functions with tests of their own. The default, a sticky one and the guarded ones are simulated."
const WITHOUT_CLUSTER = "`States` reads a store without a cluster."

const namesIn = (exemptions: Exemptions = {}): Array<string> =>
  Object.keys(exemptions).flatMap((names) => names.split(" "))

// ---- operations and observers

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

/** `receivers` are what simulations call their variables of that type. */
const apis: ReadonlyArray<readonly [api: string, receivers: string, exemptions?: Exemptions]> = [
  ["SwormClient.SwormClient", CLIENT, {
    changes: NO_MODEL,
    events: "It filters the events of the supervisor, which are simulated."
  }],
  ["Registry.Registry", `registry|${CLIENT}`, {
    changes: NO_MODEL,
    lookup: "No model judges its guarantees yet.",
    "remoteIndex projections": "These are internal, and the tests of indexes and projections simulate them.",
    "untilLiving tables": "The first is internal, and the second only counts entries for metrics."
  }],
  ["Registry.StoredNames", "stored", {
    "page all members skipped isWoken hasQueuedCasts found": "The simulations reach them through the client of a sworm."
  }],
  ["Supervisor.Supervisor", `supervisor|${CLIENT}`],
  ["Handoff.Handoff", "handoff", { "moves finishWork": NO_MODEL }],
  ["Membership.Membership", "membership", { members: NO_MODEL }],
  ["Process", "Process"],
  ["Process.Self", "self", { token: NO_MODEL }],
  ["Process.Timers", "timers"],
  ["Sends.Sender", "self"],
  ["Log.LogOf", "log"],
  ["Collection.Collection", "statement|entries", { "type name": "They are constants." }],
  ["Collection.RangedCollection", "recent|entries"],
  ["Fenced.Fenced", "fenced", { read: "It reads a store and involves no process." }],
  ["Daemons", "Sworm"],
  ["Handoff", "Handoff", { "restart ignore": NO_MODEL }],
  ["Collection", "Collection"],
  ["Sends", "Sends"],
  ["Versions", "Versions"],
  ["Index", "Index"],
  ["States", "States", { "stream entries check": WITHOUT_CLUSTER }],
  ["View", "View"],
  ["Placement", "Placement", {
    "rendezvous weighted ring boundedLoads random preferLocal where labels deny spread pin make": PURE
  }]
]

const uncheckedModules: Exemptions = {
  "Discovery Memory Node SnapshotStore Transport": "They make up a backend, which the simulated world provides.",
  Sworm: "It only declares sworms, whose client and daemons are listed above.",
  "SwormError Tally": "They are plain data with pure functions."
}

/** Programs reach `host` only by the layer of a sworm. */
const usesOf = (receivers: string, member: string): RegExp =>
  member === "host" ? /\bHost\.layer\b/ : new RegExp(`\\b(${receivers})(\\.${member}\\b|\\[[^\\]]*"${member}")`)

// ---- options

type OptionSet = keyof typeof knownOptions

/** For each set of options, the calls that take it. */
const optionSets: ReadonlyArray<readonly [set: OptionSet, calls: RegExp, exemptions?: Exemptions]> = [
  ["processType", /Process\.make\(/g],
  ["sworm", /Sworm\.Service<\w+>\(\)\(/g],
  ["implementation", /\.toLayer\(/g, {
    quarantine: "It needs a process that kills its node several times, which has tests of its own."
  }],
  ["register", /\.(register|whereisOrRegister|ensure)\(|registrationOf = \(name: string\) => \(/g],
  ["adopt", /\.adopt\(/g],
  ["call", /\.client\(/g],
  ["follow", /\.follow\(/g],
  ["timer", /timers\.(after|every|cron!?)\(/g],
  ["commit", /Process\.commit\(/g],
  ["send", /\.send\(/g],
  ["view", /View\.of\(/g, { "middleware recheckEvery": "They authorize followers, which no model judges." }],
  ["collection", /Collection\.of\(/g, {
    versions: "Entries migrate when they are decoded, as states do, whose versions are simulated."
  }],
  ["keyRange", /\.(removeRange|count)\(/g, { prefix: FILTER }],
  ["list", /\.list\(/g, { prefix: FILTER }],
  ["find", /Index\.find\(/g, { "prefix after before": FILTER }],
  ["states", /States\.\w+\(/g, { prefix: WITHOUT_CLUSTER }],
  ["select", /\.select\(/g, { type: FILTER }],
  ["stored", /(client|vault)\.list\(/g, { "after prefix type where": FILTER }],
  ["link", /\.link\(/g],
  ["reset", /\.reset\(/g],
  ["plan", /\.plan\(/g],
  ["drain", /\.drain\(/g],
  ["daemons", /Sworm\.daemons\(/g, { "placement backoff shutdownTimeout": NO_MODEL }],
  ["singleton", /Sworm\.singleton\(/g, { "backoff shutdownTimeout": NO_MODEL }],
  ["world", /Simulation\.World(<.*>)?\(/g, { weather: "The simulations change the network by faults." }],
  ["memory", /Memory\.layerNode\(|Engine\.layer\w*\(|Node\.layer\(/g, {
    "cluster host labels localMessages": "They name things or add checks, and change no protocol.",
    "cordoned": "It decides how a node starts, which has tests of its own.",
    "maxStateBytes snapshotBytes maxMemoryBytes maxKeptBytes": "Sizes in memory are not simulated.",
    "concurrentMoves movesPerSecond minResidence redistributeAfter": DEFAULTS,
    "forgetAfter syncInterval settleTimeout stopWithin witness joinGrace": DEFAULTS
  }]
]

const unsimulatedSets: Exemptions = {
  "postgres postgresOnClient postgresClient etcd etcdClient etcdMemory sql sqlite backup keyValues":
    "They need real databases or files.",
  "webSockets dns kubernetes consul multicast etcdSource setup start": "They need a real network.",
  "web webPath served servedQuery webHandlers webServer expose connect promiseCall pace observe":
    "They need real HTTP.",
  "node backend": 'The set "memory" includes them.',
  "network": "A world makes its own network.",
  "testCluster testNode": "A test cluster is itself a simulation.",
  "spread placement": PURE
}

/** The code from a position up to the bracket that closes around it, or to the end of its statement. */
const expressionAt = (code: string, from: number, isStatement = false): string => {
  let end = from
  for (let depth = 0; end < code.length; end++) {
    depth += Number("([{".includes(code[end]!)) - Number(")]}".includes(code[end]!))
    if (
      depth < 0 ||
      (isStatement && depth === 0 && /^\n\s*(const|class|return|export|\n)/.test(code.slice(end, end + 30)))
    ) break
  }
  return code.slice(from, end)
}

/** The arguments of all such calls, with the declarations of the constants that they spread or end with. */
const argumentsOf = (calls: RegExp): string =>
  sources.flatMap((code) =>
    Array.from(code.matchAll(calls), (call) => expressionAt(code, call.index + call[0].length)).flatMap((text) => {
      const names = (text.match(/\.\.\..*|\w+\s*$/g) ?? []).join(" ").match(/\w+/g) ?? []
      const declarations = names.flatMap((name) => [...code.matchAll(new RegExp(`const ${name}\\b`, "g"))])
      return [text, ...declarations.map(({ index }) => expressionAt(code, index, true))]
    })
  ).join("\n")

describe("the simulations", () => {
  it.for(apis)("use each member of %s that has no listed exemption", ([api, receivers, exemptions]) => {
    const members = membersOf(api)
    assert.isNotEmpty(members)
    const unused = members.filter((member) => !sources.some((code) => usesOf(receivers, member).test(code)))
    assert.sameMembers([...new Set(unused)], namesIn(exemptions), `unused: ${unused.join(" ")}`)
  })

  it.for(optionSets)("set each option of %s that has no listed exemption", ([set, calls, exemptions]) => {
    const given = argumentsOf(calls)
    const unused = optionNames(knownOptions[set]).filter((option) =>
      !new RegExp(`[{,]\\s*${option}\\s*[:,}]`).test(given)
    )
    assert.sameMembers(unused, namesIn(exemptions), `unused: ${unused.join(" ")}`)
  })

  it("account for each module of the main entry point", () => {
    const modules = Array.from(codeOf("../../mod.ts").matchAll(/^export \* as (\w+)/gm), ([, name]) => name!)
    assert.sameMembers(
      modules.filter((name) => !apis.some(([api]) => api.split(".")[0] === name)),
      namesIn(uncheckedModules)
    )
  })

  it("account for each set of options", () => {
    assert.sameMembers([...optionSets.map(([set]) => set), ...namesIn(unsimulatedSets)], Object.keys(knownOptions))
  })
})
