/** The stages of each test command. Stages run one after the other, so tests in real time have the machine to themselves. */
import { mutants } from "../../test/mutants/all.ts"
import { formatShare, isInShare, type Share } from "../../test/support/share.ts"
import { dependsOnRuntime, isInMemory, type Suite, suiteOf } from "../../test/suites.ts"
import { type RuntimeName, runtimeNames } from "../runtimes.ts"
import { patternOf, type Selection } from "./selection.ts"

/** Test files on one runtime. */
export interface TestStage {
  readonly title: string
  readonly runtime: RuntimeName
  readonly files: ReadonlyArray<string>
  readonly share?: Share
  readonly selection?: Selection
}

/** A script whose last line is `N passed, N failed`. */
export interface ScriptStage {
  readonly title: string
  readonly script: string
  readonly args: ReadonlyArray<string>
}

export type Stage = TestStage | ScriptStage

type Files = ReadonlyArray<string>

/** Number of shares into which the tests in real time and the mutants are divided. Each run of CI has one. */
export const SHARES = 32

const of = (files: Files, ...suites: ReadonlyArray<Suite>): Files =>
  files.filter((file) => suites.includes(suiteOf(file)))

const simulation = (title: string, ...args: ReadonlyArray<string>): ScriptStage => ({
  title,
  script: "scripts/sim.ts",
  args
})

const fixedSeeds: ReadonlyArray<ScriptStage> = [
  simulation("simulation", "--seeds", "80"),
  // in a cluster of two, no third node repairs what one has missed
  simulation("simulation of two nodes", "--seeds", "60", "--nodes", "2"),
  // few of the seeds above check `"eachCall"` across the loss of a node
  simulation("simulation of seeds that lose a node", "--losses", "--seeds", "30", "--from", "151", "--nodes", "3"),
  ...["2", "3", "5"].map((nodes) =>
    simulation(`the bank on ${nodes} nodes`, "--bank", "--seeds", "30", "--from", `${nodes}001`, "--nodes", nodes)
  ),
  ...["1", "41", "81"].map((from) => simulation(`lives from seed ${from}`, "--lives", "--seeds", "40", "--from", from))
]

const generatedPrograms: ScriptStage = simulation("generated programs", "--programs", "--seeds", "800", "--brief")

/** `npm test`: the quick files, and those tests of the long ones that catch a mutant. */
export const quickPlan = (files: Files): ReadonlyArray<TestStage> => {
  const selection = Object.fromEntries(
    of(files, "long").flatMap((file) => {
      const titles = mutants.flatMap(({ test }) => test?.[0] === file ? test[1] : [])
      return titles.length === 0 ? [] : [[file, patternOf(titles)]]
    })
  )
  return [{
    title: "quick tests",
    runtime: "node",
    files: [...of(files, "quick"), ...Object.keys(selection)],
    selection
  }]
}

/** The stages of `.ci/run` after `npm test`. `firstSeed` and `share` change with the commit; `touched` files replace Node's share. */
export const ciPlan = (files: Files, share: Share, firstSeed: number, touched: Files = []): ReadonlyArray<Stage> => {
  const on = (runtime: RuntimeName): Files => runtime === "node" ? files : files.filter(dependsOnRuntime)
  const inMemory = runtimeNames.map((runtime): Stage => ({
    title: "in memory",
    runtime,
    files: runtime === "node" ? of(files, "long") : of(on(runtime), "quick", "long").filter(isInMemory)
  }))
  const inRealTime = runtimeNames.map((runtime, at): Stage => {
    // each runtime has other files and cases, so that a share has more of them
    const own = { ...share, index: (share.index + at * Math.floor(share.of / runtimeNames.length)) % share.of }
    const isShared = (file: string): boolean =>
      suiteOf(file) === "shared" || (runtime !== "node" && suiteOf(file) === "quick" && !isInMemory(file))
    const drawn = on(runtime).filter(isShared).filter((_, n) => isInShare(own, n))
    return {
      title: `in real time, with share ${formatShare(own)}`,
      runtime,
      files: [
        ...of(on(runtime), "always", "cases"),
        ...runtime === "node" ? new Set([...touched, ...drawn.slice(touched.length)]) : drawn
      ],
      share: own
    }
  })
  return [
    ...inMemory,
    // each share has one stage of the plain simulation, one of the bank, and one of lives
    ...fixedSeeds.filter((_, at) => at % 3 === share.index % 3),
    generatedPrograms,
    simulation("simulation, seeds of this commit", "--seeds", "30", "--from", `${firstSeed}`),
    simulation("lives, seeds of this commit", "--lives", "--seeds", "20", "--from", `${firstSeed}`),
    { title: "mutants", script: "scripts/mutants.ts", args: ["--share", formatShare(share)] },
    ...inRealTime
  ]
}

/** Every file on these runtimes; builds of the whole project on the first only, since they start programs of their own. */
export const filesPlan = (files: Files, runtimes: ReadonlyArray<RuntimeName>): ReadonlyArray<Stage> => [
  ...runtimes.map((runtime) => ({ title: "in memory", runtime, files: files.filter(isInMemory) })),
  ...runtimes.map((runtime) => ({
    title: "in real time",
    runtime,
    files: files.filter((file) => !isInMemory(file) && suiteOf(file) !== "whole")
  })),
  { title: "the package and the site", runtime: runtimes[0]!, files: of(files, "whole") }
]

/** `npm run test:all`. */
export const allPlan = (files: Files): ReadonlyArray<Stage> => [
  ...filesPlan(files, runtimeNames),
  ...fixedSeeds,
  generatedPrograms,
  { title: "mutants", script: "scripts/mutants.ts", args: [] }
]

/** A plan for a machine without a current Node: its files go to `substitute`, unless they run there anyway, or start Node. */
export const withoutNode = (plan: ReadonlyArray<Stage>, substitute: RuntimeName): ReadonlyArray<Stage> => {
  const covered = new Set(plan.flatMap((stage) => "files" in stage && stage.runtime === substitute ? stage.files : []))
  const moves = (file: string): boolean => !covered.has(file) && suiteOf(file) !== "whole"
  return plan.map((stage) =>
    "files" in stage && stage.runtime === "node"
      ? { ...stage, runtime: substitute, files: stage.files.filter(moves) }
      : stage
  )
}

const reasons: Readonly<Record<Suite, string>> = {
  quick: 'in "npm test"',
  long: 'for their processor time, except tests that catch a mutant: in ".ci/run" and "npm run test:all"',
  always: 'in real time: in ".ci/run" and "npm run test:all"',
  cases: 'in real time: in ".ci/run" and "npm run test:all"',
  shared: 'in real time: in "npm run test:all", and some with each commit in ".ci/run"',
  whole: 'builds of the package and the site: in "npm run test:all", with Node 22.18 or later'
}

/** The reason for each file that a plan leaves out, on all runtimes or on Deno and Bun. */
export const leftOutBy = (plan: ReadonlyArray<Stage>, files: Files): ReadonlyArray<string> =>
  files.flatMap((file) => {
    const runtimes = new Set(
      plan.flatMap((stage) =>
        "files" in stage && stage.files.includes(file) && stage.selection?.[file] === undefined ? stage.runtime : []
      )
    )
    if (runtimes.size === 0) return [reasons[suiteOf(file)]]
    if (runtimes.size === runtimeNames.length) return []
    return suiteOf(file) === "whole"
      ? ["on the other runtimes, since they start all three themselves"]
      : ['on the other runtimes: in "npm run test:all"']
  })
