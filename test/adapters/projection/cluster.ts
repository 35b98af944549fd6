/** Simulated hosts of `billing.ts`, whose programs a test can replace, and the node "web", which only calls. */
import { assert } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as today from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../support/world.ts"
import { billing, type MemoryTable, storedTotals } from "./billing.ts"

type Billing = Layer.Success<typeof billing.layer>
type Services = Billing | today.Memory.Services | today.SnapshotStore.SnapshotStore
export type Program = Layer.Layer<Billing, unknown, today.Memory.Services>

/** The modules with which a node is built. */
export interface Library extends Pick<typeof today, "Memory" | "Node"> {
  readonly Engine: typeof Engine
  readonly prepare?: (store: today.SnapshotStore.SnapshotStore) => void
}
const TODAY: Library = { ...today, Engine }

export const REPORT = { sworm: "Billing", type: "Account", name: "report" }
export const inside = today.Membership.Membership.useSync((membership) => nodeInternalsOf(membership)!)
export const projections = today.Registry.Registry.useSync((registry) => registry.projections!)

export const open = async (backend: "strict" | "gossip", first: Program, hosts = ["a", "b"], firstLibrary = TODAY) => {
  const programs = new Map<string, readonly [Program, Library]>([["web", [billing.Billing.layerClient, TODAY]]])
  const logs: Array<ReadonlyArray<string>> = []
  const cluster = makeWorld<Services, unknown>({
    seed: 1,
    promises: false,
    node: (id, seeds, machine, stores) => {
      const [program, { Engine, Memory, Node, prepare }] = programs.get(id) ?? [first, firstLibrary]
      prepare?.(stores.snapshots)
      logs.push(machine.warnings)
      const strict = Engine.layerOnStore(stores.strict, {}).pipe(
        Layer.provide(VirtualNetwork.layerTransportOn(id)),
        Layer.provideMerge(Node.layer({ id }))
      )
      return program.pipe(
        Layer.provideMerge(backend === "strict" ? strict : Memory.layerNode({ id, seeds, preset: "wan" })),
        Layer.provideMerge(stores.layer)
      )
    }
  })
  const { form, pass, world } = cluster
  await form([...hosts, "web"])
  const run = <A>(effect: Effect.Effect<A, unknown, Services>, id = "web"): Promise<A> => cluster.run(id, effect)
  const until = async (isDone: () => boolean, withinMs = 90_000): Promise<void> => {
    await pass(withinMs, isDone)
    assert.isTrue(isDone(), String(isDone))
  }
  const start = async (id: string): Promise<void> => {
    world.start(id, world.running.map((node) => node.id))
    await until(() => world.ready.length === world.running.length)
    await pass(2000)
  }
  /** Restarts or adds nodes, one after another. */
  const deploy = async (program: Program, ids = hosts, library = TODAY): Promise<void> => {
    for (const id of ids) {
      if (world.nodes.has(id)) {
        const left = world.leave(id)!
        await until(() => left.exit !== undefined)
        world.crash(id)
      }
      programs.set(id, [program, library])
      await start(id)
    }
  }
  /** Asserts that the table matches the stored states as soon as `caughtUp` returns. */
  const matches = async (table: MemoryTable): Promise<void> =>
    assert.deepStrictEqual(await run(Effect.map(billing.caughtUp, () => table.totals)), await run(storedTotals))
  return {
    world,
    pass,
    run,
    until,
    start,
    deploy,
    matches,
    status: async () => (await run(Effect.flatMap(projections, (all) => all.list())))[0],
    skip: (millis: number) => world.running.forEach(({ machine }) => machine.jump(millis)),
    warnings: () => logs.flat().join("\n")
  }
}
