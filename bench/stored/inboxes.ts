/** Messages a second through an inbox, beside the persisted messages of effect/cluster, and beside pg-boss. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { setTimeout as sleep } from "node:timers/promises"
import { Process, States, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import * as Setup from "@sworm/sworm/setup"
import { eachWanted, type Figures, measure } from "../measure.ts"
import { start } from "../program.ts"
import { startPersistedMessages } from "../yardsticks/persistedMessages.ts"
import { startPgBoss } from "../yardsticks/pgBoss.ts"
import { type Database, type Kind, openDatabases } from "./databases.ts"
import { CALLERS } from "./load.ts"
import { MessageLoad, type MessageQueue } from "./messageLoad.ts"
import { nodeAt } from "./program.ts"

const ROUNDS = 5
/** Inboxes and receivers store their receipts within this time after a round. That work must not slow the yardstick. */
const RECEIPTS_MS = 10_000

const YARDSTICKS = [
  { name: "effect/cluster with persisted messages", suffix: "cluster", start: startPersistedMessages },
  { name: "pg-boss", suffix: "pg-boss", start: startPgBoss }
]

const Meter = Process.make("Meter", { state: Schema.Int, idleTimeout: "1 hour", protocol: [Rpc.make("Count")] })
class Meters extends Sworm.Service<Meters>()("Meters", { processes: [Meter], durable: true }) {}
const MeterInbox = Inbox.of(Meters.receiver(Meter))

const startInbox = async ({ place }: Database, onHandled: () => void): Promise<MessageQueue> => {
  const meters = Meters.toLayer(Meter, {
    init: () => Effect.succeed(0),
    handlers: { Count: (_, { state }) => Effect.map(Ref.update(state, (count) => count + 1), onHandled) }
  })
  const { run } = await start(Layer.merge(MeterInbox.layer, Meters.layer).pipe(Layer.provide([meters, nodeAt(place)])))
  const total = Stream.runFold(States.stream(Meters, Meter), () => 0, (sum, { state }) => sum + state)
  return {
    send: (name, id) => run(MeterInbox.send(name, "Count", undefined, { id, start: {} })),
    storedCount: () => Effect.runPromise(Effect.provide(total, Setup.layerStore(place)))
  }
}

export const inboxFigures = (kind: Kind): Figures => async (wanted, options) => {
  const newDatabase = await openDatabases(kind)
  const [database, ownLoad] = [newDatabase(), new MessageLoad()]
  const own = await startInbox(database, ownLoad.onHandled)
  const others: Array<{ name: string; suffix: string; load: MessageLoad; queue: MessageQueue }> = []
  for (const { start, ...yardstick } of YARDSTICKS) {
    const load = new MessageLoad()
    const queue = await start(newDatabase(), load.onHandled)
    if (queue !== undefined) others.push({ ...yardstick, load, queue })
  }
  const roundMs = options.roundMs ?? (options.quick ? 200 : 4000)
  const figure = async (id: string, receiverOf: Parameters<MessageLoad["round"]>[2]): Promise<void> => {
    const round = async () => sleep(options.quick ? 0 : RECEIPTS_MS, await ownLoad.round(own, roundMs, receiverOf))
    const yardsticks = others.map(({ load, name, queue, suffix }) => ({
      name,
      suffix,
      round: () => load.round(queue, roundMs, receiverOf)
    }))
    const params = { callers: CALLERS, roundMs, database: database.version }
    await measure({ id, unit: "ops/s", params, rounds: ROUNDS, round, yardsticks }, options)
    await ownLoad.check(own)
    for (const { load, queue } of others) await load.check(queue)
  }
  await eachWanted(wanted, {
    "inbox.100": () => figure("inbox.100", (caller) => `receiver-${caller}`),
    "inbox.first": () => figure("inbox.first", (_, id) => id)
  })
}
