/** Random workflows as data. Times are in ticks. */
import type { Dice } from "../../../support/faultScripts.ts"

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

export const growTree = (dice: Dice): Tree => {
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
export const growRaces = (dice: Dice, depth = 2, path = ""): Tree => {
  if (depth === 2 || (depth === 1 && dice.chance(0.4))) {
    const kind = dice.pick(["race", "race", "plainRace"] as const)
    return { kind, name: kind + path, parts: [0, 1, 2].map((at) => growRaces(dice, depth - 1, path + at)) }
  }
  return dice.chance(0.3)
    ? { kind: "signal", name: `signal${path}`, ticks: OUTAGE_TICKS }
    : { kind: "clock", name: `clock${path}`, ticks: 2 + dice.below(OUTAGE_TICKS - 2) }
}

/** A time within a few writes after a tick. */
export const nearTick = (dice: Dice, tick: number): number => tick + dice.below(15) / 1000

/** Branches whose activities end while the results of others are stored. The execution fails, in half of them after a replay. */
export const growTies = (dice: Dice): Tree => {
  let count = 0
  const leaf = (kind: "activity" | "failure" | "clock"): Tree => ({
    kind,
    name: kind + count++,
    ticks: nearTick(dice, 1)
  })
  const grow = (depth: number): Tree => {
    if (depth === 2 || (depth === 1 && dice.chance(0.5))) {
      const kind = dice.pick(["all", "all", "plainRace", depth === 2 ? "all" : "sequence"] as const)
      return { kind, name: kind + count++, parts: Array.from({ length: 2 + dice.below(3) }, () => grow(depth - 1)) }
    }
    if (dice.chance(0.35)) return leaf(dice.pick(["failure", "failure", "clock"] as const))
    const kind = dice.pick(["activity", "activity", "race", "plainRace"] as const)
    const step = kind === "activity"
      ? leaf(kind)
      : { kind, name: kind + count++, parts: [leaf("activity"), leaf("activity")] }
    return { kind: "undoable", name: `undoable${count++}`, parts: [step, leaf("activity")] }
  }
  const first: ReadonlyArray<Tree> = dice.chance(0.5)
    ? [grow(2)]
    : [{ kind: "caught", name: "caught", parts: [grow(2)] }, leaf("clock")]
  return { kind: "sequence", name: "sequence", parts: [...first, leaf("failure")] }
}
