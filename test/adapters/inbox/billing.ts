/** The receivers of the inbox tests, and their simulated nodes. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Node, Process, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import type { Simulation } from "@sworm/sworm/testing"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"

/**
 * In a `"good"` version, ids that begin with "poison" kill the handler, and ids that begin with "refuse" fail. A
 * `"tolerant"` version accepts both. The other versions have a bug, or lack the payload's field `suffix`.
 */
export type Version = "good" | "tolerant" | "broken handler" | "broken init" | "broken schema" | "older schema"
export type Backend = "strict" | "gossip"

const fields = { id: Schema.String, suffix: Schema.optionalKey(Schema.String) }
const otherFields: Partial<Record<Version, object>> = {
  "broken schema": { id: Schema.Int },
  "older schema": { id: Schema.String }
}

export interface Billing {
  readonly _: unique symbol
}

export const billingOf = (version: Version, onHandled?: (name: string) => void) => {
  const Account = Process.make("Account", {
    state: Schema.Array(Schema.String),
    protocol: [Rpc.make("Add", { payload: (otherFields[version] ?? fields) as typeof fields, error: Schema.String })]
  })
  const Billing = Sworm.Service<Billing>()("Billing", { processes: [Account], durable: true })
  const implementation = Billing.toLayer(Account, {
    init: () => version === "broken init" ? Effect.die("a bug") : Effect.succeed([]),
    handlers: {
      Add: Effect.fnUntraced(function* ({ id, suffix = "" }, { name, state }) {
        onHandled?.(name)
        yield* Ref.update(state, (ids) => [...ids, id + suffix])
        if (version === "tolerant") return
        if (version === "broken handler" || id.startsWith("poison")) return yield* Effect.die("a bug")
        if (id.startsWith("refuse")) return yield* Effect.fail("refused")
      })
    }
  })
  return { Account, Billing, accounts: Layer.provide(Billing.layer, implementation) }
}

export const backendOf = (backend: Backend, id: string, seeds: ReadonlyArray<string>, stores: Simulation.NodeStores) =>
  backend === "gossip"
    ? Memory.layerNode({ id, seeds, preset: "wan", callTimeout: 20_000 })
    : Engine.layerOnStore(stores.strict, { leaseTtl: 10_000, callTimeout: 20_000 }).pipe(
      Layer.provide(VirtualNetwork.layerTransportOn(id)),
      Layer.provideMerge(Node.layer({ id }))
    )
