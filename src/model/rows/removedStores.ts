/** The upgrade steps for the stores that Sworm can't run on. */
import { Effect, Layer } from "effect"
import { InvalidInput } from "../../SwormError.ts"

export const importAdvice = (source: string): string =>
  `Use a SQL store that imports the states, as in Setup.layer({ database: "app.db", importFrom: ${source} }), and ` +
  "declare their sworms with durable: true. Sql.layerSqlite and Sql.layer take importFrom, too"

/** Returns a layer that dies with an upgrade step. */
export const layerOfRemovedStore = <Store>(name: string, advice: string): Layer.Layer<Store> =>
  Layer.effectContext(Effect.die(new InvalidInput({ what: "store", detail: `${name} was removed. ${advice}` })))
