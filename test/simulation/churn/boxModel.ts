/** Judges the answers that one client gets from one name of the simulation, against a sequential model. */
import { isDeepStrictEqual } from "node:util"

/** `life` is the argument from which the state has begun, and `args` is the one that the process has now. */
interface Contents {
  readonly life: number
  readonly args: number
  readonly values: ReadonlyArray<number>
  readonly entries: ReadonlyArray<number>
}

export type Kind = "register" | "lease" | "ensure" | "append" | "read" | "stop" | "unregister"

export interface Operation {
  readonly kind: Kind
  /** Unique for the name. */
  readonly value: number
}

/** `"unknown"`: the operation has failed in such a way that it may take effect, also later. */
export type Answer = Contents | "done" | "NameTaken" | "NotRegistered" | "unknown"

/** The contents of an intact box. */
export const boxOf = (life: number, ...values: ReadonlyArray<number>): Contents => ({
  life,
  args: life,
  values,
  entries: values
})

export const LEASE_MS = 400

/** `"expiry"` reads until the name has ended. */
export type Script = ReadonlyArray<Kind | "expiry">

/** Each way to begin with each way to end. Some lives follow the last one at once, and some after a look at the free name. */
export const lives: ReadonlyArray<Script> = [
  ["register", "append", "register", "append", "stop"],
  ["register", "ensure", "read", "unregister", "append"],
  ["ensure", "append", "stop", "read"],
  ["ensure", "ensure", "read", "unregister"],
  ["lease", "append", "unregister"],
  ["lease", "append", "stop"],
  ["lease", "append", "expiry"]
]

/** One explanation of all answers so far. */
interface Possibility {
  readonly box: Contents | undefined
  /** What may still take effect. */
  readonly pending: ReadonlyArray<Operation>
}

const mayBegin = ({ kind }: Operation): boolean => kind === "register" || kind === "lease" || kind === "ensure"

const apply = (before: Possibility, { kind, value }: Operation): readonly [Answer, Possibility] => {
  const { box, pending } = before
  if (kind === "register" || kind === "lease") {
    const expiry = kind === "lease" ? [{ kind: "unregister", value } as const] : []
    return box === undefined ? ["done", { box: boxOf(value), pending: [...pending, ...expiry] }] : ["NameTaken", before]
  }
  const found = box ?? (kind === "ensure" ? boxOf(value) : undefined)
  if (found === undefined) return ["NotRegistered", before]
  if (kind === "read") return [found, before]
  if (kind === "append" || kind === "ensure") {
    const grown = boxOf(found.life, ...found.values, value)
    return [grown, { box: grown, pending }]
  }
  // no lease, late end or late append may reach the next life
  return [kind === "stop" ? found : "done", { box: undefined, pending: pending.filter(mayBegin) }]
}

/** Returns the given possibilities and all that follow from them if pending operations take effect, each of them once. */
const withLateEffects = (possibilities: ReadonlyArray<Possibility>): ReadonlyArray<Possibility> => {
  const found = new Map(possibilities.map((possibility) => [JSON.stringify(possibility), possibility]))
  // The iteration also visits the entries that it adds.
  for (const { box, pending } of found.values()) {
    for (const late of pending) {
      const [, after] = apply({ box, pending: pending.filter((one) => one !== late) }, late)
      found.set(JSON.stringify(after), after)
    }
  }
  return [...found.values()]
}

/** Returns the possibilities after an operation with an unknown outcome. `ensure` registers and appends in two steps. */
const afterUnknown = ({ box, pending }: Possibility, operation: Operation): ReadonlyArray<Possibility> => {
  if (operation.kind === "read" || (box === undefined && !mayBegin(operation))) return [{ box, pending }]
  const registration = operation.kind === "ensure" ? [{ ...operation, kind: "register" } as const] : []
  return [{ box, pending: [...pending, ...registration, operation] }]
}

export class BoxModel {
  #possible: ReadonlyArray<Possibility> = [{ box: undefined, pending: [] }]

  /** Takes the next answer, and returns whether the answers can still be explained. */
  accepts(operation: Operation, answer: Answer): boolean {
    const next = withLateEffects(this.#possible).flatMap((before) => {
      if (answer === "unknown") return afterUnknown(before, operation)
      const [expected, after] = apply(before, operation)
      return isDeepStrictEqual(answer, expected) ? [after] : []
    })
    this.#possible = next
    return next.length > 0
  }
}
