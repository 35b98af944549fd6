// Nightly only.
/** Tests the states without snapshots that a node keeps when it loses its quorum or its lease. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Placement, Process, Sworm } from "@sworm/sworm"
import { Effect, Exit, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"

const Balances = Schema.Struct({ from: Schema.Int, to: Schema.Int })
const payload = { id: Schema.String, pauseMs: Schema.Int }
const Account = Process.make("Account", {
  state: Balances,
  protocol: [
    Rpc.make("Transfer", { payload }),
    Rpc.make("TransferOnce", { payload, primaryKey: ({ id }) => id }),
    Rpc.make("Get", { success: Balances })
  ]
})
/** A type without idempotency keys, whose handlers have no turns. */
const Feed = Process.make("Feed", {
  state: Schema.Int,
  protocol: [Rpc.make("Wait"), Rpc.make("Count", { success: Schema.Int, stream: true })]
})
class Accounts extends Sworm.Service<Accounts>()("Accounts", {
  processes: [Account, Feed],
  placement: Placement.quorum(2),
  snapshot: false
}) {}

const transfer = (
  { pauseMs }: { readonly pauseMs: number },
  { state }: { readonly state: Ref.Ref<typeof Balances.Type> }
) =>
  Effect.gen(function* () {
    yield* Ref.update(state, ({ from, to }) => ({ from: from - 10, to }))
    yield* Effect.sleep(pauseMs)
    yield* Ref.update(state, ({ from, to }) => ({ from, to: to + 10 }))
  })

const RESTORE_MS = 200
const RELEASE_MS = 200

const FeedLive = Accounts.toLayer(Feed, {
  init: () => Effect.succeed(0),
  handlers: {
    Wait: () => Effect.never,
    Count: (_, { state }) => Stream.fromEffect(Effect.delay(Ref.updateAndGet(state, (count) => count + 1), 200))
  }
})

const AccountLive = Accounts.toLayer(Account, {
  init: ({ handoff }) => Effect.as(Effect.sleep(handoff === undefined ? 0 : RESTORE_MS), { from: 100, to: 0 }),
  // The next instance must not get what this hook does to the objects of the state.
  stop: (reason, { state }) =>
    Effect.map(Ref.get(state), (balances) => void Object.assign(balances, { from: -1 })).pipe(
      Effect.delay(reason === "Moved" ? RELEASE_MS : 0)
    ),
  handlers: {
    Transfer: transfer,
    TransferOnce: transfer,
    Get: (_, { state }) => Ref.get(state)
  }
})

const strict = () => ({})

/** Starts accounts that have each made one transfer. */
const open = async (ids: ReadonlyArray<string>, count: number, options: EngineClusterOptions = {}) => {
  const app = { service: Accounts, layer: Layer.provide(Accounts.layer, [AccountLive, FeedLive]) }
  const cluster = new EngineCluster(app, { silenceTimeoutMs: 4000, ...options })
  await cluster.form(...ids)
  await cluster.pass(5000)
  const names = Array.from({ length: count }, (_, at) => `account${at}`)
  const each = <A>(use: (accounts: Accounts["Service"], name: string) => Effect.Effect<A, unknown>) =>
    cluster.get("a", (accounts) => Effect.forEach(names, (name) => use(accounts, name), { concurrency: "unbounded" }))
  await each((accounts, name) => accounts.ensure(Account, name, {}).Transfer({ id: "", pauseMs: 0 }))
  const losses: Array<string> = []
  for (const id of ids) {
    cluster.begin(
      id,
      ({ events }) =>
        Stream.runForEach(
          events,
          (event) => Effect.sync(() => event._tag.startsWith("State") && "ref" in event && losses.push(event.ref.name))
        )
    )
  }
  /** Stops all processes for a while, and waits until they run again. */
  const suspend = async (fault: "a partition" | "an outage", forMs = 3000) => {
    const before = cluster.names("a").length
    if (fault === "a partition") cluster.world.network.partition(["a"], ["b"])
    else cluster.world.stores.change({ away: "refusing" })
    await cluster.until("all have stopped", () => cluster.running().length === 0)
    await cluster.pass(forMs)
    cluster.world.network.heal()
    cluster.world.stores.heal()
    await cluster.untilLasting("all run again", () => cluster.running().length === before)
  }
  const states = () => each((accounts, name) => accounts.client(Account, name).Get())
  return { cluster, each, losses, names, states, suspend }
}

const AFTER_ONE = { from: 90, to: 10 }

