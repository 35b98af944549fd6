import { Layer } from "effect"
import { type Handoff, Memory, Node } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import type { Simulation } from "@sworm/sworm/testing"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../../support/world.ts"

/** A world with stores like those of `Setup`. */
export const durableWorld = <A>(app: Layer.Layer<A, unknown, unknown>, backend: "strict" | "gossip" = "strict") => {
  const machines: Array<Simulation.Machine> = []
  const made = makeWorld<A | Handoff.Handoff, unknown>({
    seed: 1,
    promises: false,
    node: (id, seeds, machine, stores) => {
      machines.push(machine)
      const node = backend === "gossip"
        ? Memory.layerNode({ id, seeds })
        : Engine.layerOnStore(stores.strict, { leaseTtl: "10 seconds" }).pipe(
          Layer.provide(VirtualNetwork.layerTransportOn(id)),
          Layer.provide(Node.layer({ id }))
        )
      return app.pipe(Layer.provideMerge(node), Layer.provideMerge(stores.layer)) as never
    }
  })
  const { pass, world } = made
  const until = async (what: string, isDone: () => boolean): Promise<void> => {
    await pass(90_000, isDone)
    if (!isDone()) throw new Error(`waited in vain until ${what}`)
  }
  const start = (id: string): Promise<void> => {
    const node = world.start(id, world.ready.map((other) => other.id))
    return until(`${id} is ready`, () => node.services !== undefined)
  }
  const leave = (id: string): Promise<void> => {
    const leaving = world.leave(id)!
    return until(`${id} has left`, () => leaving.exit?._tag === "Success")
  }
  return { ...made, until, start, leave, warnings: () => machines.flatMap(({ warnings }) => warnings) }
}

export type DurableWorld<A> = ReturnType<typeof durableWorld<A>>
