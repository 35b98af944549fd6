/** Devices whose sockets are adopted names, in a sworm whose hosts can also start the type as a process with a state. */
import { Effect, Exit, Layer, Ref, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { type Placement, Process, Sworm } from "@sworm/sworm"
import { EngineCluster, type NodeSettings } from "../engineCluster.ts"

export const Device = Process.make("Device", {
  state: Schema.String,
  snapshot: "eachCall",
  protocol: [Rpc.make("Who", { success: Schema.String }), Rpc.make("Label", { payload: { label: Schema.String } })]
})
export type DevicesClient = Sworm.SwormClient<typeof Device>

export interface GatewayOptions {
  readonly backend: "strict" | "gossip"
  readonly ids?: ReadonlyArray<string>
  readonly placement?: Placement.Placement
  readonly seed?: number
  readonly settings?: NodeSettings
}

export const FORGETFUL: NodeSettings = { forgetAfter: "5 seconds", tombAge: "2 seconds" }

export const startGateways = async ({ backend, ids = ["a", "b", "c"], placement, ...rest }: GatewayOptions) => {
  class Devices extends Sworm.Service<Devices>()("Devices", { processes: [Device], placement }) {}
  const DeviceLayer = Devices.toLayer(Device, {
    init: () => Effect.succeed("a process"),
    handlers: { Who: (_, { state }) => Ref.get(state), Label: ({ label }, { state }) => Ref.set(state, label) }
  })
  const cluster = new EngineCluster<Devices, DevicesClient>(
    { service: Devices, layer: Layer.provide(Devices.layer, DeviceLayer) },
    // the options of `Setup` on PostgreSQL
    {
      ...rest,
      strict: () => backend === "strict" ? { leaseTtl: 10_000 } : undefined
    }
  )
  await cluster.form(...ids)
  return cluster
}
export type Gateways = Awaited<ReturnType<typeof startGateways>>

/** A connection of a device. Its label is its answer, and its metadata. */
export const socketOf = (name: string, label: string, options?: Sworm.ReplaceOptions) => {
  const scope = Scope.makeUnsafe()
  const handlers = { Who: () => Effect.succeed(label), Label: () => Effect.void }
  return {
    open: (devices: DevicesClient) =>
      Scope.provide(devices.adopt(name, Device, handlers, { ...options, metadata: label }), scope),
    close: () => Scope.close(scope, Exit.void)
  }
}

export const who = (name: string) => (devices: DevicesClient) => devices.client(Device, name).Who()
