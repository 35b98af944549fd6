/** How many processes a cluster on PostgreSQL can wake and put back to sleep, and what that costs a node that runs none of them. */
import { fileURLToPath } from "node:url"
import { pause, Round, until } from "../cluster/nodes.ts"
import { eachWanted, type Figures, lineOf, type Options, print, roundMsOf, roundsOf } from "../measure.ts"
import { type Database, openDatabases } from "./databases.ts"
import { storeSleepers } from "./sleepers.ts"
import type { WakeCommands } from "./wakesNode.ts"

const HOSTS = 2
const CALLERS_PER_HOST = 300
/** Each host calls its share of these names in a cycle, which has to last longer than a process stays awake. */
const SLEEPERS = 60_000
const SLOW_FLUSH_MS = 20
/** Processes go to sleep hundreds at a time, so short rounds would differ widely. */
const MIN_ROUND_MS = 4000
/** The warm-up lasts several idle timeouts, so that as many processes go to sleep as wake. */
const WARM_UP_MS = 15_000

/** Makes the server sleep before each flush, during which it holds the same locks as with a slow disk. */
const delayFlushes = async ({ query }: Database, delayMs: number): Promise<void> => {
  await query("ALTER SYSTEM SET commit_siblings = 0")
  await query(`ALTER SYSTEM SET commit_delay = ${1000 * delayMs}`)
  await query("SELECT pg_reload_conf()")
}

const measureWakes = async (id: string, database: Database, flushDelayMs: number, options: Options): Promise<void> => {
  await storeSleepers(database, SLEEPERS, "plain")
  await delayFlushes(database, flushDelayMs)
  await using nodes = new Round<WakeCommands>(fileURLToPath(new URL("wakesNode.ts", import.meta.url)))
  const spawn = (role: string) => nodes.spawn([role, database.url!, database.place.schema!])
  const [hosts, bystander] = [Array.from({ length: HOSTS }, () => spawn("host")), spawn("bystander")]
  for (const node of nodes.children) {
    if (await until(async () => await node.ask("hosts", null) === HOSTS, 60_000) === undefined) {
      throw new Error("the nodes have formed no cluster")
    }
  }
  const names = SLEEPERS / HOSTS
  await Promise.all(hosts.map((host, at) => host.ask("call", { first: at * names, names, callers: CALLERS_PER_HOST })))

  const sample = async () => {
    const counts = await Promise.all(hosts.map((host) => host.ask("wakes", null)))
    const { awake, cpuUs } = await bystander.ask("usage", null)
    // A process that is still awake has caused only half of its changes.
    return { atMs: performance.now(), cpuUs, wakes: counts.reduce((sum, count) => sum + count) - awake / 2 }
  }
  const roundMs = Math.max(MIN_ROUND_MS, roundMsOf(options))
  await pause(WARM_UP_MS)
  const [rates, costs]: [Array<number>, Array<number>] = [[], []]
  for (let before = await sample(); rates.length < roundsOf(options);) {
    await pause(roundMs)
    const after = await sample()
    rates.push(1000 * (after.wakes - before.wakes) / (after.atMs - before.atMs))
    costs.push((after.cpuUs - before.cpuUs) / (after.wakes - before.wakes))
    before = after
  }
  const params = { hosts: HOSTS, callers: HOSTS * CALLERS_PER_HOST, flushDelayMs, database: database.version, roundMs }
  print(lineOf({ id, unit: "ops/s", params }, rates))
  print(lineOf({ id: `${id}.bystander`, unit: "us", params }, costs))
}

export const wakeFigures: Figures = async (wanted, options) => {
  const newDatabase = await openDatabases("postgres")
  await eachWanted(wanted, {
    "wakes": () => measureWakes("wakes", newDatabase(), 0, options),
    "wakes.slow": () => measureWakes("wakes.slow", newDatabase(), SLOW_FLUSH_MS, options)
  })
}
