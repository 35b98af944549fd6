/** `rest`: traffic and processor time of idle nodes, with many names and with few. */
import { cluster } from "./commands.ts"
import { allKnown, gather } from "./gathering.ts"
import { type Figures, median, type Params, printLine, repeated, runAlone } from "./lines.ts"
import { pause } from "./nodes.ts"
import { type Rates, SimulatedCluster } from "./simulatedCluster.ts"

const FEW = 1000
const SETTLE_MS = 8000
const QUICK_SETTLE_MS = 2000

/** Three nodes in processes of their own, over sockets. */
export const threeAtRest = async (names: number, seconds: number, settleMs = SETTLE_MS): Promise<Rates> => {
  await using round = cluster()
  const nodes = await gather(round, ["a", "b", "c"], ["--counted"])
  await nodes[0]!.ask("register", { names, callers: 100 })
  await allKnown(nodes, names)
  // until all nodes have exchanged their state
  await pause(settleMs)
  const usage = () => Promise.all(nodes.map((node) => node.ask("usage", null)))
  const before = await usage()
  await pause(seconds * 1000)
  const after = await usage()
  const perSecond = (of: (used: (typeof after)[number]) => number): number =>
    median(after.map((used, i) => (of(used) - of(before[i]!)) / (used.atMs - before[i]!.atMs) * 1000))
  return {
    bytesPerSecond: perSecond(({ sentBytes }) => sentBytes),
    framesPerSecond: perSecond(({ sentFrames }) => sentFrames),
    cpuMsPerSecond: perSecond(({ cpuMs }) => cpuMs)
  }
}

/** Many nodes in one program. */
export const clusterAtRest = async (nodes: number, names: number, seconds: number): Promise<Rates> => {
  const simulated = new SimulatedCluster(nodes)
  await simulated.form()
  if (names > 0) await simulated.register(names)
  // until updates about new members are no longer sent
  await simulated.pass(60 + nodes)
  return await simulated.rest(seconds)
}

const printRates = (
  id: string,
  many: ReadonlyArray<Rates>,
  few: ReadonlyArray<Rates>,
  params: Params
): void => {
  const name = `the same with ${FEW} names`
  for (const [suffix, unit, key] of [["", "bytes/s", "bytesPerSecond"], [".cpu", "ms/s", "cpuMsPerSecond"]] as const) {
    const values = many.map((rates) => rates[key])
    printLine({ id: id + suffix, unit, values, yardstick: [name, few.map((rates) => rates[key])], params })
  }
}

export const restFigures: Figures = async (wanted, { quick }) => {
  const names = quick ? 5000 : 100_000
  const settleMs = quick ? QUICK_SETTLE_MS : SETTLE_MS
  const count = quick ? 1 : 3
  if (wanted("rest")) {
    const seconds = quick ? 3 : 20
    const many = await repeated(count, () => threeAtRest(names, seconds, settleMs))
    const few = await repeated(count, () => threeAtRest(FEW, seconds, settleMs))
    printRates("rest", many, few, { nodes: 3, names, seconds, how: "processes, sockets; frames sent" })
  }
  if (wanted("rest") || wanted("rest.50")) {
    const seconds = quick ? 10 : 30
    const nodes = quick ? 10 : 50
    const here = quick ? 3000 : 20_000
    const many = await repeated(1, () => clusterAtRest(nodes, here, seconds))
    const few = await repeated(1, () => clusterAtRest(nodes, FEW, seconds))
    printRates("rest.50", many, few, { nodes, names: here, seconds, how: "one program, simulated network and time" })
  }
}

await runAlone(import.meta.url, restFigures)
