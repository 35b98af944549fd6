/**
 * The shapes that a state or the values of a collection have had, with a step from each to the next. The steps are applied when a
 * value is read. What was stored without versions is the first one.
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

/** One shape, with the steps from and to the one before. */
export interface VersionStep {
  readonly schema: Schema.Top
  readonly up?: ((before: never) => unknown) | undefined
  readonly down?: ((after: never) => unknown) | undefined
}

/** A list of versions, the last of which has values of the type `A`. Only ever add to its end. */
export interface VersionList<A> {
  readonly steps: ReadonlyArray<VersionStep>
  /**
   * Adds a version. `up` must be pure: it runs whenever an earlier value is read. As long as `down` is given, values are still
   * written in the version before, which the previous deployment can read. A state that was read in this version stays in it.
   */
  to<S extends Schema.Top>(
    schema: S,
    up: (before: A) => S["Type"],
    down?: (after: S["Type"]) => NoInfer<A>
  ): VersionList<S["Type"]>
}

const listOf = <A>(steps: ReadonlyArray<VersionStep>): VersionList<A> => ({
  steps,
  to: (schema, up, down) => listOf([...steps, { schema, up, down }])
})

/** Begins a list with the first shape that was stored. */
export const from = <S extends Schema.Top>(schema: S): VersionList<S["Type"]> => listOf([{ schema }])
