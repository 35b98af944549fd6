/** The program of a node under load, with default options. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Node, Process, Sends, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import type { Simulation } from "@sworm/sworm/testing"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import type { Plan } from "./plan.ts"

export const CULPRIT = "culprit"
export const ECHO_MS = 2000

export const Sheet = Process.make("Sheet", {
  state: Schema.Array(Schema.Int),
  protocol: [
    Rpc.make("Compute", { payload: { id: Schema.Int, echo: Schema.UndefinedOr(Schema.String) } }),
    Rpc.make("Echo", { payload: { id: Schema.Int } }),
    Rpc.make("Doom"),
    Rpc.make("Kill"),
    Rpc.make("Audit", { success: Schema.Array(Schema.Int) })
  ]
})
export class Sheets extends Sworm.Service<Sheets>()("Sheets", { processes: [Sheet], durable: true }) {}

/** A counter is in memory, and has no snapshots. */
export const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
export class Counters
  extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: false, snapshot: false }) {}

export interface Hooks {
  started(name: string, machine: Simulation.Machine): void
  handled(id: number): void
  kill(machine: Simulation.Machine): void
}

const sheetOn = (machine: Simulation.Machine, { callMs, computes, waitMs }: Plan, hooks: Hooks) => {
  const withWait = (code: () => void): Effect.Effect<void> =>
    computes === "after a wait"
      ? Effect.delay(Effect.sync(code), waitMs)
      : Effect.andThen(Effect.sync(code), waitMs === 0 ? Effect.void : Effect.sleep(waitMs))
  return Sheets.toLayer(Sends.from(Sheet, [Sheet]), {
    init: ({ name }) => Effect.as(Effect.sync(() => hooks.started(name, machine)), []),
    handlers: {
      Compute: Effect.fnUntraced(function* ({ echo, id }, self) {
        hooks.handled(id)
        yield* withWait(() => machine.work(callMs))
        yield* Ref.update(self.state, (entries) => [...entries, id])
        if (echo === self.name) yield* self.timers.after("Echo", ECHO_MS, { id }, { id: `${id}` })
        else if (echo !== undefined) yield* Effect.orDie(self.send(Sheet, echo, "Echo", { id }))
      }),
      // it waits, so that innocent attempts are under way when a node dies
      Echo: ({ id }, { state }) => Effect.delay(Ref.update(state, (entries) => [...entries, -id]), 100),
      Doom: (_, self) =>
        self.name === CULPRIT
          ? self.timers.after("Kill", "1 second")
          : Effect.orDie(self.send(Sheet, CULPRIT, "Kill", undefined)),
      Kill: () => Effect.andThen(withWait(() => hooks.kill(machine)), Effect.never),
      Audit: (_, { state }) => Ref.get(state)
    },
    returned: () => Effect.void
  })
}

const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
})

export const nodesOf =
  (plan: Plan, hooks: Hooks): Simulation.WorldOptions<Sheets | Counters, unknown>["node"] =>
  (id, seeds, machine, stores) => {
    const node = plan.backend === "gossip"
      ? Memory.layerNode({ id, seeds })
      : Engine.layerOnStore(stores.strict, {}).pipe(
        Layer.provide(VirtualNetwork.layerTransportOn(id)),
        Layer.provide(Node.layer({ id }))
      )
    return Layer.merge(Sheets.layer, Counters.layer).pipe(
      Layer.provide([sheetOn(machine, plan, hooks), CounterLayer]),
      Layer.provide(node),
      Layer.provide(stores.layer)
    )
  }
