/** Devices with a resource that only one instance may hold, and a record of each time that two held it. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { times } from "../../support/stubs.ts"

export interface DeviceOptions {
  /** Default `true`. */
  readonly durable?: boolean
  readonly initMs?: number
  readonly closeMs?: number
  readonly placement?: Placement.Placement
}

export const makeDevices = (
  { closeMs = 0, durable = true, initMs = 0, placement = Placement.rendezvous }: DeviceOptions
) => {
  const Device = Process.make("Device", {
    state: Schema.Int,
    protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("End")]
  })
  class Devices extends Sworm.Service<Devices>()("Devices", { processes: [Device], durable, placement }) {}
  const holders = new Map<string, Set<string>>()
  const overlaps: Array<string> = []
  const hold = (node: string, name: string) =>
    Effect.acquireRelease(
      Effect.sync(() => {
        const others = holders.get(name) ?? new Set()
        if (others.size > 0) overlaps.push(`${name} on ${[...others]} and ${node}`)
        holders.set(name, others.add(node))
      }),
      () => Effect.map(Effect.sleep(closeMs), () => holders.get(name)!.delete(node))
    )
  const Live = (node: string) =>
    Layer.provide(
      Devices.layer,
      Devices.toLayer(Device, ({ name }) => hold(node, name), {
        init: () => Effect.as(Effect.sleep(initMs), 0),
        handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1), End: (_, self) => self.stop }
      })
    )
  return { Device, Devices, Live, overlaps }
}

/** Uses enough names at the same time that each node is the registrar and the home of some. */
export const forAllNames = <A, E>(
  use: (name: string, at: number) => Effect.Effect<A, E>,
  count = 12
): Effect.Effect<Array<A>, E> => Effect.forEach(times(count, (at) => `n${at}`), use, { concurrency: "unbounded" })
