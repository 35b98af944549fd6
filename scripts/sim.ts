// `npm run sim` runs the simulations. `USAGE` lists its flags, and docs/internals/testing.md describes the method.
import { spawn } from "node:child_process"
import { writeFileSync } from "node:fs"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { parseArgs } from "node:util"
import { checkers as bankCheckers } from "../test/simulation/bank/checkers.ts"
import { features as bankFeatures, planOf as bankPlanOf, planWithFailovers } from "../test/simulation/bank/plan.ts"
import { safeCheckers } from "../test/simulation/bank/safes/checkers.ts"
import { simulate as simulateBank } from "../test/simulation/bank/simulate.ts"
import { failoverCheckers, transferCheckers } from "../test/simulation/bank/transferCheckers.ts"
import { checkers } from "../test/simulation/checkers/all.ts"
import { checkers as evictionCheckers } from "../test/simulation/evictions/checkers.ts"
import { planOf as evictionPlanOf } from "../test/simulation/evictions/plan.ts"
import { simulate as simulateEvictions } from "../test/simulation/evictions/simulate.ts"
import { checkers as livesCheckers } from "../test/simulation/lives/checkers.ts"
import { features as livesFeatures, planOf as livesPlanOf, STEPS } from "../test/simulation/lives/plan.ts"
import { play } from "../test/simulation/lives/play.ts"
import { checkers as loadCheckers } from "../test/simulation/load/checkers.ts"
import { planOf as loadPlanOf } from "../test/simulation/load/plan.ts"
import { simulate as simulateLoad } from "../test/simulation/load/simulate.ts"
import { rules } from "../test/simulation/programs/judge.ts"
import { knownFailures } from "../test/simulation/programs/knownFailures.ts"
import { FULL_SERIES, type SeedOutcome, simulateProgram, SITUATIONS } from "../test/simulation/programs/simulate.ts"
import {
  briefReportOf,
  type Failure,
  kindOf,
  kindsTableOf,
  reportOf,
  type Scripted
} from "../test/simulation/report.ts"
import { checkers as roomCheckers } from "../test/simulation/rooms/checkers.ts"
import { planOf as roomPlanOf } from "../test/simulation/rooms/plan.ts"
import { simulate as simulateRoom } from "../test/simulation/rooms/simulate.ts"
import { losesKeptStates, planOf, type Result, simulate } from "../test/simulation/simulate.ts"
import { checkers as slowCheckers } from "../test/simulation/slow/checkers.ts"
import { planOf as slowPlanOf, setups } from "../test/simulation/slow/plan.ts"
import { AIMS, simulate as simulateSlow, SITUATIONS as SLOW_SITUATIONS } from "../test/simulation/slow/simulate.ts"
import { planOf as weekPlanOf } from "../test/simulation/slow/week/plan.ts"
import { simulate as simulateWeek } from "../test/simulation/slow/week/simulate.ts"
import { type Count, sum, tableOf } from "../test/simulation/tally.ts"
import { currentRuntimeName, largeHeapFlags } from "./runtimes.ts"

process.env["SWORM_STRICT"] ??= "1"

const USAGE = `Usage: npm run sim -- [flags]

Simulates seeds one after the other, and prints what each checker has judged and excused. The last line is
"N passed, N failed". A failure prints its seed, the shortest script that still fails, and how to see it again.

  --seeds N   how many (default 100)     --from S   the first (default 1)
  --nodes N   nodes of each (default 5)  --steps N  requests of clients in each (default 60)
  --jobs N    processes (default 2)      --trace    prints the whole history; for one seed
  --only A,B  of the script, only the steps of these numbers; for one seed
  --losses    only seeds in which a node with "eachCall" processes crashes or leaves
  --bank      simulates a bank with stores instead
  --failovers of the bank, lets the database lose its last commits, and checks the sum of all balances
  --lives     simulates names that begin and end all the time instead; it chooses its own nodes, and has 130 steps
  --load      simulates work that takes processor time instead; it has no script, and chooses its own nodes
  --evictions simulates deaths and firewalls on a strict backend instead; it chooses its own nodes and steps
  --rooms     simulates a room with its web servers and clients instead; it chooses its own nodes and steps
  --slow      simulates a slow cluster without a database instead; it chooses its own nodes and steps
  --setup S   of the slow cluster: gossip (the default), keepAll, etcd or postgres
  --week      simulates an operator's week on the slow cluster instead; it chooses its own nodes and steps
  --programs  generates a program for each seed instead (docs/internals/programs.md); --kind also takes a known failure
  --without A,B  of the bank or the lives, switches these features off ("features" in their plan.ts)
  --brief     doesn't shorten the scripts of failures, which takes up to 200 runs each
  --kind K    counts only violations of this kind, the word before their colon
  --hashes    writes the traces of the first 20 seeds for the tests, which compare them on every runtime
  --help      prints this text`

