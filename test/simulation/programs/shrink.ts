/** Reduces a failing program to a short one that fails in the same way, and prints that as a line of data. */
import { CALLS, CONTROL_FLOW, isOneOf, type Operation, operationsOf, type Program, type Script } from "./program.ts"

const MAX_RUNS = 600

const without = <A extends object>(value: A, key: keyof A): A =>
  Object.fromEntries(Object.entries(value).filter(([name]) => name !== key)) as A

/** The scripts that can stand in place of an operation. */
function* replacementsOf(operation: Operation): Generator<Script> {
  const { also = [], body = [], kind, ms } = operation
  yield []
  // The body of a fork may have operations that only work outside a turn.
  if (isOneOf(kind, CONTROL_FLOW) && kind !== "fork") yield* [body, also]
  if (isOneOf(kind, [...CALLS, "commit", "fault"]) && ms !== undefined) yield [without(operation, "ms")]
  if (isOneOf(kind, ["uninterruptibleCall", "keyedCall", "guardedCall"])) {
    yield [{ ...without(without(operation, "also"), "key"), kind: "call" }]
  }
  if (kind === "mutate") yield [{ kind: "mark" }]
  for (const simpler of simplerScripts(body)) yield [{ ...operation, body: simpler }]
  for (const simpler of simplerScripts(also)) yield [{ ...operation, also: simpler }]
}

function* simplerScripts(script: Script): Generator<Script> {
  for (const [at, operation] of script.entries()) {
    for (const replacement of replacementsOf(operation)) yield script.toSpliced(at, 1, ...replacement)
  }
}

/** The lists of clients or hooks with one of them removed or simplified. */
const simplerLists = <A extends { readonly body: Script }>(list: ReadonlyArray<A>): ReadonlyArray<ReadonlyArray<A>> =>
  list.flatMap((
    one,
    at
  ) => [list.toSpliced(at, 1), ...Array.from(simplerScripts(one.body), (body) => list.with(at, { ...one, body }))])

/** All programs that are one step simpler, the shortest first. */
const simplerPrograms = (program: Program): ReadonlyArray<Program> => {
  const { backend, clients, durable, hooks, names, options, storeMs } = program
  const operations = operationsOf(program)
  const needsCluster = options.placement !== undefined ||
    operations.some(({ fault }) =>
      fault &&
      !isOneOf(fault.kind, [
        "kill",
        "restartAll",
        "failingInit",
        "correction",
        "databaseOutage",
        "serviceOutage",
        "fullAll",
        "lostWrites"
      ])
    )
  const unused = names.length === 1
    ? []
    : names.filter((name) => !operations.some(({ target }) => target?.startsWith(name)))
  const changes: ReadonlyArray<Partial<Program>> = [
    ...simplerLists(clients).map((clients) => ({ clients })),
    ...simplerLists(hooks).map((hooks) => ({ hooks })),
    ...Object.keys(options).map((name) => ({ options: without(options, name as keyof typeof options) })),
    ...unused.map((name) => ({ names: names.filter((other) => other !== name) })),
    ...backend !== "alone" && durable && !needsCluster ? [{ backend: "alone", nodes: 1 } as const] : [],
    ...storeMs > 2 ? [{ storeMs: 2 }] : []
  ]
  return changes.map((change) => ({ ...program, ...change })).map((one) => [JSON.stringify(one).length, one] as const)
    .sort(([a], [b]) => a - b).map(([, one]) => one)
}

export const shrink = async (program: Program, fails: (candidate: Program) => Promise<boolean>): Promise<Program> => {
  let candidates = simplerPrograms(program)
  // After a success, the search goes on at the same position: the candidates before it have mostly been tried.
  for (let at = 0, misses = 0, runs = 0; misses < candidates.length && runs < MAX_RUNS; runs++) {
    const candidate = candidates[at %= candidates.length]!
    if (await fails(candidate)) [program, candidates, misses] = [candidate, simplerPrograms(candidate), 0]
    else [at, misses] = [at + 1, misses + 1]
  }
  return program
}

/** Returns the line that adds a program to `shrunkPrograms.ts`. */
export const lineOf = (title: string, program: Program): string => `  ${JSON.stringify([title, program])},`
