/** A firmware goes to the fleet in stages. The rollout halts if more than a tenth of a stage doesn't come back with it. */
import { Array, Effect, Schedule, Schema, Stream } from "effect"
import { Activity, Workflow } from "effect/workflow"
import { Index } from "@sworm/sworm"
import { byFirmware, Twin, Twins } from "./model.ts"

const STAGES = [0.05, 0.25, 1]
const Ids = Schema.Array(Schema.String)

export class Halted extends Schema.TaggedError<Halted>()("Halted", { missing: Ids }) {}

export const Rollout = Workflow.make("Rollout", {
  payload: { firmware: Schema.Int },
  error: Halted,
  idempotencyKey: ({ firmware }) => String(firmware)
})

/** A step that finds devices. It is retried until the store and the nodes answer. */
const step = <E, R>(name: string, ids: Effect.Effect<ReadonlyArray<string>, E, R>) =>
  Activity.make({ name, success: Ids, execute: Effect.orDie(Effect.retry(ids, Schedule.spaced("1 second"))) })

const olderThan = (firmware: number) =>
  Stream.runCollect(Stream.map(Index.find(Twins, byFirmware, { before: firmware }), ({ name }) => name))

/** Upgrades up to 50 devices a second, and gives them ten minutes. Returns those that still lack the firmware. */
const upgrade = Effect.fnUntraced(function* (ids: ReadonlyArray<string>, firmware: number) {
  const twins = yield* Twins
  const outdated = Effect.map(olderThan(firmware), Array.intersection(ids))
  for (const id of yield* outdated) yield* Effect.delay(twins.client(Twin, id).Upgrade({ firmware }), "20 millis")
  return yield* Effect.repeat(outdated, {
    until: (missing) => missing.length === 0,
    schedule: Schedule.spaced("1 second"),
    times: 600
  })
})

export const RolloutLive = Rollout.toLayer(Effect.fnUntraced(function* ({ firmware }) {
  const targets = yield* step("Targets", olderThan(firmware))
  for (const share of STAGES) {
    const ids = targets.slice(0, Math.ceil(share * targets.length))
    const missing = yield* step(`Stage ${share}`, upgrade(ids, firmware))
    if (missing.length > ids.length / 10) return yield* new Halted({ missing })
  }
}))