const OPTIONS = {
  seeds: { type: "string", default: "100" },
  from: { type: "string", default: "1" },
  nodes: { type: "string", default: "5" },
  steps: { type: "string" },
  jobs: { type: "string", default: "2" },
  only: { type: "string" },
  losses: { type: "boolean", default: false },
  bank: { type: "boolean", default: false },
  failovers: { type: "boolean", default: false },
  lives: { type: "boolean", default: false },
  load: { type: "boolean", default: false },
  evictions: { type: "boolean", default: false },
  rooms: { type: "boolean", default: false },
  slow: { type: "boolean", default: false },
  week: { type: "boolean", default: false },
  setup: { type: "string" },
  programs: { type: "boolean", default: false },
  without: { type: "string" },
  brief: { type: "boolean", default: false },
  kind: { type: "string" },
  hashes: { type: "boolean", default: false },
  // set by `runApart`: the last line is a `Part` as JSON
  job: { type: "boolean", default: false },
  trace: { type: "boolean", default: false },
  help: { type: "boolean", short: "h", default: false }
} as const

const parseFlags = () => {
  try {
    return parseArgs({ options: OPTIONS }).values
  } catch (error) {
    console.error(`${(error as Error).message}\nnpm run sim -- --help lists the flags.`)
    return process.exit(2)
  }
}

const values = parseFlags()
if (values.help) {
  console.log(USAGE)
  process.exit(0)
}

const count = (text: string, what: string): number => {
  const number = Number(text)
  if (Number.isSafeInteger(number) && number >= 0) return number
  console.error(`--${what} takes a whole number, not "${text}"`)
  return process.exit(2)
}

const featureOf = (text: string): string => {
  const features: ReadonlyArray<string> = values.lives ? livesFeatures : bankFeatures
  if (features.includes(text) && (values.bank || values.lives)) return text
  console.error(`--without needs --bank or --lives, and takes some of ${features.join()}; it got "${text}"`)
  return process.exit(2)
}

const without = values.without?.split(",").map(featureOf)
if (without?.includes("gossip") && without.includes("strict")) {
  console.error("--without takes gossip or strict, not both: the bank needs a backend")
  process.exit(2)
}
if (
  values.programs && values.kind !== undefined && ![...rules, ...knownFailures].some(({ id }) => id === values.kind)
) {
  console.error(`With --programs, --kind takes a rule or a known failure, not "${values.kind}"`)
  process.exit(2)
}
const setup = setups.find((one) => one === (values.setup ?? "gossip"))
if (setup === undefined || (values.setup !== undefined && !values.slow)) {
  console.error(`--setup needs --slow, and takes one of ${setups.join()}; it got "${values.setup}"`)
  process.exit(2)
}
const seeds = count(values.seeds, "seeds")
const from = count(values.from, "from")
const steps = values.steps ?? `${values.lives ? STEPS : 60}`
const shape = { nodes: count(values.nodes, "nodes"), steps: count(steps, "steps") }
const jobs = values.trace ? 1 : Math.max(1, Math.min(seeds, count(values.jobs, "jobs")))

/** The flags that decide what a seed is, and whether it fails. */
const flags = [
  ...values.week
    ? ["--week"]
    : values.slow
    ? ["--slow", "--setup", setup]
    : values.lives
    ? ["--lives"]
    : ["--nodes", values.nodes],
  ...values.slow || values.week ? [] : ["--steps", steps],
  ...values.bank ? ["--bank"] : [],
  ...values.failovers ? ["--failovers"] : [],
  ...values.load ? ["--load"] : [],
  ...values.evictions ? ["--evictions"] : [],
  ...values.rooms ? ["--rooms"] : [],
  ...values.programs ? ["--programs"] : [],
  ...without === undefined ? [] : ["--without", without.join()],
  ...values.kind === undefined ? [] : ["--kind", values.kind]
]

const chosen: Array<number> = []
for (let seed = from; chosen.length < seeds; seed++) {
  if (!values.losses || losesKeptStates(planOf(seed, shape))) chosen.push(seed)
}

/** Returns the plan with the given steps of its script only. */
const cut = <P extends Scripted>(plan: P): P => {
  if (values.only === undefined) return plan
  const wanted = new Set(values.only.split(",").map((number) => count(number, "only")))
  return { ...plan, script: plan.script.filter((_, index) => wanted.has(index)) }
}

/** The result of one job. */
interface Part {
  readonly passed: number
  readonly failed: number
  readonly counts: ReadonlyArray<Count>
  readonly failures: ReadonlyArray<Failure>
}

const runEach = async (run: (seed: number) => Promise<SeedOutcome>): Promise<Part> => {
  const failures: Array<Failure> = []
  let counts: ReadonlyArray<Count> = []
  for (const seed of chosen) {
    const { counts: added, kinds, report } = await run(seed)
    counts = sum([...counts, ...added])
    if (report.length > 0) console.log(report.join("\n"))
    if (kinds.length > 0) failures.push({ seed, kinds })
  }
  return { passed: seeds - failures.length, failed: failures.length, counts, failures }
}

