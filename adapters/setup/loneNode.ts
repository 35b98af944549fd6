/**
 * Prevents a program from starting two standalone nodes on one SQLite file, as a hot reload may do. Both nodes would
 * run every process.
 */
import { Effect, Layer } from "effect"
import { realpathSync, statSync } from "node:fs"
import { InvalidInput } from "../../src/SwormError.ts"
import { shownFile } from "../sql/location.ts"

const FILES_IN_USE = Symbol.for("sworm/setup/filesInUse")

/**
 * Returns the SQLite files on which this program runs a standalone node. The set is stored on `globalThis`, since a hot
 * reload may evaluate this module again.
 */
const filesInUse = (): Set<string> => (globalThis as { [FILES_IN_USE]?: Set<string> })[FILES_IN_USE] ??= new Set()

/**
 * Identifies a file. The identity is the same through symbolic links, and changes if the file is deleted and created
 * again.
 */
const identityOf = (file: string): string => `${statSync(file).ino} ${realpathSync(file)}`

const inUseError = (file: string): InvalidInput =>
  new InvalidInput({
    what: "option database of Setup",
    detail: `this program already runs a node on "${shownFile(file)}", and both would run the same names. ` +
      "Use that node, or wait for its close() before you start the next. " +
      'After a hot reload, see "Reload in a development server" in docs/recipes.md'
  })

/** Reserves a file until the layer closes. The store must already have opened the file. */
export const layerLoneNode = (file: string): Layer.Layer<never, InvalidInput> =>
  Layer.effectDiscard(Effect.acquireRelease(
    Effect.suspend(() => {
      const identity = identityOf(file)
      if (filesInUse().has(identity)) return Effect.fail(inUseError(file))
      filesInUse().add(identity)
      return Effect.succeed(identity)
    }),
    (identity) => Effect.sync(() => filesInUse().delete(identity))
  ))
