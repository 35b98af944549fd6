/** Injects a fault, and ends it after its time. Of two overlapping faults of one kind, the first to end ends both. */
import type { Cluster, Run } from "./cluster.ts"
import type { Fault } from "./plan.ts"

/** The time that other exit listeners take in a `slowExit`. */
export const SLOW_EXIT_MS = 1200
/** The time in which a frame certainly arrives. */
const FRAME_MS = 5
/** A dying program releases its port this long after its connections. */
const PORT_MS = 10

const conditions = {
  storeRefuses: { away: "refusing" },
  storeSilent: { away: "silent" },
  lostAnswers: { lostAnswers: 0.4, failures: 0.1 },
  slowStore: { delay: { minMs: 5, maxMs: 700 } }
} as const

const beginExit = (run: Run, { lateMs = 0 }: Fault): void => {
  run.lastFrameDelayMs = lateMs
  run.givenUp.add(run.lease)
  for (const listener of run.exitListeners) listener()
}

const die = (cluster: Cluster, run: Run, { forMs, hasNewId }: Fault, closesAfterMs: number): void => {
  if (run.machine.isDead) return
  cluster.world.network.stall(run.node, false)
  run.machine.die()
  cluster.after(closesAfterMs, () => {
    cluster.world.network.kill(run.node)
    cluster.after(PORT_MS, () => void (run.isPortFree = true))
    cluster.after(forMs, () => cluster.start(run.node, hasNewId))
  })
}

const reset = ({ direct }: Run): void => direct?.peers().forEach(({ id }) => direct.disconnect(id, "a reset"))

const reject = (cluster: Cluster, run: Run, forMs: number): void => {
  const { nodes, rejecting, world: { network } } = cluster
  const others = nodes.filter((other) => other !== run.node)
  rejecting.add(run.node)
  network.partition([run.node], others)
  reset(run)
  cluster.after(forMs, () => {
    rejecting.delete(run.node)
    for (const other of others) if (!rejecting.has(other)) network.heal(run.node, other)
  })
}

export const inject = (cluster: Cluster, node: string, fault: Fault): void => {
  const { forMs, hitsAll, kind, lateMs = 0, to = node } = fault
  const { unwatching, world } = cluster
  const run = cluster.runOf(node)
  // A suspended program runs no exit listeners.
  if (run.machine.isDead || (run.machine.isHeld && /exit|stall/i.test(kind))) return
  cluster.faults.push({ atMs: cluster.nowMs, node, operation: fault })
  cluster.note(`${node}: ${JSON.stringify(fault)}`)
  const changeStore = (condition: keyof typeof conditions): void => {
    const scope = hitsAll === true ? {} : { node }
    world.stores.change(conditions[condition], scope)
    cluster.after(forMs, () => world.stores.change(undefined, scope))
  }
  switch (kind) {
    case "kill":
      return die(cluster, run, fault, 0)
    case "exit":
    case "exitUnheard":
      beginExit(run, fault)
      return die(cluster, run, fault, kind === "exit" ? lateMs + FRAME_MS : 0)
    case "slowExit":
      beginExit(run, fault)
      world.hold(node, true)
      return cluster.after(SLOW_EXIT_MS, () => die(cluster, run, fault, 0))
    case "preventedExit":
      return beginExit(run, fault)
    case "cut":
      world.network.cut(node, to)
      return cluster.after(forMs, () => world.network.heal(node, to))
    case "reset":
      return reset(run)
    case "isolate":
      changeStore("storeRefuses")
      return reject(cluster, run, forMs)
    case "reject":
      return reject(cluster, run, forMs)
    case "stall":
      world.hold(node, true)
      return cluster.after(forMs, () => run.machine.isDead || world.hold(node, false))
    case "slowWatch":
      for (const one of hitsAll === true ? cluster.nodes : [node]) unwatching.add(one)
      return cluster.after(forMs, () => unwatching.clear())
    default:
      return changeStore(kind)
  }
}
