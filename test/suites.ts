/** The suite of each test file, which decides the commands that run it: see "Suites" in CONTRIBUTING.md. */
import { readdirSync } from "node:fs"
import { fileURLToPath } from "node:url"

/**
 * - `quick`: in `npm test`. No server, and no timeout that a busy machine could reach.
 * - `long`: in memory and in virtual time like those, but left to CI for their processor time.
 * - `always`: in real time, with each run of CI.
 * - `shared`: in real time; each run of CI has a share of these files.
 * - `cases`: conformance in real time; each run of CI has a share of the cases of each file.
 * - `whole`: builds of the whole project and installs of runtimes, in `npm run test:all` only.
 */
export type Suite = "quick" | "long" | "always" | "shared" | "cases" | "whole"

const within = (folder: string, ...names: ReadonlyArray<string>): ReadonlyArray<string> =>
  names.map((name) => `${folder}${name}.test.ts`)

/** The few tests of `npm test` with real sockets and processes. */
const quickInRealTime = within("", "cluster/cluster", "repository/readme", "websocket/dials")

/** Files, and folders with a final `/`, below `test/`. The longest match counts. Files run in this order. */
const paths: Readonly<Record<Suite, ReadonlyArray<string>>> = {
  quick: [
    "repository/",
    "support/virtualTime.test.ts",
    ...["protocol/", "gossip/", "decoders/"],
    ...within("etcd/", "backDuringTakeover", "doubts", "endedNames", "groups", "handoff", "leaseLost"),
    ...within("etcd/", "finalEnds", "leaseLostTwice", "leaseRenewedLate"),
    ...within("etcd/", "leaseRegained", "listing", "memory", "options", "outage", "ownClient", "renewals"),
    ...within("etcd/", "restarted", "sameId", "silentwatch", "stored", "versions"),
    ...within("examples/", "chat", "dynamic-supervisor", "fenced", "my-processes", "workers"),
    ...within("conformance/", "memory", "withoutStores"),
    ...within("", "sql/groupCommit", "sql/statements", "postgres/address", "postgres/checks", "postgres/lostAnswers"),
    ...within("cluster/", "bank/judge"),
    "web/virtual/",
    ...within("workflow/", "contract", "races", "engine", "queues", "cluster"),
    ...within("web/", "events", "leaving", "origins", "plain"),
    ...["engine/", "simulation/"],
    ...quickInRealTime
  ],
  long: [
    ...within("", "conformance/etcd", "conformance/gossip-lossy", "conformance/coldNames"),
    ...["model/", "linearizability/", "engine/load/", "engine/costs/"],
    ...within("", "repository/architecture", "etcd/histories", "examples/auctionSale", "web/virtual/connections"),
    ...within("protocol/", "coldNames", "keyedAnswers", "largeMap", "packedEntries"),
    ...within("engine/snapshots/", "allNodesLost", "histories", "storedAnswers", "whatIsLost"),
    ...within("engine/handoff/", "constantLoad", "largeStates", "manyMoves", "twoVersions"),
    ...within("engine/", "calls/interruptions", "process/keyedHistories"),
    ...within("engine/registration/", "acknowledgedChange", "adoptedHistories", "tombs"),
    ...within("engine/sends/", "faults", "kills", "otherSworm", "uncertain"),
    ...within("engine/placement/", "scarceRoom", "sidesOfASplit", "vouchingForSilence"),
    ...within("engine/", "durableNames/histories", "registration/tooManyGroups", "supervision/returningHistories"),
    ...within("engine/data/", "collections", "corrections", "costs", "spilledAnswers", "versions"),
    ...within("engine/sends/", "operating"),
    ...within("engine/durableNames/", "outdatedCopies"),
    ...within("engine/commit/", "erasure", "orders", "stores"),
    ...within("simulation/", "bank/safeSeeds", "load/simulate"),
    ...within("", "sql/lockedWrites"),
    ...within("workflow/", "costs", "generated/seeds", "operating"),
    ...within("setup/", "clocks", "durable", "knownOptions", "values"),
    ...within("", "simulation/bank/transferSeeds", "simulation/hashes", "simulation/tally", "workflow/faults")
  ],
  always: [
    ...["released/latest/", "snapshots/"],
    ...within(
      "",
      "repository/docs",
      "repository/bench",
      "repository/deploy",
      "examples/deploy",
      "sql/sqlite",
      "sql/locks",
      "web/middleware"
    )
  ],
  cases: within("", "etcd/conformance", "postgres/conformance", "conformance/websocket", "conformance/sqlite"),
  // with all files that are not listed
  shared: ["released/", "cluster/", "etcd/", "postgres/", ""],
  whole: [...within("", "repository/site", "sql/oldestRuntimes"), "package/"]
}

/** Tests whose outcome depends on the runtime. CI runs these on Deno and Bun, too; `npm run test:all` runs all. */
const byRuntime: ReadonlyArray<string> = [
  ...within("protocol/", "codec", "hash", "text", "wire"),
  ...within("cluster/", "cluster", "memory", "moves", "overload"),
  ...within("", "simulation/hashes", "conformance/websocket", "etcd/runtimes", "etcd/gateway", "postgres/runtimes"),
  ...within("", "web/calls", "web/contract", "web/middleware", "web/server", "sql/sqlite", "sql/locks", "postgres/tls"),
  ...within("", "web/promises", "workflow/contract", "workflow/races", "setup/guest"),
  ...within("observe/", "actions", "closedOutput", "find", "http", "imports", "proxy", "replaced", "sameId"),
  ...within("observe/", "slow", "statesInPipes", "views"),
  ...within("discovery/", "consul", "dns", "garbage", "kubernetes", "lists", "multicast", "proxies", "self"),
  ...within("examples/", "commands", "device", "flights", "room", "two-backends", "web"),
  ...["websocket/", "snapshots/"]
]

/** Every path above, for the test that none is out of date. */
export const listedPaths: ReadonlyArray<string> = [...Object.values(paths).flat(), ...byRuntime]

const rules = Object.entries(paths).flatMap(([suite, all]) => all.map((path) => ({ suite: suite as Suite, path })))

const ruleOf = (file: string): typeof rules[number] =>
  rules.filter(({ path }) => file.startsWith(`test/${path}`)).reduce((a, b) => b.path.length > a.path.length ? b : a)

/** `file` is a path from the repository's root, with `/`. */
export const suiteOf = (file: string): Suite => ruleOf(file).suite

/** Whether the tests of a file wait for nothing outside their program, and so in virtual time only. */
export const isInMemory = (file: string): boolean =>
  ["quick", "long"].includes(suiteOf(file)) && !quickInRealTime.includes(file.slice("test/".length))

export const dependsOnRuntime = (file: string): boolean => byRuntime.some((path) => file.startsWith(`test/${path}`))

/** All test files, in the order in which they run. */
export const testFiles = (): ReadonlyArray<string> =>
  readdirSync(fileURLToPath(new URL(".", import.meta.url)), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".test.ts"))
    .map((path) => `test/${path.replaceAll("\\", "/")}`)
    .sort()
    .sort((a, b) => rules.indexOf(ruleOf(a)) - rules.indexOf(ruleOf(b)))
