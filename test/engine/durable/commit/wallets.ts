/** Simulated nodes with one wallet, and an operator who reaches their store. */
import { assert } from "@effect/vitest"
import { Effect, Layer, Option, Queue, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Log, Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import type { Simulation } from "@sworm/sworm/testing"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"
import type { RowCommit } from "../../../../src/model/rows/transactions.ts"
import { makeWorld } from "../../../support/world.ts"

/** A text in the wallet's state, metadata, keys and log, by which its data is found in the store. */
export const SECRET = "confidential"
export const NAME = "ada"

export interface Setup {
  readonly nodes?: ReadonlyArray<string>
  readonly options?: Process.ProcessOptions
  readonly hasLog?: boolean
  readonly callTimeout?: number
  readonly store?: (shared: SnapshotStore.SnapshotStore, node: string) => SnapshotStore.SnapshotStore
}

const Coins = Schema.Array(Schema.Int)
const State = Schema.Struct({ owner: Schema.String, coins: Coins, lines: Log.schema })

const programOf = ({ hasLog, options }: Setup) => {
  const Wallet = Process.make("Wallet", {
    state: State,
    ...options,
    protocol: [
      Rpc.make("Add", { payload: { coin: Schema.Int }, success: Coins }),
      // three answers fill a block, and three lines a part
      Rpc.make("Pay", { payload: { coin: Schema.Int }, success: Schema.String, primaryKey: ({ coin }) => `${coin}` }),
      Rpc.make("Coins", { success: Coins }),
      Rpc.make("Logged", { success: Coins }),
      Rpc.make("Close")
    ]
  })
  const log = hasLog === true ? Log.of(Wallet, "lines") : undefined
  class Wallets
    extends Sworm.Service<Wallets>()("Wallets", { processes: [Wallet], metadata: Schema.String, durable: true }) {}
  const handled: Array<number> = []
  const tasks = new Map<string, Queue.Queue<"stop" | "crash">>()
  const add = (state: Ref.Ref<typeof State.Type>, coin: number) => {
    handled.push(coin)
    return Effect.map(Ref.updateAndGet(state, (old) => ({ ...old, coins: [...old.coins, coin] })), ({ coins }) => coins)
  }
  const live = Wallets.toLayer(Wallet, {
    init: () => Effect.succeed({ owner: SECRET, coins: [], lines: Log.empty }),
    run: Effect.fnUntraced(function* (self) {
      tasks.set(self.node, yield* Queue.unbounded<"stop" | "crash">())
      yield* (yield* Queue.take(tasks.get(self.node)!)) === "stop" ? self.stop : Effect.die("a crash")
    }),
    handlers: {
      Add: ({ coin }, { state }) => add(state, coin),
      Pay: ({ coin }, self) => {
        const receipt = `${coin} ${SECRET}`.padEnd(3000)
        return Effect.as(Effect.andThen(add(self.state, coin), log?.append(self, [receipt]) ?? Effect.void), receipt)
      },
      Coins: (_, { state }) => Effect.map(Ref.get(state), ({ coins }) => coins),
      Logged: (_, self) => Effect.map(Effect.orDie(log!.read(self)), (lines) => lines.map((line) => parseInt(line))),
      Close: (_, self) => self.stop
    }
  })
  return { Wallet, Wallets, handled, tasks, layer: Layer.provide(Wallets.layer, live) }
}

const WRITES = ["commit", "put", "remove", "write"]

/** Starts the nodes, and returns once the wallet is registered. */
export const start = async (setup: Setup = {}, lease?: number) => {
  const { callTimeout, nodes = ["a", "b"], store = (shared) => shared } = setup
  const { Wallet, Wallets, handled, layer, tasks } = programOf(setup)
  const nodeOf = (id: string, seeds: ReadonlyArray<string>, stores: Simulation.NodeStores) =>
    layer.pipe(
      Layer.provideMerge(Memory.layerNode({ id, seeds, callTimeout })),
      Layer.provide(Layer.succeed(SnapshotStore.SnapshotStore)(store(stores.snapshots, id))),
      Layer.provideMerge(stores.layer)
    )
  const { form, pass, run, world } = makeWorld({
    seed: 1,
    promises: false,
    node: (id, seeds, _, stores) => id === "operator" ? stores.layer as never : nodeOf(id, seeds, stores)
  })
  const keys = new Set<string>()
  world.stores.observe(({ args, method }) => {
    if (method === "put" && args[0] === "") keys.add(String(args[1]))
    if (method === "commit") { for (const [key] of (args[0] as RowCommit).items) keys.add(key) }
  })

  const on = <A>(id: string, use: (wallets: typeof Wallets.Service) => Effect.Effect<A, unknown>) =>
    run(id, Effect.flatMap(Wallets, use))
  const inStore = <A>(use: (store: SnapshotStore.SnapshotStore) => Effect.Effect<A, unknown>) =>
    run("operator", Effect.flatMap(SnapshotStore.SnapshotStore, use))
  const bytes = () => inStore((store) => store.get("Wallets", NAME))
  const items = () =>
    inStore((store) => Effect.forEach(keys, (key) => Effect.map(store.get("", key), (data) => ({ key, data }))))
  const until = async (isSo: () => Promise<unknown>, seconds = 90) => {
    const endMs = world.timeline.nowMs + seconds * 1000
    while (!await isSo().catch(() => false)) {
      assert.isBelow(world.timeline.nowMs, endMs, `never: ${isSo}`)
      await pass(1000)
    }
  }
  const entry = async (at: string) => Option.getOrUndefined(await on(at, (all) => all.running().entry(NAME)))
  const register = (at: string) => on(at, (all) => all.register(NAME, Wallet, {}, { metadata: SECRET, lease }))
  const killAll = () => nodes.forEach((id) => world.crash(id))
  /** Kills all nodes, and starts them again. */
  const restart = async (meanwhile?: () => Promise<unknown>) => {
    killAll()
    await meanwhile?.()
    world.network.heal()
    await form(nodes)
  }

  world.start("operator", [])
  await restart()
  const { node: holder } = await register("a")
  const other = nodes.find((id) => id !== holder)!
  return {
    ...{ world, holder, other, handled, pass, until, run, on, inStore, bytes, entry, register, restart },
    add: (at: string, coin: number) => on(at, (all) => all.client(Wallet, NAME).Add({ coin })),
    pay: (at: string, ...coins: Array<number>) =>
      on(at, (all) => Effect.forEach(coins, (coin) => all.client(Wallet, NAME).Pay({ coin }))),
    coins: (at: string) => on(at, (all) => all.client(Wallet, NAME).Coins()),
    logged: (at: string) => on(at, (all) => all.client(Wallet, NAME).Logged()),
    close: (at: string) => on(at, (all) => all.client(Wallet, NAME).Close()),
    /** Makes `run` of the copy on a node stop or crash. */
    inRun: (at: string, task: "stop" | "crash") =>
      run(at, Effect.andThen(Queue.offer(tasks.get(at)!, task), Effect.sleep(1000))),
    row: async () => decodeRow((await bytes())!),
    /** The kinds of records in the snapshot store that contain a text. */
    traces: async (text = SECRET) => {
      const all = [{ key: "row", data: await bytes() }, ...await items()]
      const found = all.filter(({ data }) => new TextDecoder().decode(data).includes(text))
      return [...new Set(found.map(({ key }) => key.split(" ")[0]))].sort()
    },
    /** Cuts the holder off, and waits until the other node runs a copy. */
    split: async () => {
      world.network.partition([holder], [other])
      await until(async () => (await entry(other))?.ref.node === other)
    },
    heal: async () => {
      world.network.heal()
      await until(async () => JSON.stringify(await entry(holder)) === JSON.stringify(await entry(other)))
      await pass(2000)
    },
    /** Kills all nodes when the stores have executed this many writes of an action. Returns `false` if it has fewer. */
    killedAt: async (writes: number, action: () => Promise<unknown>) => {
      const unwatch = world.stores.observe(({ method }) => {
        if (!WRITES.includes(method) || --writes !== 0) return
        killAll()
        // drops the requests that are under way
        world.stores.change({ away: "refusing" })
      })
      await action().catch((error) => assert.isAtMost(writes, 0, String(error)))
      await pass(1000)
      unwatch()
      world.stores.heal()
      return writes <= 0
    }
  }
}

export type Opened = Awaited<ReturnType<typeof start>>
