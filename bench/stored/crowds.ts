/** Many names that wake at once, by their timers or by a message to their group, beside a tenth as many. */
import { Deferred, Effect } from "effect"
import { eachWanted, type Figures, lineOf, print } from "../measure.ts"
import { type Database, type Kind, openDatabases } from "./databases.ts"
import { Counter, startStored, storedLayer } from "./program.ts"
import { COUNT, GROUP, type Sleeping, storeSleepers } from "./sleepers.ts"

const LIMIT = "10 minutes"

/** Starts a program on `count` sleepers. Returns how many it wakes a second, until the last one has stored its message. */
const wakeAll = async (database: Database, count: number, how: Sleeping): Promise<number> => {
  await storeSleepers(database, count, how)
  const rung = new Set<string>()
  const last = Deferred.makeUnsafe<string, Error>()
  let since: number | undefined
  const onRing = (name: string, answer: number): void => {
    // the node looks for due timers once a second, so their time begins with the first one
    since ??= performance.now()
    if (answer !== COUNT + 1) Deferred.doneUnsafe(last, Effect.fail(new Error(`${name} has counted to ${answer}`)))
    if (rung.add(name).size === count) Deferred.doneUnsafe(last, Effect.succeed(name))
  }
  const { end, increment, run, sworm } = await startStored(storedLayer(database.place, { onRing }))
  try {
    if (how === "inGroup") {
      since = performance.now()
      await run(sworm.publish(Counter, GROUP, "Ring"))
    }
    // a call waits until the turn before it is stored
    await increment(await run(Effect.timeout(Deferred.await(last), LIMIT)))
    return 1000 * count / (performance.now() - since!)
  } finally {
    await end()
  }
}

export const crowdFigures = (kind: Kind): Figures => async (wanted, { quick }) => {
  const newDatabase = await openDatabases(kind)
  const { version } = newDatabase()
  const many = quick ? 5000 : 100_000
  const few = many / 10
  const figure = (name: string, how: Sleeping): Record<string, () => Promise<void>> => {
    const id = `stored.${kind}.${name}`
    const wake = (count: number): Promise<number> => wakeAll(newDatabase(), count, how)
    const run = async (): Promise<void> => {
      // the first round gets the code compiled; the long one lies between two of the yardstick
      await wake(few)
      const [before, value, after] = [await wake(few), await wake(many), await wake(few)]
      const yardstick = { name: `each of ${few.toLocaleString("en")}`, values: [before, after] }
      print(lineOf({ id, unit: "ops/s", params: { names: many, database: version } }, [value], yardstick))
    }
    return { [id]: run }
  }
  await eachWanted(wanted, { ...figure("timers", "withDueTimer"), ...figure("group", "inGroup") })
}
