/**
 * Epochs never fall on any node, and no two copies have the same token. The exceptions are splits that outlast
 * tombstones: a name that has ended on one side keeps the epoch that it has on the other, and an evicted node sees the
 * epochs of the other side for a moment, until the holders have raised them.
 */
import { Effect } from "effect"
import { type Node, sworm, TOMB_AGE_MS } from "../nodes.ts"
import { swormIds } from "../operations.ts"
import type { Copy, EpochChange, Oracle, Sighting } from "../oracle.ts"
import { peersOf } from "../outages.ts"
import type { World } from "../simulate.ts"
import type { Judge } from "../tally.ts"
import type { Checker } from "./checker.ts"

export const excuses = {
  evicted: "it ended on one side, and a node was evicted",
  apart: "it ended in one of two clusters that formed apart",
  rejoining: "an evicted node is rejoining"
} as const

/** Time in which nodes that meet exchange what they know. */
const MEETING_MS = 2000

const excuseOf = (oracle: Oracle, { atMs, before, epoch, key, lowMs, met, node }: EpochChange): string | undefined => {
  const isBetween = (ms: number, sinceMs: number): boolean => ms >= sinceMs && ms <= atMs + MEETING_MS
  const returns = oracle.departures.filter((one) => one.how === "evicted" && isBetween(one.atMs, before.atMs))
  if (returns.some((one) => one.node === node && lowMs <= one.atMs + MEETING_MS)) return excuses.rejoining
  // the other nodes that had the name at the lower epoch, or on the way to it
  const others = oracle.copies
    .filter((copy) => `${copy.sworm}/${copy.name}` === key && copy.node !== node && copy.epoch <= epoch)
    .map((copy) => copy.node)
  if (!before.hasEnded || others.length === 0) return undefined
  if (returns.some((one) => one.node === node || others.includes(one.node))) return excuses.evicted
  return others.some((other) => isBetween(met.get(other) ?? 0, before.atMs + TOMB_AGE_MS)) ? excuses.apart : undefined
}

/** What a run of a node has seen. */
interface Memory {
  readonly latest: Map<string, Sighting>
  readonly met: Map<string, number>
  readonly falls: Array<EpochChange>
}

const memories = new WeakMap<Node, Memory>()

/** Records the epochs that a node sees now. They are judged later, when it is known whether the node was rejoining. */
const observe = (world: World, oracle: Oracle, node: Node): void => {
  const memory: Memory = memories.get(node) ?? { latest: new Map(), met: new Map(), falls: [] }
  memories.set(node, memory)
  const { falls, latest, met } = memory
  const atMs = world.timeline.nowMs
  for (const other of peersOf(world, node)) if (!met.has(other)) met.set(other, atMs)
  for (const id of swormIds) {
    const refs = world.look(node, Effect.flatMap(sworm(id), (client) => client.running().registered))
    if (refs === undefined) continue
    for (const [key, one] of latest) {
      if (key.startsWith(`${id}/`) && !refs.some(({ name }) => key === `${id}/${name}`)) one.hasEnded = true
    }
    for (const { epoch, name } of refs) {
      const key = `${id}/${name}`
      const before = latest.get(key)
      latest.set(key, { epoch, atMs, hasEnded: false })
      for (const fall of falls) if (fall.key === key && epoch < fall.before.epoch) fall.lowMs = atMs
      if (before === undefined || before.epoch === epoch) continue
      const change = { node: node.id, key, before, epoch, atMs, lowMs: atMs, met }
      oracle.epochChanges.push(change)
      if (epoch < before.epoch) falls.push(change)
    }
  }
}

const fallen = (oracle: Oracle, judge: Judge): ReadonlyArray<string> =>
  oracle.epochChanges.flatMap((change) => {
    const { before, epoch, key, node } = change
    const isFallen = epoch < before.epoch
    return judge({
      unit: "changes of epochs",
      id: change,
      violations: isFallen ? [`epochs: ${node} saw ${key} at ${before.epoch}, now at ${epoch}`] : [],
      excuse: isFallen ? excuseOf(oracle, change) : undefined
    })
  })

/** Only `Cells` count: a passive process wakes at the epoch that it has. */
const repeated = (oracle: Oracle, judge: Judge): ReadonlyArray<string> =>
  oracle.copies.filter(({ sworm }) => sworm === "Cells").flatMap((copy, index, copies) => {
    const { epoch, machine, name, node, sworm } = copy
    const isSame = (other: Copy): boolean => other.machine === machine && other.epoch === epoch && other.name === name
    const isTwice = copies.findIndex(isSame) !== index
    const violations = isTwice ? [`tokens: two copies of ${sworm}/${name} at ${node}@${epoch}`] : []
    return judge({ unit: "tokens", id: copy, violations })
  })

export const epochs: Checker = {
  name: "epochs",
  during: (world, oracle) => {
    for (const node of world.ready) observe(world, oracle, node)
  },
  end: (_, oracle, judge) => [...fallen(oracle, judge), ...repeated(oracle, judge)],
  closed: (_, oracle, judge) => fallen(oracle, judge)
}
