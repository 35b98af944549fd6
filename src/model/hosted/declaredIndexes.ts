/** The indexes that process types declare. */
import type { Effect, Stream } from "effect"
import { type IndexUnavailable, InvalidInput } from "../../SwormError.ts"
import type { ItemRange } from "../../durable/collections/rules.ts"
import { type IndexEntry, type IndexField, whyNoKey } from "../../durable/indexes/rules.ts"
import type { ProjectionIdentity } from "../../durable/projections/identityRules.ts"
import { PROJECTED } from "../../durable/projections/rules.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import { sharedByCopies } from "../../util/sharedByCopies.ts"
import type { HostedType } from "./hostedSworm.ts"

export interface DeclaredIndex {
  readonly name: string
  readonly keyOf: (state: never) => unknown
  /** Only a projection has an identity. */
  readonly identity?: ProjectionIdentity | undefined
}

/** The indexes of each process type. The type's `views` map is the key, because copies of a type share that map. */
const declaredIndexes: () => WeakMap<object, ReadonlyArray<DeclaredIndex>> = /* @__PURE__ */ sharedByCopies(
  "declaredIndexes",
  () => new WeakMap()
)

export const isProjection = ({ name }: DeclaredIndex): boolean => name.startsWith(PROJECTED)

/** Adds an index, or the index behind a projection, to a process type. Throws if the name is invalid or taken. */
export const declareIndex = (
  kind: "index" | "projection",
  type: { readonly name: string; readonly views: object },
  name: string,
  keyOf: DeclaredIndex["keyOf"],
  identity?: ProjectionIdentity
): void => {
  const others = declaredIndexes().get(type.views) ?? []
  const index = { name: kind === "index" ? name : PROJECTED + name, keyOf, identity }
  if (!/^\P{Cc}{1,100}$/u.test(name) || others.some((other) => other.name === index.name)) {
    const detail = `give it a name of 1 to 100 printable characters that no other ${kind} of the type has`
    throw new InvalidInput({ what: `${kind} "${name}" of "${type.name}"`, detail })
  }
  declaredIndexes().set(type.views, [...others, index])
}

export interface IndexScan extends ItemRange {
  readonly isReversed: boolean
  readonly limit: number
}

/** Runs the queries of one index, on this node or through a host. */
export interface IndexReader {
  /** Both bounds of a scan begin with this prefix. */
  readonly prefix: string
  find(scan: IndexScan): Stream.Stream<IndexEntry, IndexUnavailable>
  count(scan: IndexScan): Effect.Effect<number, IndexUnavailable>
}

export type RemoteIndexOf = (sworm: string, type: string, index: string) => IndexReader

type ReadersByClient = WeakMap<object, (type: string | undefined, index: string) => IndexReader | undefined>

/** Finds the indexes of each client that a `layerClient` has built. */
export const remoteIndexes: () => ReadersByClient = /* @__PURE__ */ sharedByCopies("remoteIndexes", () => new WeakMap())

const NO_INDEXES: ReadonlyArray<never> = []

export const indexesOf = ({ declared }: HostedType): ReadonlyArray<DeclaredIndex> =>
  declaredIndexes().get(declared.views) ?? NO_INDEXES

/**
 * Returns the index key of a state, `undefined` if the state is not indexed, or a string that says why the key is
 * invalid. One commit or build can serve many requests, so the function runs in the context of the type's layer.
 */
export const indexKeyOf = (
  type: HostedType,
  { keyOf }: DeclaredIndex,
  state: unknown
): ReadonlyArray<IndexField> | undefined | string => {
  try {
    const key = type.enterLayerContext(() => keyOf(state as never))
    return key === undefined ? undefined : whyNoKey(key) ?? key as ReadonlyArray<IndexField>
  } catch (error) {
    return `the function has thrown: ${textOf(error)}`
  }
}

/** Returns why a state has an invalid key in one of its type's indexes. Indexes that match `isExempt` are skipped. */
export const whyUnindexable = (
  type: HostedType,
  state: unknown,
  isExempt: (index: DeclaredIndex) => boolean = () => false
): string | undefined => {
  for (const index of indexesOf(type)) {
    // A mistake in a projection never rejects a change. The projection's writer reports the mistake.
    if (isProjection(index)) continue
    const key = indexKeyOf(type, index, state)
    if (typeof key === "string" && !isExempt(index)) return `in the index "${index.name}", ${key}`
  }
  return undefined
}
