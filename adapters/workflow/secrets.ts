/**
 * The places of `Redacted` parts in stored values. A journal has no schemas, so the writer of a value stores these places with it.
 * Where a schema's encoding may move a secret, all of that part counts as one.
 */
import { Predicate, Schema, type SchemaAST } from "effect"

/** Paths that begin with `value` or `error`; `null` stands for any index or key. A stored format. */
export const SecretPaths = Schema.Array(Schema.Array(Schema.NullOr(Schema.String)))
export type SecretPaths = typeof SecretPaths.Type

const WHOLE: SecretPaths = [[]]
/** A value with more secrets is hidden whole, so that its record stays small. */
const MAX_PATHS = 32
/** Limit of a search, since a recursive schema may create new parts without end. */
const MAX_PARTS = 10_000

const idOf = ({ annotations }: SchemaAST.AST): unknown =>
  (annotations?.["representation"] as { readonly id?: string } | undefined)?.id

const REDACTED_ID = idOf(Schema.Redacted(Schema.String).ast)

const partsOf = (ast: SchemaAST.AST): ReadonlyArray<SchemaAST.AST> => {
  switch (ast._tag) {
    case "Declaration":
      return ast.typeParameters
    case "Objects":
      return [
        ...ast.propertySignatures.map(({ type }) => type),
        ...ast.indexSignatures.flatMap(({ parameter, type }) => [parameter, type])
      ]
    case "Arrays":
      return [...ast.elements, ...ast.rest]
    case "Union":
      return ast.types
    case "Suspend":
      return [ast.thunk()]
    default:
      return []
  }
}

const mayHaveSecret = (root: SchemaAST.AST): boolean => {
  // a declared type may name its secrets only in its codec for JSON
  const all = new Set([root, Schema.toCodecJson(Schema.make<Schema.Top>(root)).ast])
  for (const ast of all) {
    if ((ast._tag === "Declaration" && idOf(ast) === REDACTED_ID) || all.size > MAX_PARTS) return true
    for (const part of [...partsOf(ast), ...ast.encoding?.map(({ to }) => to) ?? []]) all.add(part)
  }
  return false
}

/** The fields of a class, unless it has a further transformation. */
const fieldsOfClass = (ast: SchemaAST.AST): SchemaAST.AST | undefined => {
  if (ast._tag !== "Declaration" || idOf(ast) === REDACTED_ID || ast.encoding?.length !== 1) return undefined
  const { to } = ast.encoding[0]
  return to._tag === "Objects" && to === ast.typeParameters[0] ? to : undefined
}

const findPaths = (ast: SchemaAST.AST): SecretPaths => {
  if (!mayHaveSecret(ast)) return []
  const fields = fieldsOfClass(ast)
  if (fields !== undefined) return pathsOf(fields)
  if (ast.encoding !== undefined) return WHOLE
  if (ast._tag === "Union") return ast.types.flatMap(pathsOf)
  if (ast._tag === "Arrays") return partsOf(ast).flatMap((part) => under(null, part))
  if (ast._tag !== "Objects" || ast.indexSignatures.some(({ parameter }) => mayHaveSecret(parameter))) return WHOLE
  return [
    ...ast.propertySignatures.flatMap(({ name, type }) => under(String(name), type)),
    ...ast.indexSignatures.flatMap(({ type }) => under(null, type))
  ]
}

const known = new WeakMap<SchemaAST.AST, SecretPaths>()

const pathsOf = (ast: SchemaAST.AST): SecretPaths => {
  const paths = known.get(ast) ?? findPaths(ast)
  known.set(ast, paths)
  return paths.length > MAX_PATHS ? WHOLE : paths
}

const under = (key: string | null, ast: SchemaAST.AST): SecretPaths => pathsOf(ast).map((path) => [key, ...path])

type WithAst = Pick<Schema.Top, "ast">

export const secretsOfPayload = ({ ast }: WithAst): SecretPaths => under("value", ast)

/** The secrets in the result of a workflow, an activity or a deferred. */
export const secretsOfResult = (
  { errorSchema, successSchema }: { readonly successSchema: WithAst; readonly errorSchema: WithAst }
): SecretPaths => [...under("value", successSchema.ast), ...under("error", errorSchema.ast)]

const within = (paths: SecretPaths, key: string): SecretPaths =>
  paths.filter(([first]) => first === null || first === key).map((path) => path.slice(1))

const masked = (json: unknown, paths: SecretPaths): unknown => {
  if (paths.some(({ length }) => length === 0)) return "<redacted>"
  if (paths.length === 0 || !Predicate.isObjectKeyword(json)) return json
  return Array.isArray(json)
    ? json.map((part, at) => masked(part, within(paths, `${at}`)))
    : Object.fromEntries(Object.entries(json).map(([key, part]) => [key, masked(part, within(paths, key))]))
}

/** Replaces the secrets in an encoded value or error. */
export const withoutSecrets = (side: "value" | "error", json: unknown, secrets: SecretPaths): unknown =>
  masked(json, within(secrets, side))
