/** Stored calls as they are deployed: three nodes, PostgreSQL with latency, and one hot name beside many. */
import { fileURLToPath } from "node:url"
import { Round, until } from "../cluster/nodes.ts"
import { type Figures, lineOf, print, roundMsOf, roundsOf, seconds } from "../measure.ts"
import { openDatabases } from "./databases.ts"
import type { DeployedCommands, TimedCalls } from "./deployedNode.ts"
import { CALLERS, expectEachOnce, NAMES } from "./load.ts"
import { startProxy } from "./proxy.ts"

const LATENCY_MS = 2
/** Each node's part of `CALLERS`. */
const SHARES = [34, 33, 33]
/** A p99 needs more calls than a rate, and three programs take longer to compile their code. */
const [LONGER, WARM_UP_ROUNDS] = [5, 5]

const summed = (parts: ReadonlyArray<TimedCalls>) => {
  const times = parts.flatMap((part) => part.times).sort((a, b) => a - b)
  return { rate: parts.reduce((sum, part) => sum + part.perSecond, 0), p99: times[Math.ceil(0.99 * times.length) - 1]! }
}

const startNodes = async (url: string, schema: string): Promise<Round<DeployedCommands>> => {
  const nodes = new Round<DeployedCommands>(fileURLToPath(new URL("deployedNode.ts", import.meta.url)))
  await Promise.all(["a", "b", "c"].map((id) => nodes.spawn([id, url, schema]).heard("address")))
  for (const node of nodes.children) {
    if (await until(async () => await node.ask("hosts", null) === SHARES.length, 30_000) === undefined) {
      throw new Error("the nodes have formed no cluster")
    }
  }
  await Promise.all(nodes.children.map((node, at) => node.ask("callEach", SHARES[at]!)))
  return nodes
}

/** Kills a node, and returns the seconds until the others have called each of their names. A third of these ran on it. */
const failOver = ({ children }: Round<DeployedCommands>): Promise<number> => {
  children.at(-1)!.kill()
  return seconds(() => Promise.all(children.slice(0, -1).map((node, at) => node.ask("callEach", SHARES[at]!))))
}

export const deployedFigures: Figures = async (_wanted, options) => {
  const { place, url, version } = (await openDatabases("postgres"))()
  const distant = await startProxy(
    url!,
    (client, server) => server.on("data", (chunk) => setTimeout(() => client.write(chunk), LATENCY_MS))
  )
  const nodes = await startNodes(distant, place.schema!)
  const roundMs = LONGER * roundMsOf(options)

  const roundsWith = (groupCommit: boolean) => {
    let count = 0
    return async (ms: number) => {
      const parts = await Promise.all(
        nodes.children.map((node, at) => node.ask("round", { callers: SHARES[at]!, ms, groupCommit }))
      )
      count = expectEachOnce("the hot name", parts.flatMap((part) => part.hotAnswers), count)
      return { hot: summed(parts.map((part) => part.hot)), many: summed(parts.map((part) => part.many)) }
    }
  }
  const [shared, single] = [roundsWith(true), roundsWith(false)]
  await shared(WARM_UP_ROUNDS * roundMs)
  await single(1)
  const rounds = []
  for (let round = 0; round < roundsOf(options); round++) {
    rounds.push({ ...await shared(roundMs), without: (await single(roundMs)).hot })
  }
  const failover = await failOver(nodes)
  await nodes.end()

  const params = {
    nodes: SHARES.length,
    callers: CALLERS,
    names: NAMES,
    latencyMs: LATENCY_MS,
    database: version,
    roundMs
  }
  for (const [of, suffix, unit] of [["rate", "", "ops/s"], ["p99", ".p99", "ms"]] as const) {
    const yardstick = { name: "the same without groupCommit", values: rounds.map(({ without }) => without[of]) }
    print(lineOf({ id: `deployed${suffix}`, unit, params }, rounds.map(({ hot }) => hot[of]), yardstick))
    print(lineOf({ id: `deployed.many${suffix}`, unit, params }, rounds.map(({ many }) => many[of])))
  }
  print(lineOf({ id: "deployed.failover", unit: "s", params }, [failover]))
}
