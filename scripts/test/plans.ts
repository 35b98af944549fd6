/**
 * The stages of each test command. Test stages run one after the other, so tests in real time don't compete with other
 * suites. Simulations run beside them, and get the processor time that the tests leave idle.
 */
import { dependsOnRuntime, isNightlyOnly, type Suite, suiteOf, suites } from "../../test/suites.ts"
import { type RuntimeName, runtimeNames } from "../runtimes.ts"

type Files = ReadonlyArray<string>

/** Test files of one suite on one runtime. */
export interface TestStage {
  readonly title: Suite
  readonly runtime: RuntimeName
  readonly files: Files
  /** Whether each scenario runs in only one of its variants (test/support/variants.ts). */
  readonly hasOneVariant?: boolean
  /** The number of files that run at the same time. By default, that is one for each core, and at most four. */
  readonly workers?: number
}

/** A series of seeds, given as arguments of `scripts/sim.ts`. */
export interface SimulationStage {
  readonly title: string
  readonly args: ReadonlyArray<string>
}

export type Stage = TestStage | SimulationStage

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
  ...["gossip", "keepAll", "etcd", "postgres"].map((setup) =>
    simulation(`slow cluster, ${setup}`, "--slow", "--setup", setup, "--seeds", "100")
  ),
  simulation("slow cluster, an operator's week", "--week", "--seeds", "100"),
  rooms(400)
]

/** Runs the files on one runtime, suite by suite. */
export const stagesOn = (runtime: RuntimeName, files: Files): ReadonlyArray<TestStage> =>
  suites.map((suite) => ({ title: suite, runtime, files: files.filter((file) => suiteOf(file) === suite) }))

const onOtherRuntimes = (files: Files): ReadonlyArray<TestStage> =>
  runtimeNames.flatMap((runtime) => runtime === "node" ? [] : stagesOn(runtime, files.filter(dependsOnRuntime)))

/** The real tests of CI often wait, so three of them can share two cores. With four, calls time out on a slow machine. */
const withSharedCores = (stage: TestStage): TestStage => stage.title === "real" ? { ...stage, workers: 3 } : stage

/** The stages that `.ci/run` adds to the quick suite, which it has run on Node. */
export const ciPlan = (files: Files): ReadonlyArray<Stage> => {
  const inCi = files.filter((file) => !isNightlyOnly(file))
  const onNode = stagesOn("node", inCi.filter((file) => suiteOf(file) !== "quick"))
  return [...[...onNode, ...onOtherRuntimes(inCi)].map(withSharedCores), generatedPrograms(600), rooms(50)]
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
