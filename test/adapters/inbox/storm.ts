/**
 * This fault storm tests inboxes and projections. Each seed sends, retries, reschedules and cancels messages, and
 * changes and deletes processes, during six random faults (kills, pauses, network partitions and store faults) and a
 * bad deploy. In half of the seeds, the deploy and its rollback also change the projection's version. Each message must
 * count once with the right payload, be cancelled, or be the right dead letter. The projection's table must match the
 * states, even after the writes of killed nodes arrive late.
 *
 *   SWORM_STORM_SEEDS=1-200 npm test -- test/adapters/inbox/storm
 */
import { assert } from "@effect/vitest"
import { Effect, Layer, Random, Schedule, Schema, Stream } from "effect"
import process from "node:process"
import { States } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"
import { declareInbox } from "../../../adapters/inbox/declaration.ts"
import type { Version } from "./billing.ts"
import {
  deadLetters,
  good,
  idsUpTo,
  inbox,
  openCluster,
  programOf,
  reschedule,
  send,
  stateOf,
  states
} from "./cluster.ts"

export const HOSTS = ["a", "b", "c"]
const ROUNDS = 6
const [BAD_DEPLOY_ROUND, ROLLBACK_ROUND] = [2, 4]
const MESSAGES_PER_ROUND = 20
const FAULTS = ["kill", "kill all", "pause", "store away", "store flaky", "partition", "table down"] as const
/** This covers the quarantine of a process whose nodes keep dying, and an inbox's longest pause. */
export const RECOVERY_LIMIT_MS = 1_200_000
const DAY_MS = 86_400_000

/** `SWORM_STORM_SEEDS=1-200` runs others. */
const [FIRST = 1, LAST = FIRST + 6] = process.env["SWORM_STORM_SEEDS"]?.split("-").map(Number) ?? []
export const stormSeeds: ReadonlyArray<number> = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at)

type Changes = ReadonlyArray<Projection.ProjectedChange<number>>
type Cluster = Awaited<ReturnType<typeof openCluster>>
/** Returns a random integer below the limit. */
export type Roll = (limit: number) => number

/** A slow table with tombstones. The writes of a killed node arrive late. */
class SlowTable implements Projection.ProjectedTable<number> {
  isDown = false
  readonly #latest = new Map<string, Changes[number]>()
  readonly #unfinished = new Set<Changes>()
  readonly names = Stream.suspend(() => Stream.fromArray([...this.rows.keys()]))

