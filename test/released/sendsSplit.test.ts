// Stored sends beside a node of each release without them, also one that a split has kept from learning of the mark. Both versions
// run in one program, on one virtual network.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger, Option } from "effect"
import * as today from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { allAre, type NodeSettings, startNode, TIMEOUT_MS, until } from "../engine/support.ts"
import { type Library, payersOf } from "./payers.ts"
import { importReleased, type Release, releasesBefore, releasesSince } from "./version.ts"

const withoutSends = releasesBefore("9e2a6c6")
const hasStores = (release: Release): boolean => releasesSince("7371b6d").includes(release)

/** The released node "a" has "bo", and the node "x" of today has "ada". */
const mixed = Effect.fnUntraced(function* (release: Release, settings: NodeSettings = {}) {
  const network = yield* VirtualNetwork.make()
  const released = yield* Effect.promise(() => importReleased<Library>(release, "mod.js"))
  const stores = Layer.merge(
    Layer.succeed(today.SnapshotStore.SnapshotStore)(today.SnapshotStore.makeMemory()),
    Layer.succeed(today.NameStore.NameStore)(today.NameStore.makeMemory())
  )
  const start = Effect.fnUntraced(function* (library: Library, id: string, seeds: ReadonlyArray<string>, own = {}) {
    const { Account, Bank, layer } = payersOf(library, "passive")
    const backend: Library["Memory"]["layerNode"] = (options) =>
      Layer.provide(library.Memory.layerNode(options), library === today || hasStores(release) ? stores : Layer.empty)
    const node = yield* startNode(network, { service: Bank, layer }, id, seeds, own, backend)
    return {
      ...node,
      open: (name: string) => node.things.register(name, Account, {}),
      account: (name: string, timeout = 30_000) => node.things.client(Account, name, { timeout }),
      placeOf: (name: string) => Effect.map(node.things.whereis(name), (ref) => Option.getOrUndefined(ref)?.node),
      seesHosts: Effect.map(node.things.explain("nobody"), ({ candidates }) => candidates.length === 2)
    }
  })
  const x = yield* start(today, "x", [])
  yield* x.open("ada")
  yield* x.account("ada").Credit({ cents: 10 })
  const a = yield* start(released, "a", ["x"], settings)
  for (const node of [a, x]) yield* until("they know each other", node.seesHosts)
  yield* x.open("bo")
  yield* x.account("ada").Credit({ cents: 20 })

  /** Moves the receiver to a node of today, where the send has to arrive once. */
  const arrivesOn = Effect.fnUntraced(function* (node: typeof x, ada: ReadonlyArray<number>) {
    const moved = Effect.isSuccess(node.handoff.move("Bank", "bo", node.id))
    yield* until("the receiver has moved", moved)
    yield* until("the send has arrived", Effect.map(node.account("bo").Read(), ({ length }) => length > 0))
    assert.deepStrictEqual([yield* a.account("ada").Read(), yield* a.account("bo").Read()], [ada, [7]])
  })
  return { a, arrivesOn, network, start, x }
})

/** Stores a send during a split, before the released node begins the failover of its sender, and calls the sender there. */
const split = Effect.fnUntraced(function* (release: Release) {
  // with this preset it takes four times as long to declare the other dead
  const cluster = yield* mixed(release, { preset: "lan" })
  const { a, network, x } = cluster
  network.partition(["a"], ["x"])
  yield* until("the node of today is alone", Effect.map(x.statusOf("a"), (status) => status === "dead"))
  yield* x.account("ada").Pay({ to: "bo", cents: 7 })
  assert.notStrictEqual(yield* a.statusOf("x"), "dead")
  yield* until("they are apart", allAre([a, x], "dead"))
  yield* Effect.ignore(a.account("ada", 2000).Credit({ cents: 0 }))
  return cluster
})

const quietly = Effect.provide(Logger.layer([]))

describe.each(withoutSends)("beside a node of %s, a pending send arrives once", (release) => {
  it.live("after its sender has waited for a node of today", () =>
    Effect.gen(function* () {
      const { a, arrivesOn, start, x } = yield* mixed(release)
      yield* x.account("ada").Pay({ to: "bo", cents: 7 })
      assert.strictEqual((yield* Effect.flip(a.handoff.move("Bank", "ada", "a")))._tag, "HandoffError")
      yield* x.stop
      assert.include(yield* Effect.flip(a.account("ada", 2000).Read()), { reason: "Timeout" })
      assert.isUndefined(yield* a.placeOf("ada"))
      yield* arrivesOn(yield* start(today, "y", ["a"]), [10, 20, -7])
    }).pipe(Effect.scoped, quietly), TIMEOUT_MS)
})

describe.each(withoutSends.filter((release) => !hasStores(release)))(
  "beside a node of %s, a sender keeps its sends",
  (release) => {
    it.live("after a split in which that node has taken it for lost", () =>
      Effect.gen(function* () {
        const { a, arrivesOn, network, x } = yield* split(release)
        network.heal()
        yield* until("they are together", allAre([a, x], "alive"))
        yield* until("the sender is on the node of today", Effect.map(a.placeOf("ada"), (node) => node === "x"))
        yield* arrivesOn(x, [10, 20, -7])
      }).pipe(Effect.scoped, quietly), TIMEOUT_MS)
  }
)

describe.each(withoutSends.filter(hasStores))("while a node of %s may be behind a split", (release) => {
  it.live("a first send is refused, and succeeds after the split", () =>
    Effect.gen(function* () {
      const { a, arrivesOn, network, x } = yield* mixed(release)
      network.partition(["a"], ["x"])
      yield* until("they are apart", allAre([a, x], "dead"))
      const refusal = yield* Effect.flip(x.account("ada").Pay({ to: "bo", cents: 7 }))
      assert.match(refusal.message, /"a" runs an earlier release and counts as dead/)
      network.heal()
      yield* until("they are together", allAre([a, x], "alive"))
      yield* until("the sender is on the node of today", Effect.isSuccess(x.handoff.move("Bank", "ada", "x")))
      yield* x.account("ada").Pay({ to: "bo", cents: 7 })
      yield* arrivesOn(x, [10, 20, -7])
    }).pipe(Effect.scoped, quietly), TIMEOUT_MS)
})
