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
import {
  afterWarmUp,
  CALLERS,
  expectAnswer,
  FIRST_CALLERS,
  Load,
  NAMES,
  rate,
  type Round,
  timedRound,
  warmUpMsOf
} from "./load.ts"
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
  readonly round: (ms: number) => Promise<Round>
  readonly yardsticks: ReadonlyArray<Yardstick>
  /** Checks the states after the last round, before the figure is printed. */
  readonly check?: () => Promise<void>
}

/** Measures a figure, with the transactions and the processor time of this program for each call. */
const measureOn = async (database: Database, figure: StoredFigure, options: Options): Promise<void> => {
  const [transactions, cpuUs]: [Array<number>, Array<number>] = [[], []]
  const round = afterWarmUp(options, async (ms) => {
    const before = await awaitQuiet(database)
    let made: Round = { calls: 0, perSecond: 0 }
    const cpu = await cpuSeconds(async () => made = await figure.round(ms))
    transactions.push((await awaitQuiet(database) - before) / made.calls)
    cpuUs.push(1e6 * cpu / made.calls)
    return made.perSecond
  })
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
  const wakingMs = warmUpMsOf(options) + ms * roundsOf(options)
  if (wanted(id("wake"))) await storeSleepers(database, WOKEN_PER_MS * wakingMs, "plain")

  const transfers = new TransferLoad()
  const program = await startStored(storedLayer(database.place, transfers))
  const load = await new Load(program.increment).prepare()
  const upserts = await startUpserts(newDatabase())
  const hot = new Load(program.incrementHot)
  const least = await startIdeal(newDatabase())
  const entities = ["call", "call.100", "hot", "first"].map(id).some(wanted)
    ? await startStoredEntities(newDatabase())
    : undefined

  const warmed = (round: (ms: number) => Promise<Round>): Yardstick["round"] =>
    afterWarmUp(options, (ms) => rate(round(ms)))
  const entity = (round: (load: Load, ms: number) => Promise<Round>): ReadonlyArray<Yardstick> =>
    entities === undefined
      ? []
      : [{ name: "an entity of effect/cluster", suffix: "entity", round: warmed((ms) => round(entities, ms)) }]
  const ideal = (round: (ms: number) => Promise<Round>): Yardstick => ({
    name: "the ideal",
    suffix: "ideal",
    round: warmed(round)
  })
  const storedCall: Yardstick = { name: "a stored call", round: warmed((ms) => load.many(ms)) }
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
        round: (ms) => load.many(ms),
        yardsticks: [
          { name: "upserts, 100 to a transaction", round: () => upserts.inBatches(ms) },
          ...entity((peer, ms) => peer.many(ms)),
          ideal((ms) => least.many(ms))
        ]
      }),
    [id("call")]: async () =>
      await figure("call", {
        params: { callers: 1, ...await roundTripsOf(newDatabase()) },
        round: (ms) => load.one(ms),
        yardsticks: [
          { name: "one upsert", round: () => upserts.singly(ms) },
          ...entity((peer, ms) => peer.one(ms)),
          ideal((ms) => least.one(ms))
        ]
      }),
    [id("hot")]: () =>
      figure("hot", {
        params: { callers: CALLERS, names: 1 },
        round: (ms) => hot.hot(ms),
        yardsticks: entity((peer, ms) => peer.hot(ms))
      }),
    [id("send")]: async () => {
      await transfers.prepare(program)
      await figure("send", {
        params: { callers: CALLERS, names: NAMES },
        round: (ms) => transfers.round(program, ms),
        yardsticks: [storedCall],
        check: () => transfers.check(program)
      })
    },
    [id("first")]: () =>
      figure("first", {
        params: { callers: FIRST_CALLERS },
        round: (ms) => load.first(ms),
        yardsticks: entity((peer, ms) => peer.first(ms))
      }),
    [id("wake")]: () =>
      figure("wake", {
        params: { callers: CALLERS },
        round: (ms) => timedRound(CALLERS, ms, wakeNext, WOKEN_PER_MS * ms),
        yardsticks: [storedCall]
      })
  })
}
