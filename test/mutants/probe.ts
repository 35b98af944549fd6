// Simulates seeds until one fails, in the copy that this file is part of; prints what it found as one line of JSON.
//   --seeds 3,17 or --from 1 --count 100     --lives, --rooms or --programs selects another workload
import { parseArgs } from "node:util"
import { planOf as livesPlanOf } from "../simulation/lives/plan.ts"
import { play } from "../simulation/lives/play.ts"
import { simulateProgram } from "../simulation/programs/simulate.ts"
import { planOf as roomPlanOf } from "../simulation/rooms/plan.ts"
import { simulate as simulateRoom } from "../simulation/rooms/simulate.ts"
import { planOf, simulate } from "../simulation/simulate.ts"
import { SHAPE } from "./mutant.ts"
import { staleErrorIn } from "./stale.ts"

/** The result: a failing seed with the broken promise, or that none fails. */
export interface Probed {
  readonly seed?: number
  readonly violation?: string
  readonly passed: number
}

const { values } = parseArgs({
  options: {
    seeds: { type: "string" },
    from: { type: "string", default: "1" },
    count: { type: "string", default: "0" },
    lives: { type: "boolean", default: false },
    rooms: { type: "boolean", default: false },
    programs: { type: "boolean", default: false }
  }
})

const seeds = values.seeds?.split(",").map(Number) ??
  Array.from({ length: Number(values.count) }, (_, index) => Number(values.from) + index)

const report = (probed: Probed): void => console.log(JSON.stringify(probed))

let passed = 0
let seed: number | undefined

// internal errors are thrown outside the simulation, which therefore can't catch them
process.on("uncaughtException", (error) => {
  report({ ...(seed === undefined ? {} : { seed }), violation: String(error), passed })
  process.exit()
})

const violationsOf = async (seed: number): Promise<ReadonlyArray<string>> => {
  if (values.rooms) return (await simulateRoom(roomPlanOf(seed))).violations
  if (!values.programs) {
    return (await (values.lives ? play(livesPlanOf(seed)) : simulate(planOf(seed, SHAPE)))).violations
  }
  const { kinds, report } = await simulateProgram(seed, { brief: true })
  // The kinds of a program's violations omit the texts of errors.
  return kinds.length === 0 ? [] : [...kinds, ...report]
}

const probe = async (): Promise<Probed> => {
  for (seed of seeds) {
    const violations = await violationsOf(seed)
    const violation = violations.find((text) => staleErrorIn(text) !== undefined) ?? violations[0]
    if (violation !== undefined) return { seed, violation, passed }
    passed++
  }
  return { passed }
}

report(await probe())
