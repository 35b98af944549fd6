/** Runs a case on this engine and on effect's own in memory, so that both behave alike. */
import { describe } from "@effect/vitest"
import { Effect, Layer, type Scope } from "effect"
import { PersistedQueue } from "effect/persistence"
import { WorkflowEngine } from "effect/workflow"
import { Memory, SnapshotStore } from "@sworm/sworm"
import * as Workflows from "@sworm/sworm/workflow"
import { itVirtual } from "../../support/virtualTime.ts"
import { layerInstantHash, Notes } from "./support.ts"

export type Engine = WorkflowEngine.WorkflowEngine | PersistedQueue.PersistedQueueFactory

export const layerSworm = (options?: Workflows.WorkflowOptions) =>
  Layer.merge(Workflows.layer(options), Workflows.layerQueues).pipe(
    Layer.provideMerge(Layer.provideMerge(Memory.layerTest, SnapshotStore.layerMemory)),
    Layer.provideMerge(layerInstantHash)
  )

export const engines: Readonly<Record<string, Layer.Layer<Engine>>> = {
  Sworm: layerSworm(),
  layerMemory: Layer.mergeAll(
    WorkflowEngine.layerMemory,
    Layer.provide(PersistedQueue.layer, PersistedQueue.layerStoreMemory),
    layerInstantHash
  )
}

export const onBothEngines = (
  title: string,
  test: (notes: Notes) => Effect.fn.Return<void, unknown, Engine | Scope.Scope>
): void =>
  void describe(title, () => {
    for (const [name, engine] of Object.entries(engines)) {
      itVirtual(`on ${name}`, () => Effect.provide(Effect.scoped(Effect.gen(() => test(new Notes()))), engine))
    }
  })
