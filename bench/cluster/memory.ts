/** `memory.process`, `memory.million`: memory of idle processes on one node. */
import { cluster } from "./commands.ts"
import { type Figures, median, printLine, repeated, runAlone } from "./lines.ts"

const START_LIMIT_MS = 300_000

export interface Hoarded {
  /** Resident, for each process. */
  readonly bytesEach: number
  readonly heapEach: number
  readonly rssBytes: number
  readonly startMs: number
  /** Processor time of all threads. */
  readonly startCpuMs: number
}

/** Plain objects are measured on a node of their own, which can't reuse memory that the processes have freed. */
const plainEach = async (names: number): Promise<number> => {
  await using round = cluster()
  const node = round.spawn(["--id", "a"], true)
  await node.heard("ready")
  const before = await node.ask("usage", null)
  await node.ask("hoard", { names })
  const after = await node.ask("usage", null)
  return (after.rssBytes - before.rssBytes) / names
}

export const hoard = async (names: number): Promise<Hoarded> => {
  await using round = cluster()
  const node = round.spawn(["--id", "a"], true)
  await node.heard("ready")
  const before = await node.ask("usage", null)
  const { ms: startMs } = await node.ask("register", { names, callers: 1 }, START_LIMIT_MS)
  const after = await node.ask("usage", null)
  return {
    bytesEach: (after.rssBytes - before.rssBytes) / names,
    heapEach: (after.heapBytes - before.heapBytes) / names,
    rssBytes: after.rssBytes,
    startMs,
    startCpuMs: after.cpuMs - before.cpuMs
  }
}

export const memoryFigures: Figures = async (wanted, { quick }) => {
  if (wanted("memory.process")) {
    const names = quick ? 20_000 : 100_000
    const rounds = await repeated(quick ? 1 : 5, async () => ({ plain: await plainEach(names), ...await hoard(names) }))
    printLine({
      id: "memory.process",
      unit: "bytes",
      values: rounds.map(({ bytesEach }) => bytesEach),
      yardstick: ["Map of plain objects", rounds.map(({ plain }) => plain)],
      params: { names, heapEach: Math.round(rounds[0]!.heapEach) }
    })
  }
  if (wanted("memory.million")) {
    const names = quick ? 50_000 : 1_000_000
    // a single round, since it takes up to 20 seconds, and memory varies little
    const rounds = [await hoard(names)]
    printLine({
      id: "memory.million",
      unit: "GB",
      values: rounds.map(({ rssBytes }) => rssBytes / 1e9),
      params: { names, heapEach: Math.round(rounds[0]!.heapEach) }
    })
    printLine({
      id: "memory.million.start",
      unit: "s",
      values: rounds.map(({ startMs }) => startMs / 1000),
      params: { names, cpuSeconds: Math.round(median(rounds.map(({ startCpuMs }) => startCpuMs)) / 1000) }
    })
  }
}

await runAlone(import.meta.url, memoryFigures)
