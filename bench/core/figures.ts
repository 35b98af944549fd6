/** `core.*`: starts, calls, failover and handoff on three nodes, beside three runners of effect/cluster. */
import { eachWanted, type Figures, lineOf, measure, median, print, PUBLISHED, roundMsOf, roundsOf } from "../measure.ts"
import { openDatabases } from "../stored/databases.ts"
import { afterWarmUp, CALLERS, NAMES } from "../stored/load.ts"
import type { Recovery } from "./caller.ts"
import { Cluster, NODES, type Removal } from "./cluster.ts"

const YARDSTICK = "effect-cluster"
/** The number of processes that a large handoff moves. */
const LARGE_HANDOFF = 5000

const column = (rounds: ReadonlyArray<Recovery>, key: keyof Recovery): Array<number> => rounds.map((one) => one[key])

export const coreFigures: Figures = async (wanted, options) => {
  const { url, version } = (await openDatabases("postgres"))()
  const onPostgres = ["--database", url!]
  const names = options.quick ? 100 : NAMES
  const common = { nodes: NODES, callers: CALLERS, names, database: version }
  await using sworm = new Cluster("swormNode.ts", names)
  await using entities = new Cluster("entityNode.ts", names, onPostgres)

  const fillAll = async (...clusters: ReadonlyArray<Cluster>): Promise<void> => {
    await options.nextTurn?.()
    await Promise.all(clusters.map((cluster) => cluster.fill()))
  }

  const compareRates = async (id: string, command: "starts" | "calls"): Promise<void> => {
    await using plain = new Cluster("swormNode.ts", names, ["--plain"])
    await fillAll(sworm, entities, plain)
    const roundOf = ({ caller }: Cluster) => afterWarmUp(options, (ms) => caller.ask(command, ms))
    const params = { ...common, roundMs: roundMsOf(options) }
    const yardsticks = [{ name: YARDSTICK, round: roundOf(entities) }, { name: "plain", round: roundOf(plain) }]
    await measure({ id, unit: "ops/s", params, round: roundOf(sworm), yardsticks }, options)
  }

  const compareRemovals = async (id: string, removal: Removal, own = sworm, other = entities): Promise<void> => {
    const [ours, theirs] = [new Array<Recovery>(), new Array<Recovery>()]
    while (ours.length < Math.min(roundsOf(options), options.quick ? 1 : PUBLISHED.removals)) {
      await fillAll(own, other)
      const recovery = await own.remove(removal)
      if (removal === "terminate" && recovery.lostStates > 0) {
        throw new Error(`The handoff has lost ${recovery.lostStates} of ${recovery.moved} states`)
      }
      ours.push(recovery)
      theirs.push(await other.remove(removal))
    }
    const params = {
      ...common,
      names: own.names,
      removal,
      moved: median(column(ours, "moved")),
      yardstickMoved: median(column(theirs, "moved")),
      yardstickLostStates: median(column(theirs, "lostStates"))
    }
    print(lineOf({ id, unit: "ms", params }, column(ours, "ms"), { name: YARDSTICK, values: column(theirs, "ms") }))
  }

  /** Measures a handoff whose fixed cost is small. The runners of effect/cluster need a database of their own. */
  const compareLargeHandoffs = async (id: string): Promise<void> => {
    const count = options.quick ? 10 * names : NODES * LARGE_HANDOFF
    await using own = new Cluster("swormNode.ts", count)
    await using other = new Cluster("entityNode.ts", count, ["--database", (await openDatabases("postgres"))().url!])
    await compareRemovals(id, "terminate", own, other)
  }

  /** Measures a failover that mostly waits for a timer, and therefore has a single round. */
  const failOverOnce = async (id: string, removal: Removal, args: ReadonlyArray<string>): Promise<void> => {
    await options.nextTurn?.()
    await using cluster = new Cluster("swormNode.ts", names, args)
    await cluster.fill()
    const { moved, ms } = await cluster.remove(removal)
    print(lineOf({ id, unit: "s", params: { ...common, removal, moved } }, [ms / 1000]))
  }

  // The calls warm up the nodes for the removals. The starts come last, since their processes would move, too.
  await eachWanted(wanted, {
    // On one machine, a killed node is provably dead. Only a frozen node makes the others wait.
    "core.failover.unproved": () => failOverOnce("core.failover.unproved", "freeze", []),
    "core.failover.postgres": () => failOverOnce("core.failover.postgres", "freeze", onPostgres),
    "core.handoff.5000": () => compareLargeHandoffs("core.handoff.5000"),
    "core.call": () => compareRates("core.call", "calls"),
    "core.handoff": () => compareRemovals("core.handoff", "terminate"),
    "core.failover": () => compareRemovals("core.failover", "kill"),
    "core.start": () => compareRates("core.start", "starts")
  })
}
