/** Simulated nodes with the timings of `Setup`, and one durable cart that begins and ends. */
import { Cause, Effect, Layer, Queue, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sends, type SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import type { Simulation } from "@sworm/sworm/testing"
import type { RowCommit } from "../../../../src/model/rows/transactions.ts"
import { decodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"
import { EngineCluster } from "../../engineCluster.ts"

export const backends = ["strict", "gossip"] as const
export const NAME = "ada"
export const LEASE_MS = 3000

export interface CartsOptions {
  readonly backend: typeof backends[number]
  readonly ids?: ReadonlyArray<string>
  /** `false` lets a cart handle messages at once after a failover, without a probation. */
  readonly hasRun?: boolean
  readonly options?: Process.ProcessOptions
  /** Whether the sworm of a node that starts now is durable. Default: always. */
  readonly isDurable?: () => boolean
}

const Shop = Process.make("Shop", { state: Schema.Int, snapshot: "eachCall", protocol: [Rpc.make("Left")] })

type Tasks = Map<string, Queue.Queue<"stop" | "crash">>

/** In memory, a cart has neither items nor sends. */
const appOf = (isDurable: boolean, options: Process.ProcessOptions | undefined, tasks: Tasks | undefined) => {
  const Cart = Process.make("Cart", {
    args: { owner: Schema.String },
    state: Schema.String,
    snapshot: "eachCall",
    ...options,
    protocol: [
      Rpc.make("Add", { payload: { item: Schema.Int }, success: Schema.String }),
      Rpc.make("Put", { payload: { item: Schema.Int } }),
      Rpc.make("Show", { success: Schema.String }),
      Rpc.make("Mark"),
      Rpc.make("Clear"),
      Rpc.make("Remind", { payload: { item: Schema.Int, inMs: Schema.Int } }),
      Rpc.make("Close"),
      Rpc.make("Leave"),
      Rpc.make("Unregister"),
      Rpc.make("Crash")
    ]
  })
  const items = isDurable ? Collection.of(Cart, "items", Schema.Boolean, { keys: "integer" }) : undefined
  const show = Effect.fnUntraced(
    function* (self: Parameters<NonNullable<typeof items>["list"]>[0], state: Ref.Ref<string>) {
      const entries = items === undefined ? [] : (yield* items.list(self)).entries
      return `${yield* Ref.get(state)} [${entries.map(({ key }) => key)}]`
    }
  )
  class Carts extends Sworm.Service<Carts>()("Carts", {
    processes: [Cart, Shop],
    durable: isDurable
  }) {}
  const carts = Carts.toLayer(Sends.from(Cart, isDurable ? [Shop] : []), {
    init: ({ args }) => Effect.succeed(args.owner),
    run: tasks && Effect.fnUntraced(function* (self) {
      tasks.set(self.node, yield* Queue.unbounded<"stop" | "crash">())
      yield* (yield* Queue.take(tasks.get(self.node)!)) === "stop" ? self.stop : Effect.die("a crash")
    }),
    handlers: {
      Add: ({ item }, self) => Effect.andThen(items!.set(self, item, true), show(self, self.state)),
      Put: ({ item }, self) => items!.set(self, item, true),
      Show: (_, self) => show(self, self.state),
      Mark: (_, self) => Ref.update(self.state, (owner) => `${owner}!`),
      Clear: (_, self) => items!.clear(self),
      Remind: ({ inMs, item }, self) => self.timers.after("Add", inMs, { item }),
      Close: (_, self) => self.stop,
      Leave: (_, self) => Effect.andThen(self.send(Shop, "shop", "Left", undefined, { start: {} }), self.stop),
      Unregister: () => Effect.orDie(Effect.flatMap(Carts, (all) => all.unregister(NAME))),
      Crash: () => Effect.die("a crash")
    },
    returned: () => Effect.void
  })
  const shops = Carts.toLayer(Shop, {
    init: () => Effect.succeed(0),
    // the end of the cart waits for this handler
    handlers: {
      Left: () =>
        Effect.asVoid(
          Effect.orDie(Effect.flatMap(Carts, (all) => all.whereisOrRegister(NAME, Cart, { owner: "shop" })))
        )
    }
  })
  return { Cart, service: Carts, layer: Layer.provide(Carts.layer, [carts, shops]) }
}

const nameOfFailure = (cause: Cause.Cause<{ readonly _tag: string }>): string => {
  const error = Cause.squash(cause) as { readonly _tag: string }
  return error instanceof SwormError.CallError ? error.reason : error._tag
}

export const openCarts = async (
  { backend, hasRun = true, ids = ["a", "b", "c"], isDurable = () => true, options }: CartsOptions
) => {
  const tasks: Tasks | undefined = hasRun ? new Map() : undefined
  const [durable, volatile] = [appOf(true, options, tasks), appOf(false, options, tasks)]
  const { Cart } = durable
  const callTimeout = "20 seconds"
  const last = new Map<string, SnapshotStore.SnapshotStore>()
  const failing = new Map<string, (commit: RowCommit) => boolean>()
  const cluster = new EngineCluster(() => isDurable() ? durable : volatile, {
    database: true,
    silenceTimeoutMs: 8000,
    wrapDatabase: (store, id) => {
      last.set(id, store)
      const failure = Effect.fail(new SwormError.SnapshotStoreError({ detail: "a failed commit" }))
      return { ...store, commit: (commit) => failing.get(id)?.(commit) ? failure : store.commit(commit) }
    },
    settings: { preset: "wan", callTimeout },
    strict: () => backend === "strict" ? { leaseTtl: "10 seconds", callTimeout } : undefined
  })
  await cluster.form(...ids)
  const { network, stores, timeline } = cluster.world
  type Use = (carts: typeof durable.service.Service) => Effect.Effect<unknown, { readonly _tag: string }>
  /** Returns the cart that an operation shows, `"ok"` for another result, or the name of its failure. */
  const on = async (id: string, use: Use): Promise<string> => {
    const exit = await cluster.ask(id, use)
    if (exit._tag === "Failure") return nameOfFailure(exit.cause)
    return typeof exit.value === "string" ? exit.value : "ok"
  }
  const others = (id: string): ReadonlyArray<string> => ids.filter((other) => other !== id)
  return {
    ...{ Cart, cluster, network, stores, on },
    register: (id: string, owner: string, lease?: number) =>
      on(id, (carts) => carts.register(NAME, Cart, { owner }, { lease })),
    add: (id: string, item: number) => on(id, (carts) => carts.client(Cart, NAME).Add({ item })),
    call: (id: string, tag: "Show" | "Clear" | "Close" | "Leave" | "Unregister" | "Crash") =>
      on(id, (carts) => carts.client(Cart, NAME)[tag]()),
    unregister: (id: string) => on(id, (carts) => carts.unregister(NAME)),
    /** Makes `run` of the copy on a node stop or crash. */
    inRun: (id: string, task: "stop" | "crash") => on(id, () => Queue.offer(tasks!.get(id)!, task)),
    /** The store, as a node reaches it. */
    storeOf: (id: string) => last.get(id)!,
    /** The cart's record and row, read through a node. */
    stored: async (id = "a") => {
      const { get, names } = last.get(id)!
      const [[record], row] = await cluster.get(
        id,
        () => Effect.all([names.read("Carts", [NAME]), get("Carts", NAME)])
      )
      return { record: record && decodeDurableName(record.data), row: row && decodeRow(row) }
    },
    /** The node that has the cart, and another one. */
    sides: (): readonly [holder: string, other: string] => {
      const holder = cluster.whereis("a", NAME)!
      return [holder, others(holder)[0]!]
    },
    /** Cuts a node off from the others. */
    split: (id: string): void => network.partition([id], others(id)),
    loseStore: (node: string): void => stores.change({ away: "refusing" }, { node }),
    /** Makes some commits of a node fail before they reach the store, also after `heal`. */
    failCommits: (node: string, fails: (commit: RowCommit) => boolean): void => void failing.set(node, fails),
    /** Waits until a request has reached a store. */
    arrival: async (isWanted: (arrival: Simulation.StoreArrival) => boolean): Promise<void> => {
      let hasArrived = false
      const unobserve = stores.observe((arrival) => void (hasArrived ||= isWanted(arrival)))
      await timeline.pass(timeline.nowMs + 60_000, () => hasArrived)
      unobserve()
      if (!hasArrived) throw new Error(`never: ${isWanted}`)
    },
    /** Ends all faults, and leaves time for the work that they have delayed. */
    heal: async (): Promise<void> => {
      stores.heal()
      await cluster.heal()
      await cluster.pass(30_000)
    },
    /** Kills all nodes, and starts them again without faults. */
    restart: async (): Promise<void> => {
      for (const id of ids) cluster.world.crash(id)
      network.heal()
      stores.heal()
      await cluster.form(...ids)
    }
  }
}

export type Carts = Awaited<ReturnType<typeof openCarts>>
