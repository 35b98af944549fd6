/** Stored calls on PostgreSQL, beside the entities of effect/cluster that promise more than an upsert does. */
import { eachWanted, type Figures, measure, roundMsOf } from "../measure.ts"
import { startStoredEntities } from "../yardsticks/storedEntities.ts"
import { openDatabases } from "./databases.ts"
import { afterWarmUp, CALLERS, FIRST_CALLERS, Load, rate } from "./load.ts"
import { startStored, storedLayer } from "./program.ts"

export const entityFigures: Figures = async (wanted, options) => {
  const newDatabase = await openDatabases("postgres")
  const { place, version } = newDatabase()
  const own = await new Load((await startStored(storedLayer(place))).increment).prepare()
  const conditional = await startStoredEntities(newDatabase(), "conditional")
  const persisted = await startStoredEntities(newDatabase(), "persisted")

  // 100 callers come first, since their many calls get the code compiled.
  const workloads = [["call.100", "many", CALLERS], ["call", "one", 1], ["first", "first", FIRST_CALLERS]] as const
  for (const [name, workload, callers] of workloads) {
    const id = `entities.${name}`
    const roundOf = (load: Load) => afterWarmUp(options, (ms) => rate(load[workload](ms)))
    const yardsticks = [
      { name: "an entity with conditional writes", round: roundOf(conditional!) },
      { name: "an entity with persisted messages", suffix: "persisted", round: roundOf(persisted!) }
    ]
    const params = { callers, database: version, roundMs: roundMsOf(options) }
    await eachWanted(wanted, {
      [id]: () => measure({ id, unit: "ops/s", params, round: roundOf(own), yardsticks }, options)
    })
  }
}
