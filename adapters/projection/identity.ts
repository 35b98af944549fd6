/** The parts of a projection's identity that its schema and its table contribute. */
import { Context, type Schema } from "effect"
import { fullShapeOf, orUndefined, payloadFingerprint, type Shape } from "../../src/services/extensionPoints.ts"

/** Describes the fields and kinds of values. It omits the checks, whose names may change with a release of Effect. */
const structureOf = (shape: Shape): string => {
  switch (shape.is) {
    case "plain":
    case "only":
      return shape.type
    case "union":
      return [...new Set(shape.of.map(structureOf))].sort().join("|")
    case "object":
    case "array": {
      const fields = shape.fields.map(({ name, shape }) => `${JSON.stringify(name)}:${structureOf(shape)}`)
      return `${shape.is}(${fields.join()};${shape.rest === undefined ? "" : structureOf(shape.rest)})`
    }
    default:
      return shape.is
  }
}

/** Hashes the encoded structure of a row. The hash is stored, so every release has to compute the same one. */
export const hashOfSchema = (schema: Schema.Top): string =>
  payloadFingerprint(orUndefined(() => structureOf(fullShapeOf(schema))))

/** The field of a SQL table that has the options which select it. A wrapper copies the field when it spreads the table. */
export const TABLE_IDENTITY: unique symbol = Symbol.for("sworm/projection/table")

type OnPlace = (place: string) => void

/**
 * Receives the text that identifies a SQL table across all databases. The table reports it while `names` runs, because a
 * wrapper may provide that stream with a client of its own.
 */
export const PlaceListener: Context.Reference<OnPlace | undefined> = Context.Reference<OnPlace | undefined>(
  "sworm/projection/place",
  { defaultValue: () => undefined }
)

/** How a SQL table handles the deletions of the current write. */
export interface CurrentDeletions {
  /** Returns the lowest version that a row must have to be deleted. A row without a version counts as version 0. */
  readonly minVersionOf: (name: string) => number
  /** A row with this version or a higher one was written by the projection. */
  readonly ownRowsFrom: number
  readonly onSurvivor: (name: string) => void
}

/** The writer provides this beside the changes, so that the changes remain the same for custom stores. */
export const CurrentDeletions: Context.Reference<CurrentDeletions> = Context.Reference<CurrentDeletions>(
  "sworm/projection/deletions",
  { defaultValue: () => ({ minVersionOf: () => 0, ownRowsFrom: Number.MAX_SAFE_INTEGER, onSurvivor: () => {} }) }
)
