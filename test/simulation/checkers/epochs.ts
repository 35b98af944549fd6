/** Epochs never fall on any node, and no two copies have the same token. */
import { Effect } from "effect"
import { type Node, sworm } from "../nodes.ts"
import { swormIds } from "../operations.ts"
import type { Copy } from "../oracle.ts"
import type { World } from "../simulate.ts"
import type { Checker } from "./checker.ts"

interface Seen {
  readonly epoch: number
  /** Whether the name has been missing since it had this epoch. */
  hasEnded: boolean
}

const seen = new WeakMap<Node, Map<string, Seen>>()

/**
 * Names that a node sees at a lower epoch than before. `isBack`: it has rejoined after an eviction, and may have dropped the
 * tombstones of names that went on elsewhere.
 */
const fallen = (world: World, node: Node, isBack: boolean): ReadonlyArray<string> => {
  let highest = seen.get(node)
  if (highest === undefined) seen.set(node, highest = new Map())
  const fallen: Array<string> = []
  const missing = new Set(highest.keys())
  for (const id of swormIds) {
    for (const { epoch, name } of world.look(node, Effect.flatMap(sworm(id), ({ registered }) => registered)) ?? []) {
      const key = `${id}/${name}`
      const before = highest.get(key)
      missing.delete(key)
      if (before === undefined || epoch >= before.epoch) highest.set(key, { epoch, hasEnded: false })
      else if (!isBack || !before.hasEnded) {
        fallen.push(`epochs: ${node.id} saw ${key} at ${before.epoch}, now at ${epoch}`)
      }
    }
  }
  // a node that rejoins sees no names for a moment
  if (!isBack) { for (const key of missing) highest.get(key)!.hasEnded = true }
  return fallen
}

export const epochs: Checker = {
  name: "epochs",
  during: (world, oracle) => {
    for (const node of world.ready) {
      // an evicted node relearns everything when it returns, and tells the others its highest epochs
      const isBack = oracle.backs.has(node.id)
      for (const violation of fallen(world, node, isBack)) if (!isBack) oracle.violation(violation)
    }
  },
  quiet: (world, { backs }) => world.ready.flatMap((node) => fallen(world, node, backs.has(node.id))),
  end: (_, oracle) =>
    oracle.copies.flatMap(({ epoch, machine, name, node, sworm }, index) => {
      // a passive one wakes at the epoch that it has
      const isSame = (other: Copy): boolean =>
        other.machine === machine && other.epoch === epoch && other.name === name && other.sworm === sworm
      const isTwice = sworm === "Cells" && oracle.copies.findIndex(isSame) !== index
      return isTwice ? [`tokens: two copies of ${sworm}/${name} at ${node}@${epoch}`] : []
    })
}
