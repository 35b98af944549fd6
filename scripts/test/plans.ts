/**
 * The stages of each test command. Test stages run one after the other, so tests in real time don't compete with other
 * suites. Simulations run beside them, and get the processor time that the tests leave idle.
 */
import { dependsOnRuntime, type Suite, suiteOf, suites } from "../../test/suites.ts"
import { type RuntimeName, runtimeNames } from "../runtimes.ts"

type Files = ReadonlyArray<string>

/** Test files of one suite on one runtime. */
export interface TestStage {
  readonly title: Suite
  readonly runtime: RuntimeName
  readonly files: Files
}

/** A series of seeds, given as arguments of `scripts/sim.ts`. */
export interface SimulationStage {
  readonly title: string
  readonly args: ReadonlyArray<string>
}

export type Stage = TestStage | SimulationStage

/** CI runs the test files whose paths begin with one of these prefixes. All of `.ci/run` must fit into 30 minutes. */
export const ciList: ReadonlyArray<string> = [
  // the engine
  "test/engine/process/",
  "test/acceptance/",
  "test/conformance/memory.",
  "test/simulation/hashes.",
  "test/simulation/programs/",
  // tests of the engine that take too long for `npm test`
  "test/copies/moduleState.",
  "test/engine/costs/movesAndFailovers.",
  "test/engine/handoff/deploys.",
  "test/engine/handoff/lossAtEachStep.",
  "test/engine/handoff/postponedMoves.",
  "test/engine/handoff/trialMoves.",
  "test/engine/load/busySleepers.",
  "test/engine/load/busyStore.",
  "test/engine/load/poisonMessages.",
  "test/engine/messaging/stoppedGroupMembers.",
  "test/engine/node/placement/votes.",
  "test/engine/registry/deletedNames.",
  "test/engine/registry/deletions.",
  "test/engine/registry/replaceAdoption.",
  "test/engine/registry/tombstoneLimit.",
  "test/engine/registry/tombstoneRemoval.",
  "test/engine/storage/data/largeValues.",
  "test/engine/storage/data/pageCache.",
  "test/engine/storage/indexes/functionCheck.",
  "test/engine/storage/lives/timers.",
  "test/engine/storage/names/dueNames.",
  "test/engine/storage/names/existing.",
  "test/engine/storage/names/groups.",
  "test/engine/storage/names/resumedRuns.",
  "test/engine/storage/names/wakeLimiter.",
  "test/engine/storage/snapshots/largeSnapshots.",
  "test/engine/storage/snapshots/silentReplica.",
  "test/engine/storage/snapshots/storedResponses.",
  "test/engine/supervisor/failuresInSplits.",
  "test/engine/supervisor/lastSurvivor.",
  "test/engine/supervisor/rejoinForgets.",
  "test/etcd/deletedNames.",
  "test/etcd/stored.",
  "test/inbox/delivery.",
  "test/observe/unattended.",
  "test/projection/identity.",
  "test/protocol/rows.",
  "test/simulation/bank/histories.",
  "test/simulation/evictions/rules.",
  "test/simulation/mutants.",
  "test/workflow/fanOut.",
  "test/workflow/innocents.",
  "test/workflow/loops.",
  // Yjs documents through faults, and with the pages and data of 0.4.0
  "test/yjs/faults.",
  "test/yjs/listing.",
  // a flat heap on each runtime
  "test/heap/",
  // the README's installations, and an installation from the packed package
  "test/package/clone.",
  "test/package/packed.",
  // the stored data and the web clients of all releases, and a cluster with the latest release
  "test/released/latest/",
  // a cluster on PostgreSQL in which a node is killed, and a cluster of the three runtimes
  "test/setup/processes.",
  "test/cluster/cluster.",
  // the adapters on real sockets and servers
  "test/conformance/websocketMain.real.",
  "test/discovery/dnsTimeouts.real.",
  "test/discovery/multicast.real.portable.",
  "test/etcd/mainConformance.real.",
  "test/etcd/server.real.",
  "test/etcd/tls.real.",
  "test/observe/cliProgram.real.",
  "test/observe/sameId.real.",
  "test/observe/script.real.",
  "test/postgres/fenced.real.",
  "test/postgres/hosts.real.",
  "test/postgres/isolation.real.",
  "test/postgres/lostWrites.real.",
  "test/postgres/mainConformance.real.",
  "test/postgres/privileges.real.",
  "test/postgres/tls.real.",
  "test/postgres/values.real.",
  "test/projection/sqlTable.real.",
  "test/projection/wrongTables.real.",
  "test/setup/drains.real.",
  "test/setup/layerOnPostgres.real.",
  "test/setup/mistakes.real.",
  "test/setup/withoutDatabaseOnEtcd.real.",
  "test/sql/clients.real.",
  "test/sql/commits.real.",
  "test/sql/locks.real.",
  "test/sql/plans.real.",
  "test/sql/postgresSessions.real.",
  "test/sql/singleStatements.real.",
  "test/web/calls.real.",
  "test/web/hosts/deploys.real.",
  "test/web/keys.real.",
  "test/web/methods.real.",
  "test/web/middleware.real.",
  "test/web/openapi.real.",
  "test/web/promiseClient.real.",
  "test/web/readiness.real.",
  "test/web/server.real.",
  "test/websocket/announcing.real.",
  "test/websocket/asleep.real.",
  "test/websocket/crowds.real.",
  "test/websocket/greetings.real.",
  "test/websocket/silence.real.",
  "test/websocket/tls.real.portable.",
  "test/websocket/visitors.real.",
  // SQL stores
  "test/setup/costs.",
  "test/sql/fullDisk.",
  // the manual's examples and the repository's rules
  "test/repository/architecture.",
  "test/repository/docs.",
  "test/repository/exports.",
  "test/repository/readme.",
  "test/repository/sideEffects."
]

