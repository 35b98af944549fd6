/** Simulated nodes with the program of `twins.ts`. Those whose ids begin with "old" lack its index, and "web" only calls. */
import { Effect, Layer } from "effect"
import { Membership, Memory, Node, type SnapshotStore, type SwormError } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import type { Simulation } from "@sworm/sworm/testing"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../../support/world.ts"
import { indexed, listed, withoutIndex } from "./twins.ts"

type Services = Layer.Success<typeof indexed.layer> | Memory.Services | SnapshotStore.SnapshotStore

export const open = async (backend: "strict" | "gossip", ...ids: ReadonlyArray<string>) => {
  const cluster = makeWorld<Services, unknown>({
    seed: 1,
    promises: false,
    node: (id, seeds, _, stores) => {
      const strict = Engine.layerOnStore(stores.strict, {}).pipe(
        Layer.provide(VirtualNetwork.layerTransportOn(id)),
        Layer.provideMerge(Node.layer({ id }))
      )
      const program = id.startsWith("old") ? withoutIndex() : indexed
      return (id === "web" ? program.Fleet.layerClient : program.layer).pipe(
        Layer.provideMerge(backend === "strict" ? strict : Memory.layerNode({ id, seeds })),
        Layer.provideMerge(stores.layer)
      )
    }
  })
  const { form, pass, world } = cluster
  await form(ids)
  const requests: Array<Simulation.StoreArrival> = []
  world.stores.observe((arrival) => void (arrival.store === "snapshots" && requests.push(arrival)))
  const join = async (id: string): Promise<void> => {
    world.start(id, world.running.map((node) => node.id))
    await pass(20_000, () => world.ready.length === world.running.length)
  }
  const leave = async (id: string): Promise<void> => {
    const left = world.leave(id)!
    await pass(60_000, () => left.exit !== undefined)
  }
  return { ...cluster, requests, join, leave }
}

export const refusal = Effect.map(Effect.flip(listed), (error) => error as SwormError.IndexUnavailable)

/** Does what `sworm state set` does. */
export const correct = Effect.fnUntraced(function* (name: string, site: string) {
  const node = nodeInternalsOf(yield* Membership.Membership)!
  const { revision } = yield* node.states.get("Fleet", name)
  yield* node.correct({ sworm: "Fleet", name, revision, state: { site, firmware: 1, readings: 0 } })
})
