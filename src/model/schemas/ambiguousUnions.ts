/**
 * Finds unions whose members can't be distinguished after encoding, whatever their order. Examples are a string and a
 * bigint, or `undefined` and `null`. Each candidate is tested with sample values, so every warning has an example and
 * there are no false positives. Schemas that reject all samples are checked later, by `LocalMessages`.
 */
import { Effect, Exit, Formatter, Function, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { warn } from "../../util/log.ts"
import type { HostedType, PlainCodec } from "../hosted/hostedSworm.ts"
import { describeDifference, kindOf } from "./roundTripDifferences.ts"
import { commonSamples, decodeWith, type SampleBudget } from "./sampleValues.ts"
import { preservesValuesOf } from "./unionMembers.ts"
import { isStrictVariant } from "./plainSchema.ts"

/** The maximum number of ambiguous unions that one warning lists. */
const MAX_REPORTED = 5
/** The maximum number of a schema's AST nodes for which sample values are generated. */
const MAX_SAMPLED_NODES = 1000

/** Logs a warning about the ambiguous unions of a process type. Each node that hosts or calls the type logs it. */
export const warnOfAmbiguousUnions = (type: HostedType): Effect.Effect<void> =>
  Effect.suspend(() => warningOf(type) === "" ? Effect.void : warn(warningOf(type)))

const warningOf = Function.memoize(({ args, messages, name, state }: HostedType): string => {
  const parts: ReadonlyArray<readonly [what: string, codec: PlainCodec]> = [
    ["args", args],
    ["state", state],
    ...[...messages.values()].flatMap(({ error, isStream, payload, success, tag, label = tag }) => [
      [`payload of "${label}"`, payload] as const,
      [`${isStream ? "element of" : "reply to"} "${label}"`, success] as const,
      [`error of "${label}"`, error] as const
    ])
  ]
  const findings = parts.flatMap(([label, { schema }]) => ambiguousUnions(schema).map((example) => label + example))
  if (findings.length === 0) return ""
  const suffix = findings.length > MAX_REPORTED ? `; and ${findings.length - MAX_REPORTED} more` : ""
  const examples = findings.slice(0, MAX_REPORTED).join("; ")
  return `Some values of "${name}" change on their way to another node, because members of a union look the same once ` +
    `they are encoded: ${examples}${suffix}. Give each member a tag, or a struct of its own, and leave out a field ` +
    "instead of setting it to undefined beside null (Schema.optional)"
})

/** Returns the path of each ambiguous union, with an example. */
export const ambiguousUnions = (schema: AST): ReadonlyArray<string> => {
  const findings = new Set<string>()
  const visited = new Set<AST>()
  const budget = { remaining: MAX_SAMPLED_NODES }
  const visit = (ast: AST, path: string): void => {
    visited.add(ast)
    if (ast.encoding !== undefined) return visit(ast.encoding.at(-1)!.to, path)
    switch (ast._tag) {
      case "Union":
        for (const example of examplesOf(ast, budget)) {
          findings.add(`${path === "" ? "" : `, at "${path}"`}: ${example}`)
        }
        return ast.types.forEach((type) => visit(type, path))
      case "Objects":
        ast.propertySignatures.forEach(({ name, type }) => visit(type, fieldPath(path, String(name))))
        return ast.indexSignatures.forEach(({ type }) => visit(type, fieldPath(path, "*")))
      case "Arrays":
        return [...ast.elements, ...ast.rest].forEach((type) => visit(type, `${path}[]`))
      case "Suspend":
        return visited.has(ast.thunk()) ? undefined : visit(ast.thunk(), path)
    }
  }
  visit(schema, "")
  return [...findings]
}

const fieldPath = (path: string, name: string): string => path === "" ? name : `${path}.${name}`

/** Returns one example for each member of a union whose encoded values another member accepts. */
const examplesOf = (union: SchemaAST.Union, budget: SampleBudget): ReadonlyArray<string> => {
  const members = membersOf(union)
  return members.flatMap((member, index) => {
    if (isStrictVariant(member)) return []
    const earlierMembers = members.slice(0, index).filter((first) => !preservesValuesOf(first, member))
    const competingMembers = earlierMembers.length === 0 ? [] : [...earlierMembers, member]
    const samples = competingMembers.flatMap((first) => commonSamples(first, member, budget))
    for (const sample of samples) {
      const example = describeRoundTrip(union, decodeWith(member, sample))
      if (example !== undefined) return [example]
    }
    return []
  })
}

const membersOf = (union: SchemaAST.Union): ReadonlyArray<AST> =>
  union.types.flatMap((type) => type._tag === "Union" && type.encoding === undefined ? membersOf(type) : [type])

const describeRoundTrip = (union: AST, sent: Exit.Exit<unknown, unknown>): string | undefined => {
  if (Exit.isFailure(sent)) return undefined
  const written = decodeWith(SchemaAST.flip(union), sent.value)
  const arrived = Exit.isSuccess(written) ? decodeWith(union, written.value) : written
  if (Exit.isFailure(arrived) || describeDifference(sent.value, arrived.value, union) === undefined) {
    return undefined
  }
  return `${formatValue(sent.value)} arrives as ${formatValue(arrived.value)}`
}

/** Formats a value, with its class if that is not obvious. */
const formatValue = (value: unknown): string => {
  const [text, kind] = [Formatter.format(value), kindOf(value)]
  return typeof value !== "object" || value === null || kind === "Object" || text.startsWith(kind)
    ? text
    : `${kind} ${text}`
}
