/** Random workflows as data. Times are in ticks. */
import type { Simulation } from "@sworm/sworm/testing"

export type Tree =
  & { readonly name: string }
  & (
    /** A `nap` is a clock in memory. A `signal` is sent that many ticks after the start of the root. */
    | { readonly kind: "activity" | "failure" | "nap" | "clock" | "signal" | "job"; readonly ticks: number }
    /** An activity that succeeds in its second attempt, after a durable pause. */
    | { readonly kind: "retry"; readonly ticks: number }
    /** A `race` stores its winner, and a `plainRace` doesn't. */
    | { readonly kind: "sequence" | "all" | "race" | "plainRace"; readonly parts: ReadonlyArray<Tree> }
    | { readonly kind: "child" | "discarded" | "detached" | "caught"; readonly parts: readonly [Tree] }
    | { readonly kind: "undoable"; readonly parts: readonly [step: Tree, compensation: Tree] }
  )

export const ROOT = "root"

export const isChild = ({ kind }: Tree): boolean => kind === "child" || kind === "discarded" || kind === "detached"

/** All parts of a tree, each with the key of the execution that runs it. */
export const flatten = (tree: Tree, key: string = ROOT): ReadonlyArray<readonly [Tree, string]> => [
  [tree, key],
  ..."parts" in tree ? tree.parts.flatMap((part) => flatten(part, isChild(tree) ? tree.name : key)) : []
]

export const show = (tree: Tree): string =>
  `${tree.name}(${"parts" in tree ? tree.parts.map(show).join(", ") : tree.ticks})`

const LEAVES = ["activity", "activity", "activity", "failure", "nap", "clock", "signal", "job", "retry"] as const
const COMMON = ["sequence", "all", "race", "child", "undoable"] as const
const FORKS = [...COMMON, ...COMMON, "all", "plainRace", "discarded", "detached", "caught"] as const

export const growTree = (dice: Simulation.Dice): Tree => {
  let count = 0
  /** Effect replays nothing within a decided race, and so registers no compensation there. */
  const grow = (depth: number, mayUndo: boolean): Tree => {
    const kind = depth === 0 || dice.chance(0.2) ? dice.pick(LEAVES) : dice.pick(FORKS)
    const name = `${kind}${count++}`
    const part = (may: boolean): Tree => grow(depth - 1, may)
    switch (kind) {
      case "sequence":
      case "all":
      case "race":
      case "plainRace":
        return { kind, name, parts: Array.from({ length: 2 + dice.below(2) }, () => part(mayUndo && kind !== "race")) }
      case "child":
      case "discarded":
      case "detached":
      case "caught":
        return { kind, name, parts: [part(mayUndo || kind !== "caught")] }
      case "undoable":
        return mayUndo ? { kind, name, parts: [part(true), part(false)] } : part(false)
      default:
        return { kind, name, ticks: 1 + dice.below(kind === "signal" ? 20 : 7) }
    }
  }
  return { kind: "sequence", name: "sequence", parts: [grow(3, true), grow(2, true)] }
}

export const OUTAGE_TICKS = 12

/** Races of clocks that are due during an outage, and of signals that are sent right after it. */
export const growRaces = (dice: Simulation.Dice, depth = 2, path = ""): Tree => {
  if (depth === 2 || (depth === 1 && dice.chance(0.4))) {
    const kind = dice.pick(["race", "race", "plainRace"] as const)
    return { kind, name: kind + path, parts: [0, 1, 2].map((at) => growRaces(dice, depth - 1, path + at)) }
  }
  return dice.chance(0.3)
    ? { kind: "signal", name: `signal${path}`, ticks: OUTAGE_TICKS }
    : { kind: "clock", name: `clock${path}`, ticks: 2 + dice.below(OUTAGE_TICKS - 2) }
}