const runSeeds = <P extends Scripted>(
  planFor: (seed: number) => P,
  run: (plan: P, verbose?: boolean) => Promise<Result>
): Promise<Part> =>
  runEach(async (seed) => {
    const plan = cut(planFor(seed))
    const whole = await run(plan, values.trace)
    const violations = whole.violations.filter((one) => values.kind === undefined || kindOf(one) === values.kind)
    const result = { ...whole, violations }
    const report = values.trace ? [...result.trace] : []
    if (seeds === 1) report.push(`seed ${seed}: trace ${result.hash}, settled after ${result.settledMs} ms`)
    // a script that `--only` has cut has other numbers of steps than the command to repeat it needs
    const isBrief = values.brief || values.load || values.only !== undefined
    if (violations.length > 0) {
      report.push(isBrief ? briefReportOf(seed, result) : await reportOf(plan, result, run, flags.join(" ")))
    }
    return { counts: result.counts, kinds: [...new Set(violations.map(kindOf))], report }
  })

const runHere = (): Promise<Part> =>
  values.programs
    ? runEach((seed) => simulateProgram(seed, values))
    : values.week
    ? runSeeds(weekPlanOf, simulateWeek)
    : values.slow
    ? runSeeds((seed) => slowPlanOf(seed, setup), simulateSlow)
    : values.rooms
    ? runSeeds(roomPlanOf, simulateRoom)
    : values.evictions
    ? runSeeds(evictionPlanOf, simulateEvictions)
    : values.load
    ? runSeeds((seed: number) => ({ ...loadPlanOf(seed), script: [] }), simulateLoad)
    : values.lives
    ? runSeeds((seed) => livesPlanOf(seed, { ...shape, without }), play)
    : values.bank
    ? runSeeds(
      (seed) =>
        (values.failovers ? planWithFailovers : bankPlanOf)(seed, {
          ...shape,
          without: bankFeatures.filter((one) => without?.includes(one))
        }),
      simulateBank
    )
    : runSeeds((seed) => planOf(seed, shape), simulate)

/** Runs some of the seeds in a process of its own. */
const runApart = (first: number, many: number): Promise<Part> =>
  new Promise((resolve) => {
    const args = [fileURLToPath(import.meta.url), "--from", `${first}`, "--seeds", `${many}`, "--jobs", "1"]
    args.push(...flags, "--job", ...values.losses ? ["--losses"] : [], ...values.brief ? ["--brief"] : [])
    args.unshift(...largeHeapFlags(currentRuntimeName))
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] })
    let text = ""
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => void (text += chunk))
    child.on("close", () => {
      const found = /\{"passed":.*\}\n$/.exec(text)
      process.stdout.write(found === null ? text : text.slice(0, found.index))
      resolve(found === null ? { passed: 0, failed: many, counts: [], failures: [] } : JSON.parse(found[0]) as Part)
    })
  })

if (values.hashes) {
  const hashes: Record<number, string> = {}
  for (let seed = 1; seed <= 20; seed++) hashes[seed] = (await simulate(planOf(seed))).hash
  writeFileSync(new URL("../test/simulation/hashes.json", import.meta.url), `${JSON.stringify(hashes, null, 2)}\n`)
  process.exit(0)
}

const shares = Array.from({ length: jobs }, (_, job) => Math.floor((seeds * job) / jobs))
const parts = jobs === 1 ? [await runHere()] : await Promise.all(
  shares.map((start, job) => runApart(chosen[start]!, (shares[job + 1] ?? seeds) - start))
)
const total = (key: "passed" | "failed"): number => parts.reduce((sum, part) => sum + part[key], 0)
const counts = parts.flatMap((part) => part.counts)
const unreached = values.programs && seeds >= FULL_SERIES && !values.job
  ? SITUATIONS.filter((situation) => !counts.some(({ checker }) => checker === situation))
  : []
if (values.job) {
  console.log(JSON.stringify(parts[0]))
} else {
  const used = values.week
    ? [...slowCheckers, { name: SLOW_SITUATIONS }]
    : values.slow
    ? [...slowCheckers, { name: AIMS }, { name: SLOW_SITUATIONS }]
    : values.rooms
    ? roomCheckers
    : values.evictions
    ? evictionCheckers
    : values.load
    ? loadCheckers
    : values.lives
    ? livesCheckers
    : values.bank
    ? values.failovers ? failoverCheckers : [...bankCheckers, ...transferCheckers, ...safeCheckers]
    : checkers
  const names = values.programs ? [...rules.map(({ id }) => id), ...SITUATIONS] : used.map(({ name }) => name)
  const failures = parts.flatMap((part) => part.failures)
  console.log(tableOf(names, counts))
  if (unreached.length > 0) console.log(`No seed has reached: ${unreached.join(", ")}`)
  if (failures.length > 0) console.log(kindsTableOf(failures))
  console.log(`${total("passed")} passed, ${total("failed")} failed`)
}
process.exitCode = total("failed") > 0 || unreached.length > 0 || seeds === 0 ? 1 : 0