  get rows(): Map<string, number> {
    return new Map([...this.#latest].flatMap(([name, { row }]) => row === undefined ? [] : [[name, row]]))
  }

  #apply(changes: Changes): void {
    this.#unfinished.delete(changes)
    for (const change of changes) {
      if ((this.#latest.get(change.name)?.version ?? 0) <= change.version) this.#latest.set(change.name, change)
    }
  }

  write(changes: Changes): Effect.Effect<void, string> {
    if (this.isDown) return Effect.fail("the table is down")
    this.#unfinished.add(changes)
    return Effect.map(Effect.sleep(300), () => this.#apply(changes))
  }

  applyLateWrites(): void {
    this.#unfinished.forEach((changes) => this.#apply(changes))
  }
}

/** Each version of the projection has other rows, so a row of the wrong version can't pass for the right one. */
const projectedProgram = (version: Version, table: SlowTable, reportVersion: number) => {
  const { Account, Billing, layer } = programOf(version)
  const rowOf = ({ length }: ReadonlyArray<string>): number => length + 1000 * reportVersion
  const report = Projection.of(Account, "report", Schema.Int, rowOf, { version: reportVersion })
  return { report, rowOf, layer: Layer.provideMerge(Projection.layer(Billing, report, table), layer) }
}

const declared = declareInbox("Billing/Account")
const undeliveredCount = Stream.runFold(
  States.stream(declared.sworm, declared.type),
  () => 0,
  (sum, { state }) => sum + state.waitingCount + state.sending.length
)

const insist = Effect.retry(Schedule.spaced(1000))

interface SentMessage {
  readonly name: string
  readonly id: string
  readonly isCancelled: boolean
  /** The values that the receiver may store for this message. A new payload appends "+" to the id. */
  readonly values: ReadonlyArray<string>
}

/** Postpones a message by a day with a new payload, and later brings it forward. Returns the payload's possible suffixes. */
const moveTwice = (roll: Roll, name: string, id: string) => {
  const [afterMs, pauseMs, delayMs] = [roll(5000), roll(30_000), roll(2) * roll(10_000)]
  return Effect.gen(function* () {
    let attempts = 0
    const postpone = Effect.suspend(() => (attempts++, reschedule(name, id, DAY_MS, "+")))
    const isPostponed = (yield* Effect.delay(insist(postpone), afterMs)) === "Rescheduled"
    const state = yield* Effect.delay(insist(stateOf(name, id)), pauseMs)
    if (isPostponed) assert.strictEqual(state, "Waiting", `the postponed message "${id}"`)
    yield* insist(reschedule(name, id, delayMs))
    // An attempt without a response may have changed the payload.
    return isPostponed ? ["+"] : attempts === 1 ? [""] : ["", "+"]
  })
}

/** Sends a message twice, and may reschedule or cancel it in between. Some messages start a receiver of their own. */
const messageOf = (roll: Roll, number: string) => {
  const id = roll(6) === 0 ? `refuse${number}` : number
  const name = `inbox${roll(4) === 0 ? number : roll(3)}`
  const [afterMs, delayMs] = [roll(100), roll(3) === 0 ? roll(20_000) : 0]
  const move = roll(delayMs > 0 ? 2 : 6) === 0 ? moveTwice(roll, name, id) : Effect.succeed([""])
  const cancel = roll(4) === 0 ? Effect.delay(insist(inbox.cancel(name, id)), roll(10_000)) : Effect.void
  return Effect.gen(function* () {
    yield* Effect.delay(insist(send(name, id, delayMs)), afterMs)
    const values = (yield* move).map((suffix) => id + suffix)
    const isCancelled = (yield* cancel) === "Cancelled"
    yield* insist(send(name, id, delayMs))
    return [{ name, id, isCancelled, values }] as ReadonlyArray<SentMessage>
  })
}

const finalStateOf = ({ id, isCancelled }: SentMessage): string =>
  isCancelled ? "Cancelled" : id.startsWith("refuse") ? "Dead" : "Done"

/** Changes a process, and then changes or deletes it. No later change hides a row that the projection has missed. */
const changesOf = (roll: Roll, name: string) => {
  const add = Effect.exit(good.Billing.use((billing) => billing.ensure(good.Account, name, {}).Add({ id: "" })))
  const remove = Effect.exit(good.Billing.use((billing) => billing.unregister(name)))
  const second = roll(2) === 0 ? Effect.asVoid(add) : Effect.asVoid(remove)
  return Effect.as(Effect.andThen(add, Effect.delay(second, roll(2000))), [] as ReadonlyArray<SentMessage>)
}

export const injectFault = async (
  { pass, start, world }: Cluster,
  table: { isDown: boolean },
  roll: Roll
): Promise<void> => {
  const [node, fault] = [HOSTS[roll(HOSTS.length)]!, FAULTS[roll(FAULTS.length)]]
  const killed = fault === "kill" ? [node] : fault === "kill all" ? HOSTS : []
  killed.forEach((id) => world.crash(id))
  if (fault === "pause") world.hold(node, true)
  if (fault === "store away") world.stores.change({ away: roll(2) === 0 ? "silent" : "refusing" })
  if (fault === "store flaky") world.stores.change({ lostAnswers: 0.2, failures: 0.1, delay: { minMs: 1, maxMs: 200 } })
  if (fault === "partition") world.network.partition([node], [...HOSTS, "web"].filter((id) => id !== node))
  table.isDown = fault === "table down"
  await pass(2000 + roll(22_000))
  if (fault === "pause") world.hold(node, false)
  world.stores.heal()
  world.network.heal()
  table.isDown = false
  for (const id of killed) await start(id)
  await pass(roll(5000))
}

/**
 * The projection's version in the bad deploy and after the rollback. Half of the seeds keep the first version, since a
 * rebuild would hide a change that the projection has missed.
 */
const REPORT_VERSIONS = [[1, 1], [2, 1], [1, 1], [2, 3]] as const

/** Odd seeds run on a strict backend, and even seeds on gossip. */
export const storm = async (seed: number): Promise<void> => {
  const random = Effect.runSync(Random.withSeed(Random.Random, seed))
  const roll: Roll = (limit) => Math.floor(random.nextDoubleUnsafe() * limit)
  const table = new SlowTable()
  const [badVersion, lastVersion] = REPORT_VERSIONS[(seed >> 1) % REPORT_VERSIONS.length]!
  const program = projectedProgram("good", table, lastVersion)
  const cluster = await openCluster(projectedProgram("good", table, 1), {
    seed,
    hosts: HOSTS,
    backend: seed % 2 === 1 ? "strict" : "gossip"
  })
  const { deploy, get, pass, until, world } = cluster

  const messages: Array<SentMessage> = []
  const failures: Array<string> = []
  let finishedRounds = 0
  for (let round = 0; round < ROUNDS; round++) {
    if (round === BAD_DEPLOY_ROUND) await deploy(projectedProgram("broken handler", table, badVersion))
    if (round === ROLLBACK_ROUND) await deploy(program)
    const burst = [
      ...idsUpTo(MESSAGES_PER_ROUND, `${round}-`).map((number) => messageOf(roll, number)),
      ...idsUpTo(4, `called${round}-`).map((name) => changesOf(roll, name))
    ]
    world.run(
      "web",
      Effect.map(Effect.exit(Effect.all(burst, { concurrency: "unbounded" })), (exit) => {
        if (exit._tag === "Success") messages.push(...exit.value.flat())
        else failures.push(String(exit.cause))
        finishedRounds++
      })
    )
    // The fault begins either while the messages are being stored and delivered, or while the table is being written.
    await pass(roll(roll(3) === 0 ? 1500 : 150))
    await injectFault(cluster, table, roll)
  }
  await pass(RECOVERY_LIMIT_MS, () => finishedRounds === ROUNDS)
  assert.strictEqual(finishedRounds, ROUNDS, "the rounds whose requests have all succeeded")
  assert.deepStrictEqual(failures, [])
  const idsOf = (state: string) => messages.filter((message) => finalStateOf(message) === state).map(({ id }) => id)

  // Once no inbox has anything left to deliver, the outcomes are final.
  await until(undeliveredCount, 0, RECOVERY_LIMIT_MS)
  await until(deadLetters, idsOf("Dead").map((id) => `${id} Failed`).sort())
  await until(Effect.as(Projection.caughtUp(good.Billing, program.report), true), true, RECOVERY_LIMIT_MS)
  const stored = [...await get(states)]
  const handled = stored.flatMap(([name, ids]) => name.startsWith("inbox") ? ids : [])
  const idOf = (value: string): string => messages.find(({ values }) => values.includes(value))?.id ?? `wrong: ${value}`
  assert.deepStrictEqual(handled.map(idOf).sort(), idsOf("Done").sort())
  const expectedRows = new Map(stored.map(([name, state]) => [name, program.rowOf(state)]))
  assert.deepStrictEqual(table.rows, expectedRows)
  table.applyLateWrites()
  assert.deepStrictEqual(table.rows, expectedRows)
  await until(Effect.forEach(messages, ({ id, name }) => stateOf(name, id)), messages.map(finalStateOf))
}
