/** What a tree does by docs/workflows.md. The model knows no journal, no suspension and no replay. */
import { ROOT, type Tree } from "./trees.ts"

/** Two events at the same tick, whose order matters. */
class Tie extends Error {}

interface Limits {
  /** When the branch loses its race, or a sibling fails. */
  readonly cut: number
  /** When the execution is interrupted, which is between two ticks. */
  readonly stop: number
  /** When its last activity has finished after that. No wait outlasts this. */
  readonly rest: number
}

/** `line` is what the test must see; `busy` the end of an activity; `undo` a compensation, registered `at` a tick. */
type Fact = { readonly line: string } | { readonly busy: number } | { readonly undo: Tree; readonly at: number }

interface Course {
  /** `Infinity` if it gets no result. */
  readonly end: number
  /** `undefined` for a failure. */
  readonly value: string | undefined
  readonly facts: ReadonlyArray<Fact>
}

const FREE: Limits = { cut: Infinity, stop: Infinity, rest: Infinity }
const HALTED: Course = { end: Infinity, value: undefined, facts: [] }

const isBefore = (one: number, other: number): boolean => {
  if (one === other && one < Infinity) throw new Tie()
  return one < other
}

const after = ({ facts }: Course, next: Course): Course => ({ ...next, facts: [...facts, ...next.facts] })

const follow = (tree: Tree, at: number, limits: Limits): Course => {
  const { cut, rest, stop } = limits
  const { kind, name } = tree
  if (!isBefore(at, cut)) return HALTED
  const until = (end: number, value: string | undefined, facts: ReadonlyArray<Fact> = []): Course =>
    isBefore(end, cut) ? { end, value, facts } : { ...HALTED, facts }
  const wait: typeof until = (end, ...others) => until(end === at || isBefore(end, rest) ? end : Infinity, ...others)
  switch (kind) {
    case "activity":
    case "failure":
    case "nap": {
      const facts = [{ busy: Math.min(cut, at + tree.ticks) }, ...kind === "nap" ? [] : [{ line: name }]]
      return at > stop ? HALTED : until(at + tree.ticks, kind === "failure" ? undefined : name, facts)
    }
    case "retry": {
      const first = follow({ ...tree, kind: "failure" }, at, limits)
      return after(first, follow({ ...tree, kind: "activity" }, first.end + 1, limits))
    }
    case "clock":
      return wait(at + tree.ticks, name)
    case "signal":
      return wait(isBefore(tree.ticks, at) ? at : tree.ticks, name)
    case "job":
      return at > stop ? HALTED : wait(at + tree.ticks, name, [{ line: name }])
    case "child":
    case "discarded":
    case "detached": {
      if (at > stop) return HALTED
      const { end, facts, value } = execute(name, tree.parts[0], at, kind === "detached" ? Infinity : stop)
      return kind === "child" ? wait(end, value, facts) : until(at, name, facts)
    }
    case "caught": {
      const course = follow(tree.parts[0], at, limits)
      return course.end === Infinity ? course : { ...course, value: course.value ?? name }
    }
    case "undoable": {
      const course = follow(tree.parts[0], at, limits)
      if (course.value === undefined) return course
      return after(course, { ...course, facts: [{ undo: tree.parts[1], at: course.end }] })
    }
    case "sequence":
      return tree.parts.slice(1).reduce((past, part) => {
        if (past.value === undefined) return past
        const next = follow(part, past.end, limits)
        return after(past, { ...next, value: next.value && `${past.value},${next.value}` })
      }, follow(tree.parts[0]!, at, limits))
    default: {
      const all = tree.parts.map((part) => follow(part, at, limits))
      const [first] = all.filter(({ end, value }) => end < Infinity && (value === undefined) === (kind === "all"))
        .sort((a, b) => a.end - b.end)
      const facts = all.flatMap((one, index) =>
        first === undefined || one === first
          ? one.facts
          : follow(tree.parts[index]!, at, { ...limits, cut: first.end }).facts
      )
      const end = Math.max(...all.map(({ end }) => end))
      const value = kind === "all" && end < Infinity ? all.map(({ value }) => value).join() : undefined
      return { end, value, ...first, facts }
    }
  }
}

const execute = (key: string, tree: Tree, at: number, stop: number): Course => {
  // an execution that has ended takes no interrupt, but that of an ancestor still reaches its children
  const undisturbed = stop < Infinity ? execute(key, tree, at, Infinity) : HALTED
  if (undisturbed.end < stop && key === ROOT) return undisturbed
  const rest = Math.max(stop, ...follow(tree, at, { ...FREE, stop }).facts.map((one) => "busy" in one ? one.busy : 0))
  const body = follow(tree, at, { ...FREE, stop, rest })
  const undos = body.value === undefined ? body.facts.filter((fact) => "undo" in fact) : []
  const { end, facts } = undos.sort((a, b) => isBefore(a.at, b.at) ? 1 : -1).reduce(
    (past, { undo }) => after(past, follow(undo, past.end, FREE)),
    { ...body, end: Math.min(body.end, rest) }
  )
  const line = `${key}: ${body.end === Infinity ? "Interrupted" : body.value ?? "Failed"}`
  return { ...body, end: Math.max(end, body.end), facts: [...facts.filter((fact) => "line" in fact), { line }] }
}

/** A line for each run of an activity or a job, and for the result of each execution; `undefined` if a tie decides. */
export const predict = (tree: Tree, stop: number): ReadonlyArray<string> | undefined => {
  try {
    return execute(ROOT, tree, 0, stop).facts.flatMap((fact) => "line" in fact ? fact.line : [])
  } catch (error) {
    if (error instanceof Tie) return undefined
    throw error
  }
}
