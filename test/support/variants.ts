/** Lets a plain `npm test` run a costly scenario once, while all other commands run it in each of its variants. */
import process from "node:process"

/**
 * Returns the variants of a scenario to run, such as its backends or seeds. A plain `npm test` runs only `preferred`.
 * Prefer different backends in different files, so that the command still reaches all of them.
 */
export const variants = <A>(all: ReadonlyArray<A>, preferred: A = all[0]!): ReadonlyArray<A> => {
  if (!all.includes(preferred)) throw new Error(`${String(preferred)} is not one of the variants`)
  return process.env["SWORM_VARIANTS"] === "one" ? [preferred] : all
}
