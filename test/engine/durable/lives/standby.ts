/** A standby of the simulated stores, which repeats their requests until it is told to lag. */
import { Effect } from "effect"
import type { Simulation } from "@sworm/sworm/testing"
import type { Machine } from "../../../../src/testing/simulation/Machine.ts"
import { Stores } from "../../../../src/testing/simulation/Stores.ts"
import { TIMINGS } from "../../../../src/util/time/defaultTimings.ts"

type Methods = Record<string, (...args: ReadonlyArray<unknown>) => Effect.Effect<unknown, unknown>>

const replicator = { id: "replicator", soon: (run: () => void) => run() } as Machine

const partsOf = ({ snapshots, strict }: Simulation.NodeStores) => ({ names: snapshots.names, snapshots, strict })

const methodOf = (stores: Simulation.NodeStores, { method, store }: Simulation.StoreArrival): Methods[string] =>
  (partsOf(stores)[method === "lookUp" || method === "acquire" ? "snapshots" : store] as unknown as Methods)[method]!

/** Makes the methods of `primary` call those of `standby` once that is promoted. */
const redirect = (primary: object, standby: object, isPromoted: () => boolean): void => {
  for (const [name, method] of Object.entries(primary as Methods)) {
    if (typeof method !== "function") continue
    const either: Methods[string] = (...args) => (isPromoted() ? (standby as Methods)[name]! : method)(...args)
    const lazy: Methods[string] = (...args) => Effect.suspend(() => either(...args))
    Object.assign(primary, { [name]: name === "watch" ? either : lazy })
  }
}

export const standbyOf = ({ stores, timeline }: Pick<Simulation.World<never>, "stores" | "timeline">) => {
  const standby = new Stores(timeline, 1)
  standby.change({ delay: { minMs: 0, maxMs: 0 } }, { node: replicator.id })
  const direct = standby.of(replicator)
  const state = { lags: false, hasRows: false, hasBackend: false, lostRevisions: 0 }
  stores.observe((arrival) => {
    if (arrival.outcome === "notExecuted" || arrival.method === "watch") return
    if (!state.lags) Effect.runFork(Effect.ignore(methodOf(direct, arrival)(...arrival.args)))
    else if (arrival.method === "txn" || arrival.method === "revoke") state.lostRevisions++
  })
  return {
    stores: standby,
    connect: (machine: Machine, primary: Simulation.NodeStores): void => {
      const other = standby.of(machine)
      redirect(primary.snapshots, other.snapshots, () => state.hasRows)
      redirect(primary.snapshots.names, other.snapshots.names, () => state.hasRows)
      redirect(primary.strict, other.strict, () => state.hasBackend)
    },
    lag: (): void => void (state.lags = true),
    /** Takes over after all leases have ended. Revisions go on above the lost ones, as on PostgreSQL. */
    promote: async (): Promise<void> => {
      stores.change({ away: "refusing" })
      for (let at = 0; at < state.lostRevisions; at++) {
        Effect.runFork(direct.strict.txn({ then: [{ put: "skipped", value: "" }] }))
      }
      await timeline.pass(timeline.nowMs + TIMINGS.leaseTtl + 1000)
      state.hasRows = state.hasBackend = true
    },
    /** Takes over the stores of a cluster whose backend is another database. */
    promoteStores: (): void => void (state.hasRows = true),
    /** Takes over unnoticed, which is possible only if the backend has lost nothing. */
    promoteAtOnce: (): void => {
      if (state.lostRevisions > 0) throw new Error("the backend has changed while the standby lagged")
      state.hasRows = true
    }
  }
}
