/**
 * Finds the paths of the `Redacted` parts in stored values. A journal has no schemas, so these paths are stored with
 * each value. If a schema's encoding may move a secret, the whole encoded part counts as secret.
 */
import { Predicate, Schema, type SchemaAST } from "effect"

/** The stored format of secret paths. Each path begins with `value` or `error`, and `null` matches any index or key. */
export const SecretPaths = Schema.Array(Schema.Array(Schema.NullOr(Schema.String)))
export type SecretPaths = typeof SecretPaths.Type

const WHOLE_VALUE: SecretPaths = [[]]
/** A value with more secrets than this is hidden entirely, so that its entry stays small. */
const MAX_PATHS = 32
/** The maximum number of schema parts that a search visits, since a recursive schema may create new parts forever. */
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
  // A declared type may reveal its secrets only in its JSON codec.
  const allParts = new Set([root, Schema.toCodecJson(Schema.make<Schema.Top>(root)).ast])
  for (const ast of allParts) {
    if ((ast._tag === "Declaration" && idOf(ast) === REDACTED_ID) || allParts.size > MAX_PARTS) return true
    for (const part of [...partsOf(ast), ...ast.encoding?.map(({ to }) => to) ?? []]) allParts.add(part)
  }
  return false
}

let isRedactedRecognized: boolean | undefined

/** Tests, on first use, that the search of a schema finds both kinds of `Redacted` schemas by their id. */
export const recognizesRedacted = (): boolean =>
  isRedactedRecognized ??= REDACTED_ID !== undefined &&
    [Schema.Redacted(Schema.String), Schema.RedactedFromValue(Schema.String)].every(({ ast }) => mayHaveSecret(ast))

/**
 * Returns the fields of a class schema, or `undefined` for any other schema or a class with a further transformation.
 */
const fieldsOfClass = (ast: SchemaAST.AST): SchemaAST.AST | undefined => {
  if (ast._tag !== "Declaration" || idOf(ast) === REDACTED_ID || ast.encoding?.length !== 1) return undefined
  const { to } = ast.encoding[0]
  return to._tag === "Objects" && to === ast.typeParameters[0] ? to : undefined
}

const findPaths = (ast: SchemaAST.AST): SecretPaths => {
  if (!recognizesRedacted()) return WHOLE_VALUE
  if (!mayHaveSecret(ast)) return []
  const fields = fieldsOfClass(ast)
  if (fields !== undefined) return pathsOf(fields)
  if (ast.encoding !== undefined) return WHOLE_VALUE
  if (ast._tag === "Union") return ast.types.flatMap(pathsOf)
  if (ast._tag === "Arrays") return partsOf(ast).flatMap((part) => secretPathsUnderKey(null, part))
  if (ast._tag !== "Objects" || ast.indexSignatures.some(({ parameter }) => mayHaveSecret(parameter))) {
    return WHOLE_VALUE
  }
  return [
    ...ast.propertySignatures.flatMap(({ name, type }) => secretPathsUnderKey(String(name), type)),
    ...ast.indexSignatures.flatMap(({ type }) => secretPathsUnderKey(null, type))
  ]
}

const pathCache = new WeakMap<SchemaAST.AST, SecretPaths>()

const pathsOf = (ast: SchemaAST.AST): SecretPaths => {
  const paths = pathCache.get(ast) ?? findPaths(ast)
  pathCache.set(ast, paths)
  return paths.length > MAX_PATHS ? WHOLE_VALUE : paths
}

const secretPathsUnderKey = (key: string | null, ast: SchemaAST.AST): SecretPaths =>
  pathsOf(ast).map((path) => [key, ...path])

type WithAst = Pick<Schema.Top, "ast">

export const secretsOfPayload = ({ ast }: WithAst): SecretPaths => secretPathsUnderKey("value", ast)

/** Returns the secret paths in the result of a workflow, an activity or a deferred. */
export const secretsOfResult = (
  { errorSchema, successSchema }: { readonly successSchema: WithAst; readonly errorSchema: WithAst }
): SecretPaths => [...secretPathsUnderKey("value", successSchema.ast), ...secretPathsUnderKey("error", errorSchema.ast)]

const subpathsOf = (paths: SecretPaths, key: string): SecretPaths =>
  paths.filter(([first]) => first === null || first === key).map((path) => path.slice(1))

const maskSecrets = (json: unknown, paths: SecretPaths): unknown => {
  if (paths.some(({ length }) => length === 0)) return "<redacted>"
  if (paths.length === 0 || !Predicate.isObjectKeyword(json)) return json
  return Array.isArray(json)
    ? json.map((part, index) => maskSecrets(part, subpathsOf(paths, `${index}`)))
    : Object.fromEntries(Object.entries(json).map(([key, part]) => [key, maskSecrets(part, subpathsOf(paths, key))]))
}

/** Replaces the secrets in an encoded value or error. */
export const withoutSecrets = (side: "value" | "error", json: unknown, secrets: SecretPaths): unknown =>
  maskSecrets(json, subpathsOf(secrets, side))
