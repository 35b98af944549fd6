/**
 * Schema migrations for states and collection values. A version list has every schema that the data has had, with a
 * migration from each one to the next. Migrations run when a value is read. Data that was stored without versions
 * counts as the first version.
 *
 * **Unknown fields.** Without a new version, a node preserves the fields that its program doesn't declare. See
 * docs/migrations.md#unknown-fields-of-a-state.
 *
 * An element of an array, a map or a set carries its unknown fields under a symbol, and so does the value of a
 * collection. They follow the element if you pass it on, or copy it with a spread. `Equal.equals` compares them, too,
 * except in the members of a `HashSet` and the keys of a `HashMap`.
 *
 * Other copies drop the symbol: those by `structuredClone`, by a schema's `make`, by the constructor of a
 * `Schema.Class`, by a transformation, or field by field. In a state, such a copy keeps its unknown fields as long as
 * it is unchanged. If a turn replaces the element by one that resembles it, for example by its id, Sworm rolls the turn
 * back, and its call fails with `would erase the field`. Types with `snapshot: false` have no such check.
 *
 * The same rules protect a collection's value if a turn reads it, and then sets its key. If the turn has also read
 * other values of that collection, it may have exchanged them, so any write that drops an unknown field fails. A turn
 * that sets a key without having read it, or after removing it, replaces the whole value.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Process, Versions } from "@sworm/sworm"
 *
 * const V1 = Schema.Struct({ euros: Schema.Finite })
 * const V2 = Schema.Struct({ cents: Schema.Int })
 *
 * export const Account = Process.make("Account", {
 *   state: V2,
 *   versions: Versions.from(V1).to(
 *     V2,
 *     ({ euros }) => ({ cents: Math.round(100 * euros) })
 *   ),
 *   protocol: []
 * })
 * ```
 *
 * @module
 */
import type { Schema } from "effect"
import { InvalidInput } from "./SwormError.ts"

/** One version's schema, with the migrations from and to the previous version. */
export interface VersionStep {
  readonly schema: Schema.Top
  readonly up?: ((before: never) => unknown) | undefined
  readonly down?: ((after: never) => unknown) | undefined
}

/** A list of versions whose last version has the type `A`. Always add new versions at the end. */
export interface VersionList<A> {
  readonly steps: ReadonlyArray<VersionStep>
  /**
   * Adds a version. `up` runs whenever an older value is read, so it must be pure. While you provide `down`, values are
   * still written in the previous version, which the previous deployment can read. A state that was already stored in
   * the new version stays in that version.
   *
   * Once a process has read a collection entry in the new version, it writes that collection in the new version until
   * the process sleeps or moves. An entry that the process reads and writes back therefore keeps its new fields.
   */
  to<S extends Schema.Top>(
    schema: S,
    up: (before: A) => S["Type"],
    down?: (after: S["Type"]) => NoInfer<A>
  ): VersionList<S["Type"]>
}

const listOf = <A>(steps: ReadonlyArray<VersionStep>): VersionList<A> => ({
  steps,
  to: (schema, up, down) => {
    if (typeof up !== "function" || (down !== undefined && typeof down !== "function")) {
      const detail = "give its migrations as functions, as in to(schema, up) or to(schema, up, down)"
      throw new InvalidInput({ what: `version ${steps.length + 1}`, detail })
    }
    return listOf([...steps, { schema, up, down }])
  }
})

/** Starts a version list with the schema in which the data was first stored. */
export const from = <S extends Schema.Top>(schema: S): VersionList<S["Type"]> => listOf([{ schema }])
