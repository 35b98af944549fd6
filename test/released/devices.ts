/** The program of the samples with an index. Each call declares the process type anew, since an index belongs to its type. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
// A named import of `Index` would fail with the releases that lack indexes.
import * as Library from "@sworm/sworm"
import { becomes } from "../cluster/wait.ts"
import { WITH_DURABLE_NAMES } from "./kinds.ts"

const { Process, Sworm } = Library

export interface DevicesOptions {
  readonly hasIndex: boolean
  /** A site that has no valid key, and therefore stops a build of the index. */
  readonly invalidSite?: string
}

export const declareDevices = (key: string, { hasIndex, invalidSite }: DevicesOptions) => {
  const Device = Process.make("Device", {
    args: { site: Schema.String },
    state: Schema.Struct({ site: Schema.String, moves: Schema.Int }),
    snapshot: "eachCall",
    protocol: [Rpc.make("Move", { payload: { site: Schema.String } })]
  })
  const bySite = hasIndex
    ? Library.Index.of(Device, "bySite", ({ moves, site }) => {
      if (site === invalidSite) throw new Error("a deliberately invalid site")
      return [site, moves]
    })
    : undefined
  class Fleet extends Sworm.Service<Fleet>()(key, { processes: [Device], ...WITH_DURABLE_NAMES }) {}

  const DeviceLayer = Fleet.toLayer(Device, {
    init: ({ args: { site } }) => Effect.succeed({ site, moves: 0 }),
    handlers: { Move: ({ site }, { state }) => Ref.update(state, ({ moves }) => ({ site, moves: moves + 1 })) }
  })
  const entries = Effect.suspend(() =>
    Library.Index.find(Fleet, bySite!).pipe(
      Stream.map(({ key, name }) => `${name} ${key.join(" ")}`),
      Stream.runCollect,
      Effect.catchTag("IndexUnavailable", ({ reason }) => Effect.succeed([reason]))
    )
  )
  return {
    layer: Layer.provide(Fleet.layer, DeviceLayer),
    /** Creates a device unless it exists, and moves it to a site. */
    move: (name: string, site: string) =>
      Fleet.use((fleet) =>
        Effect.andThen(fleet.whereisOrRegister(name, Device, { site }), fleet.client(Device, name).Move({ site }))
      ),
    unregister: (name: string) => Fleet.use((fleet) => fleet.unregister(name)),
    /** Waits until the index has these entries, or is unavailable for this reason. */
    lists: (...expected: Array<string>) => becomes(`the index of ${key} is as expected`, entries, expected)
  }
}

/** Reads the generation of a sworm's index, which is 0 for the first build and grows with each further build. */
export const generationOf = (key: string) =>
  Library.SnapshotStore.SnapshotStore.use((store) =>
    Effect.map(
      store.get("", `build of index ${JSON.stringify([key, "Device", "bySite"])}`),
      (bytes) => (JSON.parse(new TextDecoder().decode(bytes)) as { readonly generation: number }).generation
    )
  )