const simulation = (title: string, ...args: ReadonlyArray<string>): SimulationStage => ({ title, args })

const generatedPrograms = (seeds: number): SimulationStage =>
  simulation("generated programs", "--programs", "--seeds", `${seeds}`, "--brief")

const rooms = (seeds: number): SimulationStage => simulation("rooms", "--rooms", "--seeds", `${seeds}`, "--brief")

const otherSimulations: ReadonlyArray<SimulationStage> = [
  simulation("simulation", "--seeds", "80"),
  // in a cluster of two, no third node repairs what one has missed
  simulation("simulation of two nodes", "--seeds", "60", "--nodes", "2"),
  // few of the seeds above check `"eachCall"` across the loss of a node
  simulation("simulation of seeds that lose a node", "--losses", "--seeds", "30", "--from", "151", "--nodes", "3"),
  ...["2", "3", "5"].map((nodes) =>
    simulation(`the bank on ${nodes} nodes`, "--bank", "--seeds", "30", "--from", `${nodes}001`, "--nodes", nodes)
  ),
  simulation("lives", "--lives", "--seeds", "120"),
  rooms(400)
]

/** Runs the files on one runtime, suite by suite. */
export const stagesOn = (runtime: RuntimeName, files: Files): ReadonlyArray<TestStage> =>
  suites.map((suite) => ({ title: suite, runtime, files: files.filter((file) => suiteOf(file) === suite) }))

const onOtherRuntimes = (files: Files): ReadonlyArray<TestStage> =>
  runtimeNames.flatMap((runtime) => runtime === "node" ? [] : stagesOn(runtime, files.filter(dependsOnRuntime)))

/** The stages that `.ci/run` adds to `npm test`, which has run the quick suite on Node. */
export const ciPlan = (files: Files): ReadonlyArray<Stage> => {
  const quick = files.filter((file) => suiteOf(file) === "quick")
  const listed = files.filter((file) => suiteOf(file) !== "quick" && ciList.some((prefix) => file.startsWith(prefix)))
  return [...stagesOn("node", listed), ...onOtherRuntimes([...quick, ...listed]), generatedPrograms(600), rooms(50)]
}

/** The stages of `npm test -- --suite all`. */
export const allPlan = (files: Files): ReadonlyArray<Stage> => [
  ...stagesOn("node", files),
  ...onOtherRuntimes(files),
  ...otherSimulations,
  // A series of this length also has to reach each row of `STOP_PLANS` and each kind of fault.
  generatedPrograms(2000)
]

/** Adapts a plan to a machine without a current Node: Node's files go to `substitute`, unless they run there anyway. */
export const withoutNode = (plan: ReadonlyArray<Stage>, substitute: RuntimeName): ReadonlyArray<Stage> => {
  const covered = new Set(plan.flatMap((stage) => "files" in stage && stage.runtime === substitute ? stage.files : []))
  return plan.map((stage) =>
    "files" in stage && stage.runtime === "node"
      ? { ...stage, runtime: substitute, files: stage.files.filter((file) => !covered.has(file)) }
      : stage
  )
}
