/** Refuses a second node without peers on one SQLite file in one program, as after a hot reload: both would run each name. */
import { Effect, Layer } from "effect"
import { realpathSync, statSync } from "node:fs"
import { InvalidInput } from "../../src/SwormError.ts"
import { shownFile } from "../sql/location.ts"

const FILES = Symbol.for("sworm/setup/filesInUse")

/** The set is global, since a reload may evaluate this module again, too. */
const filesInUse = (): Set<string> => (globalThis as { [FILES]?: Set<string> })[FILES] ??= new Set()

/** The identity of a file is the same through symbolic links, and changes if the file is deleted and made again. */
const identityOf = (file: string): string => `${statSync(file).ino} ${realpathSync(file)}`

const inUse = (file: string): InvalidInput =>
  new InvalidInput({
    what: "option database of Setup",
    detail: `this program already runs a node on "${shownFile(file)}", and both would run the same names. ` +
      "Use that node, or wait for its close() before you start the next. " +
      'After a hot reload, see "Reload in a development server" in docs/recipes.md'
  })

/** Reserves a file, which the store has opened, until the layer closes. */
export const layerLoneNode = (file: string): Layer.Layer<never, InvalidInput> =>
  Layer.effectDiscard(Effect.acquireRelease(
    Effect.suspend(() => {
      const identity = identityOf(file)
      if (filesInUse().has(identity)) return Effect.fail(inUse(file))
      filesInUse().add(identity)
      return Effect.succeed(identity)
    }),
    (identity) => Effect.sync(() => filesInUse().delete(identity))
  ))
