/**
 * Once the cluster has settled, acknowledged registrations run, and acknowledged deletions are final, unless all nodes
 * that knew of them were lost.
 */
import { Effect, Option } from "effect"
import { expected, others } from "../expected.ts"
import { type Node, quorumOf, sworm } from "../nodes.ts"
import { names, swormIds } from "../operations.ts"
import type { Asked, Oracle } from "../oracle.ts"
import type { World } from "../simulate.ts"
import type { Checker } from "./checker.ts"

const isSeen = (world: World, id: typeof swormIds[number], name: string): boolean =>
  world.ready.some((node) => {
    const ref = world.look(node, Effect.flatMap(sworm(id), (client) => client.running().whereis(name)))
    return ref !== undefined && Option.isSome(ref)
  })

/**
 * Whether a node sees a valid registration. A node that was held up may still see one that has ended, until it gets the
 * updates.
 */
const isStanding = (world: World, oracle: Oracle, id: typeof swormIds[number], name: string): boolean => {
  const standing = new Set(others(oracle, id, name, undefined).map((register) => register.id))
  return world.ready.some((node) => {
    if (node.machine.isHeld) return false
    const entry = world.look(node, Effect.flatMap(sworm(id), (client) => client.running().entry(name)))
    return entry !== undefined && Option.isSome(entry) && standing.has(entry.value.metadata as number)
  })
}

/** Whether enough nodes run for the guarded sworm. */
export const hasQuorum = (world: World, { size }: Oracle): boolean => world.ready.length >= quorumOf(size)

/**
 * Whether the current outage may have taken all nodes that stored the result of a request. Two nodes store it, so that
 * takes two losses with no recovery between them, or one of a node that was alone.
 */
export const isLostInOutage = ({ losses, recoveries }: Oracle, { endedMs, node, wasAlone }: Asked): boolean => {
  const lossesSince = (sinceMs: number): number => losses.filter((atMs) => atMs >= sinceMs).length
  const recovery = recoveries.at(-1)
  if (recovery !== undefined && recovery.atMs > endedMs!) {
    return lossesSince(recovery.atMs) >= Math.min(2, recovery.nodes.length)
  }
  const isAskedLost = node.machine.isDead || node.leaving !== undefined
  return Math.max(isAskedLost ? 1 : 0, lossesSince(endedMs!)) >= (wasAlone ? 1 : 2)
}

/** Excuses lost registrations. After that, nothing is expected of the name until it is registered again. */
export const excuseLost = (world: World, oracle: Oracle): void => {
  oracle.losses.push(world.timeline.nowMs)
  for (const id of swormIds) {
    for (const name of names) {
      const last = oracle.asked.findLast(({ operation, outcome }) =>
        operation.sworm === id && operation.name === name && outcome?._tag === "Done" &&
        (operation._tag === "Register" || operation._tag === "Unregister")
      )
      const isDue = expected(oracle, id, name) === "runs"
      if (last === undefined || (isDue && isStanding(world, oracle, id, name))) continue
      if (isLostInOutage(oracle, last)) oracle.excused.set(`${id}/${name}`, world.timeline.nowMs)
    }
  }
}

/**
 * Excuses the losses of an evicted node that has returned: what only it knew is lost, as in a crash. Names that have
 * ended may run there again, if it is configured to register them.
 */
export const excuseReturned = (world: World, oracle: Oracle, node: string): void => {
  const now = world.timeline.nowMs
  oracle.loses(node, now)
  excuseLost(world, oracle)
  for (const id of swormIds) {
    const which = Effect.flatMap(sworm(id), (client) => client.which(node))
    for (const { ref } of world.look(world.nodes.get(node)!, which) ?? []) oracle.excused.set(`${id}/${ref.name}`, now)
  }
  // processes that the node has stopped for lack of a quorum are registered again, too
  for (const { name, node: at, sworm, why } of oracle.copies) {
    if (at === node && sworm === "Guarded" && why === "Shutdown") oracle.excused.set(`${sworm}/${name}`, now)
  }
}

/** Nodes that have left: they store nothing any more. */
const left = new WeakSet<Node>()

export const registrations: Checker = {
  name: "registrations",
  during: (world, oracle) => {
    for (const node of world.nodes.values()) {
      if (node.leaving?.exit === undefined || node.machine.isDead || left.has(node)) continue
      left.add(node)
      excuseLost(world, oracle)
    }
  },
  quiet: (world, oracle, judge) =>
    swormIds.flatMap((id) =>
      names.flatMap((name) => {
        const key = `${id}/${name}`
        const must = expected(oracle, id, name)
        // what the results of the requests would require if no node had been lost
        const asked = must === "either" ? expected(oracle, id, name, -1) : must
        const isUsed = oracle.asked.some(({ operation }) =>
          operation._tag === "Register" && operation.sworm === id && operation.name === name
        )
        const seen = isSeen(world, id, name)
        if (!isUsed && !seen) return []
        const violations = asked === "runs" && !seen
          ? [`lost: ${key} was registered, and does not run`]
          : asked === "gone" && seen
          ? [`zombie: ${key} was unregistered, and runs again`]
          : []
        const excuse = world.ready.length === 0
          ? "no node runs"
          : id === "Guarded" && !hasQuorum(world, oracle)
          ? "there is no quorum"
          : asked === "either"
          ? "its requests allow either result"
          : must === "either"
          ? "the nodes that knew of it were lost or evicted"
          : undefined
        return judge({ unit: "names", id: key, violations, excuse })
      })
    )
}
