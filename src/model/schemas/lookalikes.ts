/**
 * Finds unions whose members can't be distinguished once they are encoded, in whatever order: text beside a bigint,
 * `undefined` beside `null`. Candidates are tested with sample values, so each warning has an example and there are no
 * false ones. Finer checks of a schema than the samples meet are left to `LocalMessages`.
 */
import { Effect, Exit, Formatter, Function, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { difference, kindOf } from "./arrivals.ts"
import type { HostedType, PlainCodec } from "../hosted/hosted.ts"
import { warn } from "../../util/log.ts"
import { spares } from "./unionMembers.ts"
import { isExact } from "./plainSchema.ts"
import { dataOfBoth, readBy, type Work } from "./samples.ts"

/** Limit of reported unions. */
const MAX_TOLD = 5
/** Limit of examined schema parts. */
const MAX_WORK = 1000

/** Logged by each node that hosts or calls the type. */
export const warnOfLookalikes = (type: HostedType): Effect.Effect<void> =>
  Effect.suspend(() => describe(type) === "" ? Effect.void : warn(describe(type)))

const describe = Function.memoize(({ args, messages, name, state }: HostedType): string => {
  const parts: ReadonlyArray<readonly [what: string, codec: PlainCodec]> = [
    ["args", args],
    ["state", state],
    ...[...messages.values()].flatMap(({ error, isStream, payload, success, tag }) => [
      [`payload of "${tag}"`, payload] as const,
      [`${isStream ? "element of" : "reply to"} "${tag}"`, success] as const,
      [`error of "${tag}"`, error] as const
    ])
  ]
  const found = parts.flatMap(([what, { schema }]) => lookalikes(schema).map((example) => what + example))
  if (found.length === 0) return ""
  const more = found.length > MAX_TOLD ? `; and ${found.length - MAX_TOLD} more` : ""
  const examples = found.slice(0, MAX_TOLD).join("; ")
  return `Some values of "${name}" change on their way to another node, because members of a union look the same once ` +
    `they are encoded: ${examples}${more}. Give each member a tag, or a struct of its own, and leave out a field ` +
    "instead of setting it to undefined beside null (Schema.optional)"
})

/** Returns the path of each such union, with an example. */
export const lookalikes = (schema: AST): ReadonlyArray<string> => {
  const found = new Set<string>()
  const visited = new Set<AST>()
  const work = { left: MAX_WORK }
  const visit = (ast: AST, path: string): void => {
    visited.add(ast)
    if (ast.encoding !== undefined) return visit(ast.encoding.at(-1)!.to, path)
    switch (ast._tag) {
      case "Union":
        for (const example of examplesOf(ast, work)) found.add(`${path === "" ? "" : `, at "${path}"`}: ${example}`)
        return ast.types.forEach((type) => visit(type, path))
      case "Objects":
        ast.propertySignatures.forEach(({ name, type }) => visit(type, fieldOf(path, String(name))))
        return ast.indexSignatures.forEach(({ type }) => visit(type, fieldOf(path, "*")))
      case "Arrays":
        return [...ast.elements, ...ast.rest].forEach((type) => visit(type, `${path}[]`))
      case "Suspend":
        return visited.has(ast.thunk()) ? undefined : visit(ast.thunk(), path)
    }
  }
  visit(schema, "")
  return [...found]
}

const fieldOf = (path: string, name: string): string => path === "" ? name : `${path}.${name}`

/** Returns one example for each member whose values another member accepts. */
const examplesOf = (union: SchemaAST.Union, work: Work): ReadonlyArray<string> => {
  const members = membersOf(union)
  return members.flatMap((member, at) => {
    if (isExact(member)) return []
    const earlier = members.slice(0, at).filter((first) => !spares(first, member))
    const tries = earlier.length === 0 ? [] : [...earlier, member]
    const data = tries.flatMap((first) => dataOfBoth(first, member, work))
    for (const each of data) {
      const example = tried(union, readBy(member, each))
      if (example !== undefined) return [example]
    }
    return []
  })
}

const membersOf = (union: SchemaAST.Union): ReadonlyArray<AST> =>
  union.types.flatMap((type) => type._tag === "Union" && type.encoding === undefined ? membersOf(type) : [type])

const tried = (union: AST, sent: Exit.Exit<unknown, unknown>): string | undefined => {
  if (Exit.isFailure(sent)) return undefined
  const written = readBy(SchemaAST.flip(union), sent.value)
  const arrived = Exit.isSuccess(written) ? readBy(union, written.value) : written
  if (Exit.isFailure(arrived) || difference(sent.value, arrived.value, union) === undefined) {
    return undefined
  }
  return `${show(sent.value)} arrives as ${show(arrived.value)}`
}

/** Formats a value, with its class if that is not obvious. */
const show = (value: unknown): string => {
  const [text, kind] = [Formatter.format(value), kindOf(value)]
  return typeof value !== "object" || value === null || kind === "Object" || text.startsWith(kind)
    ? text
    : `${kind} ${text}`
}
