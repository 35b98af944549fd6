/**
 * This workload generates trees of steps, races, children and compensations, and interrupts half of them. Each tree
 * runs on a simulated cluster. There are three kinds of runs:
 *
 * - Without faults, or with races during an outage, each result and the count of each activity and job must match the
 *   model. A tree whose result depends on a tie is generated again.
 * - With kills and deploys, every execution must finish, and none with a defect.
 * - In trees that consist of ties and then fail, exactly the completed activities must be compensated.
 *
 * Each seed runs twice: once with the usual replays, and once with all suspended executions parked in memory, whatever
 * their size.
 *
 *   SWORM_WORKFLOW_SEEDS=1-2000 npm test -- test/adapters/workflow/generated
 */
import { Cause, Effect, Option, Stream } from "effect"
import { WorkflowEngine } from "effect/workflow"
import * as Workflows from "@sworm/sworm/workflow"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { Dice } from "../../../support/faultScripts.ts"
import { Notes } from "../support.ts"
import { Cluster } from "../world.ts"
import { predict } from "./model.ts"
import { ENDED, Flow, layerOf, signal, TICK_MS } from "./program.ts"
import { flatten, growRaces, growTies, growTree, nearTick, OUTAGE_TICKS, ROOT, show, type Tree } from "./trees.ts"

const END_WITHIN_MS = 300_000

type Mode = "calm" | "ties" | "outage" | "faults"
type Event = readonly [tick: number, happen: () => unknown]

const planOf = (dice: Dice, mode: Mode): { tree: Tree; stop: number; expected: ReadonlyArray<string> } => {
  if (mode === "ties") {
    return { tree: growTies(dice), stop: dice.chance(0.3) ? nearTick(dice, 1) : Infinity, expected: [] }
  }
  const tree = mode === "outage" ? growRaces(dice) : growTree(dice)
  const stop = mode !== "outage" && dice.chance(0.5) ? dice.below(12) + 0.5 : Infinity
  const expected = mode === "faults" ? [] : predict(tree, stop)
  return expected === undefined ? planOf(dice, mode) : { tree, stop, expected }
}

/** By a list, which wakes none. */
const unfinished = Workflows.Executions.use(({ list }) => Stream.runCollect(list(Flow))).pipe(
  Effect.map((all) => all.filter(({ status }) => ["Running", "Suspended", "Stuck"].includes(status))),
  Effect.map((all) => all.map(({ reason = "", status }) => `one stays ${status} ${reason}`)),
  Effect.orElseSucceed(() => ["there is no list"])
)

const resultOf = Effect.fnUntraced(function* (key: string) {
  const result = Option.getOrUndefined(yield* Flow.poll(yield* Flow.executionId({ key })))
  if (result?._tag !== "Complete") return []
  if (result.exit._tag === "Success") return [`${key}: ${result.exit.value}`]
  const { cause } = result.exit
  return [`${key}: ${Cause.hasDies(cause) ? `Died of ${cause}` : Cause.hasFails(cause) ? "Failed" : "Interrupted"}`]
})

const differences = (seen: ReadonlyArray<string>, expected: ReadonlyArray<string>): ReadonlyArray<string> =>
  [...new Set([...seen, ...expected])].flatMap((line) => {
    const [is, should] = [seen, expected].map((lines) => lines.filter((one) => one === line).length)
    return is === should ? [] : `"${line}" ${is} times, not ${should}`
  })

/** In an execution that has failed, a compensation has run once if an activity of its step has ended, and otherwise never. */
const wrongCompensations = (tree: Tree, notes: Notes): ReadonlyArray<string> =>
  flatten(tree).flatMap(([part]) => {
    if (part.kind !== "undoable") return []
    const [step, { name }] = part.parts
    const hasEnded = flatten(step).some(([one]) => notes.count(ENDED + one.name) > 0)
    return differences(notes.lines.filter((line) => line === name), hasEnded ? [name] : [])
  })

/** Returns what is wrong, and then the tree. */
export const simulate = async (seed: number, parksAll: boolean): Promise<ReadonlyArray<string>> => {
  const dice = new Dice(seededRandom(seed))
  const mode = seed % 10 === 0 ? "outage" : seed % 10 > 6 ? "faults" : seed % 5 === 1 ? "ties" : "calm"
  const { expected, stop, tree } = planOf(dice, mode)
  const notes = new Notes()
  const nodes = mode !== "outage" && dice.chance(0.12) ? ["a", "b"] : ["a"]
  const backend = dice.chance(0.2) ? "strict" : "gossip"
  const options = { backend, seed, parksAll, finishWithin: 3000 } as const
  const cluster = await new Cluster(() => layerOf(tree, notes), options).form(...nodes)
  const { world } = cluster
  const replace = async (): Promise<void> => {
    const node = dice.pick(nodes)
    if (dice.chance(0.5)) await cluster.leave(node)
    else world.crash(node)
    await cluster.form(node)
  }
  const faults: Readonly<Record<Mode, ReadonlyArray<Event>>> = {
    calm: [],
    ties: [],
    outage: [[1, () => world.crash("a")], [OUTAGE_TICKS, () => cluster.form("a")]],
    // right after a tick, when the writes are
    faults: Array.from({ length: 1 + dice.below(3) }, () => [dice.below(14) + dice.below(40) / TICK_MS, replace])
  }
  const id = await cluster.get("a", Flow.execute({ key: ROOT }, { discard: true }))
  const events = [...faults[mode]]
  const interrupt = mode === "ties" && dice.chance(0.7)
    ? WorkflowEngine.WorkflowEngine.use((engine) => engine.interruptUnsafe(Flow, id))
    : Flow.interrupt(id)
  if (stop < Infinity) events.push([stop, () => cluster.get("a", interrupt)])
  for (const [part, key] of flatten(tree)) {
    if (part.kind === "signal") events.push([part.ticks, () => cluster.get("a", signal(key, part.name))])
  }
  const sinceMs = cluster.nowMs
  for (const [tick, happen] of events.sort(([a], [b]) => a - b)) {
    await cluster.pass(Math.max(0, sinceMs + tick * TICK_MS - cluster.nowMs))
    await happen()
  }
  let open: ReadonlyArray<string>
  do open = await cluster.get("a", Effect.delay(unfinished, 2.5 * TICK_MS))
  while (open.length > 0 && cluster.nowMs < sinceMs + END_WITHIN_MS)
  // a list shows an end a moment before a poll does
  await cluster.pass(TICK_MS)
  const results = (await cluster.get("a", Effect.forEach(new Set(flatten(tree).map(([, key]) => key)), resultOf)))
    .flat()
  const found = [
    ...open,
    ...results[0]?.startsWith(ROOT) ? [] : ["the root has no result"],
    ...mode === "ties" ? wrongCompensations(tree, notes) : [],
    ...mode === "faults" || mode === "ties"
      ? results.filter((line) => line.includes("Died"))
      : differences([...notes.lines.filter((line) => !line.startsWith(ENDED)), ...results], expected)
  ]
  return found.length === 0 ? [] : [...found, `${mode} on ${backend} ${nodes}, interrupt at ${stop}: ${show(tree)}`]
}
