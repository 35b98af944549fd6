/** `failover.1k`, `failover.10k`: the time from killing one of three nodes until every name of it answers again. */
import { cluster, nowMs } from "./commands.ts"
import { allKnown, gather } from "./gathering.ts"
import { type Figures, printLine, repeated, runAlone } from "./lines.ts"

const LIMIT_MS = 30_000

export interface FailedOver {
  /** Time from the signal to the last answer. */
  readonly ms: number
  readonly firstMs: number
  /** How many names the dead node had. */
  readonly names: number
  /** Number of names that don't answer, of all nodes. */
  readonly lost: number
}

export const failOver = async (names: number): Promise<FailedOver> => {
  await using round = cluster()
  const [a, b, c] = await gather(round, ["a", "b", "c"])
  await a!.ask("register", { names, callers: 100 })
  await allKnown([a!, b!, c!], names)
  // every code path has been walked once: a cluster in use is not a cold one
  for (const node of [a!, b!]) await node.ask("check", { names })
  const polled = b!.ask("answering", { names, notOn: "c", limitMs: LIMIT_MS })
  // The polling node must first list the names of the victim, since it would miss those that have failed over.
  await b!.heard("polling")
  const atMs = nowMs()
  c!.kill()
  const { firstAtMs, lastAtMs, names: lost } = await polled
  return {
    ms: lastAtMs - atMs,
    firstMs: firstAtMs - atMs,
    names: lost,
    lost: names - await b!.ask("check", { names })
  }
}

export const failoverFigures: Figures = async (wanted, { quick }) => {
  for (const [id, many] of [["failover.1k", 1000], ["failover.10k", 10_000]] as const) {
    if (!wanted(id)) continue
    const names = quick ? Math.min(many, 3000) : many
    const rounds = await repeated(quick ? 1 : 5, () => failOver(names))
    const params = { names, nodes: 3, onDeadNode: rounds[0]!.names }
    printLine({ id, unit: "ms", values: rounds.map(({ ms }) => ms), params })
    printLine({ id: `${id}.lost`, unit: "names", values: rounds.map(({ lost }) => lost), params })
  }
}

await runAlone(import.meta.url, failoverFigures)
