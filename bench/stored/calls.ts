/** Calls that are stored before they are answered, on SQLite or on PostgreSQL. */
import { setTimeout as pause } from "node:timers/promises"
import {
  cpuSeconds,
  eachWanted,
  type Figures,
  linesOf,
  median,
  type Options,
  type Params,
  print,
  rounded,
  roundMsOf,
  roundsOf,
  type Yardstick
} from "../measure.ts"
import { startIdeal } from "../yardsticks/ideal.ts"
import { startStoredEntities } from "../yardsticks/storedEntities.ts"
import { startUpserts } from "../yardsticks/upserts.ts"
import { type Database, type Kind, openDatabases } from "./databases.ts"
import { CALLERS, expectAnswer, FIRST_CALLERS, Load, NAMES, rate, type Round, timedRound } from "./load.ts"
import { startStored, storedLayer } from "./program.ts"
import { roundTripsOf } from "./roundTrips.ts"
import { COUNT, sleeperName, storeSleepers } from "./sleepers.ts"
import { TransferLoad } from "./transfers.ts"

/** Limit of a round of waking, by which the number of sleepers is known beforehand. */
const WOKEN_PER_MS = 20

const QUIET_MS = 10

/** Waits for writes that follow a round, so that they don't slow the yardstick's. Returns the count of transactions. */
const awaitQuiet = async ({ transactions }: Database): Promise<number> => {
  for (let before = await transactions();;) {
    await pause(QUIET_MS)
    const now = await transactions()
    if (now === before) return now
    before = now
  }
}

interface StoredFigure {
  readonly id: string
  readonly params: Params
  readonly round: () => Promise<Round>
  readonly yardsticks: ReadonlyArray<Yardstick>
  /** Checks the states after the last round, before the figure is printed. */
  readonly check?: () => Promise<void>
}

/** Measures a figure, with the transactions and the processor time of this program for each call. */
const measureOn = async (database: Database, figure: StoredFigure, options: Options): Promise<void> => {
  const [transactions, cpuUs]: [Array<number>, Array<number>] = [[], []]
  const round = async (): Promise<number> => {
    const before = await awaitQuiet(database)
    let made: Round = { calls: 0, perSecond: 0 }
    const cpu = await cpuSeconds(async () => made = await figure.round())
    transactions.push((await awaitQuiet(database) - before) / made.calls)
    cpuUs.push(1e6 * cpu / made.calls)
    return made.perSecond
  }
  const seen = (): Params => ({
    database: database.version,
    roundMs: roundMsOf(options),
    transactionsEach: rounded(median(transactions.slice(1))),
    cpuUsEach: rounded(median(cpuUs.slice(1)))
  })
  const lines = await linesOf({ ...figure, unit: "ops/s", round, seen }, options)
  await figure.check?.()
  lines.forEach(print)
}

export const storedCallFigures = (kind: Kind): Figures => async (wanted, options) => {
  const id = (name: string): string => `stored.${kind}.${name}`
  const ms = roundMsOf(options)
  const newDatabase = await openDatabases(kind)
  const database = newDatabase()
  const wokenEach = WOKEN_PER_MS * ms
  if (wanted(id("wake"))) await storeSleepers(database, wokenEach * (roundsOf(options) + 1), "plain")

  const transfers = new TransferLoad()
  const program = await startStored(storedLayer(database.stores, transfers))
  const load = await new Load(program.increment).prepare()
  const upserts = await startUpserts(newDatabase())
  const hot = new Load(program.incrementHot)
  const least = await startIdeal(newDatabase())
  const entities = ["call", "call.100", "hot", "first"].map(id).some(wanted)
    ? await startStoredEntities(newDatabase())
    : undefined

  const entity = (round: (load: Load) => Promise<Round>): ReadonlyArray<Yardstick> =>
    entities === undefined
      ? []
      : [{ name: "an entity of effect/cluster", suffix: "entity", round: () => rate(round(entities)) }]
  const ideal = (round: () => Promise<Round>): Yardstick => ({
    name: "the ideal",
    suffix: "ideal",
    round: () => rate(round())
  })
  const storedCall: Yardstick = { name: "a stored call", round: () => rate(load.many(ms)) }
  const figure = (name: string, rest: Omit<StoredFigure, "id">): Promise<void> =>
    measureOn(database, { id: id(name), ...rest }, options)

  let woken = 0
  const wakeNext = async (): Promise<void> => {
    const name = sleeperName(woken++)
    expectAnswer(name, await program.increment(name), COUNT + 1)
  }

  // 100 callers come first, since their many calls get the code compiled
  await eachWanted(wanted, {
    [id("call.100")]: () =>
      figure("call.100", {
        params: { callers: CALLERS, names: NAMES },
        round: () => load.many(ms),
        yardsticks: [
          { name: "upserts, 100 to a transaction", round: () => upserts.inBatches(ms) },
          ...entity((peer) => peer.many(ms)),
          ideal(() => least.many(ms))
        ]
      }),
    [id("call")]: async () =>
      await figure("call", {
        params: { callers: 1, ...await roundTripsOf(newDatabase()) },
        round: () => load.one(ms),
        yardsticks: [
          { name: "one upsert", round: () => upserts.singly(ms) },
          ...entity((peer) => peer.one(ms)),
          ideal(() => least.one(ms))
        ]
      }),
    [id("hot")]: () =>
      figure("hot", {
        params: { callers: CALLERS, names: 1 },
        round: () => hot.hot(ms),
        yardsticks: entity((peer) => peer.hot(ms))
      }),
    [id("send")]: async () => {
      await transfers.prepare(program)
      await figure("send", {
        params: { callers: CALLERS, names: NAMES },
        round: () => transfers.round(program, ms),
        yardsticks: [storedCall],
        check: () => transfers.check(program)
      })
    },
    [id("first")]: () =>
      figure("first", {
        params: { callers: FIRST_CALLERS },
        round: () => load.first(ms),
        yardsticks: entity((peer) => peer.first(ms))
      }),
    [id("wake")]: () =>
      figure("wake", {
        params: { callers: CALLERS },
        round: () => timedRound(CALLERS, ms, wakeNext, wokenEach),
        yardsticks: [storedCall]
      })
  })
}
