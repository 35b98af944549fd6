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
 * Names that a node sees at a lower epoch than before. `isLong`: splits of this history outlast tombstones, so a name that has
 * ended on one side may go on from the other.
 */
const fallen = (world: World, node: Node, isLong: boolean): ReadonlyArray<string> => {
  let highest = seen.get(node)
  if (highest === undefined) seen.set(node, highest = new Map())
  const fallen: Array<string> = []
  for (const id of swormIds) {
    const refs = world.look(node, Effect.flatMap(sworm(id), ({ registered }) => registered))
    if (refs === undefined) continue
    for (const [key, one] of highest) {
      if (key.startsWith(`${id}/`) && !refs.some(({ name }) => key === `${id}/${name}`)) one.hasEnded = true
    }
    for (const { epoch, name } of refs) {
      const key = `${id}/${name}`
      const before = highest.get(key)
      if (before === undefined || epoch >= before.epoch) highest.set(key, { epoch, hasEnded: false })
      else if (!isLong || !before.hasEnded) {
        fallen.push(`epochs: ${node.id} saw ${key} at ${before.epoch}, now at ${epoch}`)
      }
    }
  }
  return fallen
}

export const epochs: Checker = {
  name: "epochs",
  during: (world, oracle) => {
    for (const node of world.ready) {
      // an evicted node relearns everything when it returns, and tells the others its highest epochs
      const isBack = oracle.backs.has(node.id)
      for (const violation of fallen(world, node, oracle.forgetful !== undefined)) {
        if (!isBack) oracle.violation(violation)
      }
    }
  },
  quiet: (world, { forgetful }) => world.ready.flatMap((node) => fallen(world, node, forgetful !== undefined)),
  end: (_, oracle) =>
    oracle.copies.flatMap(({ epoch, machine, name, node, sworm }, index) => {
      // a passive one wakes at the epoch that it has
      const isSame = (other: Copy): boolean =>
        other.machine === machine && other.epoch === epoch && other.name === name && other.sworm === sworm
      const isTwice = sworm === "Cells" && oracle.copies.findIndex(isSame) !== index
      return isTwice ? [`tokens: two copies of ${sworm}/${name} at ${node}@${epoch}`] : []
    })
}