describe.each(
  [
    ["a partition", "gossip", { settings: { snapshotBytes: 1 } }],
    ["a partition", "a strict backend", { strict }],
    ["an outage", "a strict backend", { strict }]
  ] as const
)("after a period in which no node could run processes (%s, on %s)", (fault, _, options) => {
  it("each process continues from its state between two turns, and no loss is reported", async () => {
    const { cluster, losses, names, states, suspend } = await open(["a", "b"], 6, options)
    const slow = { id: "slow", pauseMs: 60_000 }
    for (const [at, name] of names.slice(0, 4).entries()) {
      // A caller on another node would be cut off, which interrupts the handler.
      cluster.begin(cluster.whereis("a", name)!, (accounts) => {
        const account = accounts.client(Account, name, { timeout: "1 minute" })
        return at % 2 === 0 ? account.Transfer(slow) : account.TransferOnce(slow)
      })
    }
    await cluster.pass(100)
    await suspend(fault)
    expect(await states()).toEqual(names.map(() => AFTER_ONE))
    expect(losses).toEqual([])
  })
})

it.each([false, true])(
  "a state that the other side of a partition has replaced is reported as lost once (deleted since: %s)",
  async (isDeleted) => {
    const { cluster, each, losses, names } = await open(["a", "b", "c"], 20)
    const held = names.filter((name) => cluster.whereis("a", name) === "c")
    expect(held).not.toEqual([])
    await cluster.part(["a", "b"], ["c"])
    await cluster.untilLasting("the majority runs all", () => cluster.running("a", "b").length === names.length)
    if (isDeleted) await each((accounts, name) => accounts.unregister(name))
    expect(losses).toEqual([])
    await cluster.heal()
    await cluster.pass(5000)
    expect(losses.sort()).toEqual(held)
  }
)

it("restoring ten times as many states after the loss of a quorum takes at most ten times as many frames", async () => {
  const framesFor = async (count: number): Promise<number> => {
    const { cluster, names, states, suspend } = await open(["a", "b"], count)
    const before = cluster.world.network.delivered()
    await suspend("a partition")
    const frames = cluster.world.network.delivered() - before
    expect(await states()).toEqual(names.map(() => AFTER_ONE))
    return frames
  }
  expect(await framesFor(200)).toBeLessThan(10 * await framesFor(20))
})

it.each([["gossip", {}], ["a strict backend", { strict }]] as const)(
  "a state survives a partition that begins when its move's target node has prepared the new instance (%s)",
  async (_, options) => {
    const { cluster, losses, names, states, suspend } = await open(["a", "b"], 1, options)
    const source = cluster.whereis("a", names[0]!)!
    const target = source === "a" ? "b" : "a"
    cluster.moving(names[0]!, target, source)
    await cluster.pass(RESTORE_MS / 2)
    await suspend("a partition", 25_000)
    expect([await states(), losses]).toEqual([[AFTER_ONE], []])
  }
)

it.each(
  [
    ["keeps the state if no other side has a quorum", ["a", "b", "c"]],
    ["lets the other side continue from the copy that the old node has handed on", ["a", "b", "c", "d"]]
  ] as const
)(
  "a move's target node that loses its quorum while the old node leaves never loses the state silently: it %s",
  async (_, ids) => {
    const { cluster, losses, names, states } = await open(ids, 1)
    const source = cluster.whereis("a", names[0]!)!
    const [target, ...others] = ids.filter((id) => id !== source)
    for (const id of others) await cluster.get(id, () => Handoff.Handoff.use((handoff) => handoff.cordon()))
    await cluster.pass(1000)
    const left = cluster.world.leave(source)!
    await cluster.pass(RESTORE_MS + RELEASE_MS / 2)
    cluster.world.network.partition([target!], [source, ...others])
    await cluster.ended(left)
    for (const id of others) await cluster.get(id, () => Handoff.Handoff.use((handoff) => handoff.uncordon()))
    await cluster.pass(15_000)
    await cluster.heal()
    await cluster.pass(5000)
    await cluster.form(source)
    expect([await states(), losses]).toEqual([[AFTER_ONE], []])
  }
)

it("a state change that a stream makes while a handler runs survives the interruption of that handler", async () => {
  const { cluster, suspend } = await open(["a", "b"], 0, { strict })
  await cluster.get("a", (accounts) => accounts.register("feed", Feed, {}))
  const feed = (accounts: Accounts["Service"]) => accounts.client(Feed, "feed", { timeout: "1 minute" })
  const count = () => cluster.begin("a", (accounts) => Stream.runCollect(feed(accounts).Count()))
  count()
  await cluster.pass(50)
  cluster.begin("a", (accounts) => feed(accounts).Wait())
  await cluster.pass(500)
  await suspend("an outage")
  expect(await cluster.ended(count())).toEqual(Exit.succeed([2]))
})
