// Decisions of a node with outdated information: it gets no updates, but still gets requests, until it has refused one.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Fiber, Layer, Option, type Scope } from "effect"
import { Membership, Placement } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { EngineCluster } from "../engineCluster.ts"
import {
  nodeOf,
  Stage,
  startNode,
  type TestNode,
  Thing,
  type ThingsClient,
  thingsOf,
  type ThingsOptions,
  TIMEOUT_MS,
  until,
  within
} from "../support.ts"

/** A network that can hold back updates about names and hosts on their way to a node. */
const newsNetwork = Effect.map(VirtualNetwork.make(), (network) => {
  const held = new Map<string, Array<() => void>>()
  const attach: VirtualNetwork.VirtualNetwork["attach"] = (node) =>
    Effect.map(network.attach(node), (transport) => ({
      ...transport,
      send: (to, channel, body, lane) => {
        const waiting = channel === Channel.sync ? held.get(to) : undefined
        if (waiting === undefined) return transport.send(to, channel, body, lane)
        const frame = body.slice()
        return waiting.push(() => void transport.send(to, channel, frame, lane)) > 0
      }
    }))
  /** Runs a request while the node gets no updates, until it, or another node, has answered a request. */
  const whileDeaf = <A, E, R>(id: string, asked: Effect.Effect<A, E, R>, answering = id) =>
    Effect.gen(function* () {
      let answers = 0
      network.trace(({ channel, from }) => void (answers += from === answering && channel === Channel.request ? 1 : 0))
      const fiber = yield* Effect.forkChild(asked, { startImmediately: true })
      yield* until(`"${answering}" has answered`, Effect.sync(() => answers > 0))
      const waiting = held.get(id) ?? []
      held.delete(id)
      for (const send of waiting) send()
      return yield* within("it is decided", Fiber.join(fiber))
    })
  return { network: { ...network, attach }, deafen: (id: string): void => void held.set(id, []), whileDeaf }
})

type Node = TestNode<ThingsClient>

/** Nodes `a`, `b` and `c`, of which some host the things. */
const cluster = (hosts: string, options: ThingsOptions = {}) =>
  Effect.gen(function* () {
    const { deafen, network, whileDeaf } = yield* newsNetwork
    const app = thingsOf(new Stage(), { redistribution: "passive", ...options })
    const guest = { service: app.service, layer: app.service.layerClient }
    const nodes: Array<Node> = []
    for (const id of ["a", "b", "c"]) {
      nodes.push(yield* startNode(network, hosts.includes(id) ? app : guest, id, id === "a" ? [] : ["a"]))
    }
    /** Waits until all nodes know each other, and the hosts of the sworm. */
    const agree = (hosting: string) =>
      Effect.forEach(nodes, ({ context, id, things }) =>
        until(
          `"${id}" knows that ${hosting} host`,
          Effect.gen(function* () {
            const members = yield* Context.get(context, Membership.Membership).members
            const { candidates } = yield* things.explain("nobody")
            return members.filter(({ synced }) => synced).length === 3 &&
              candidates.map(({ node }) => node).join("") === hosting
          })
        ), { discard: true })
    yield* agree(hosts)
    const [a, b, c] = nodes as [Node, Node, Node]
    const host = (node: Node) => Effect.provide(Layer.build(Layer.fresh(app.layer)), node.context)
    return { a, b, c, agree, deafen, host, whileDeaf }
  })

/** A name with this ending that one of the nodes registers. */
const nameAt = ({ things }: Node, registrar: string, ending = "") =>
  Effect.gen(function* () {
    for (let i = 0;; i++) {
      const name = `thing-${i}${ending}`
      if ((yield* things.explain(name)).registrar === registrar) return name
    }
  })

const test = (what: string, run: Effect.Effect<void, unknown, Scope.Scope>): void =>
  itVirtual(what, () => Effect.scoped(run))

describe("a node with outdated information", () => {
  test(
    "about the hosts of a sworm can register a process in that sworm",
    Effect.gen(function* () {
      const { c, deafen, host, whileDeaf } = yield* cluster("")
      const name = yield* nameAt(c, "a")
      deafen("a")
      yield* host(c)
      const ref = yield* whileDeaf("a", c.things.register(name, Thing, { start: 1 }))
      assert.strictEqual(ref.node, "c")
    })
  )

  test(
    "about a quorum that has been reached can register a name",
    Effect.gen(function* () {
      const { c, deafen, host, whileDeaf } = yield* cluster("a", { placement: Placement.quorum(2) })
      const name = yield* nameAt(c, "a")
      deafen("a")
      yield* host(c)
      yield* until("c knows of both", Effect.map(c.things.explain(name), ({ candidates }) => candidates.length === 2))
      yield* whileDeaf("a", c.things.register(name, Thing, { start: 1 }))
    })
  )

  test(
    "about the hosts of a sworm doesn't keep a new process from starting on its home",
    Effect.gen(function* () {
      const { c, deafen, host, whileDeaf } = yield* cluster("b", { placement: Placement.pin(() => "c") })
      const name = yield* nameAt(c, "a")
      deafen("b")
      yield* host(c)
      const ref = yield* whileDeaf("b", c.things.register(name, Thing, { start: 1 }))
      assert.strictEqual(ref.node, "c")
    })
  )

  test(
    "about a full node starts the process on the next node when the full node rejects it",
    Effect.gen(function* () {
      const { b, c, deafen, whileDeaf } = yield* cluster("abc", { maxChildren: 2 })
      const name = yield* nameAt(c, "a", "@b")
      deafen("a")
      for (const ending of ["-1@b", "-2@b"]) {
        yield* b.things.register(yield* nameAt(b, "b", ending), Thing, { start: 1 })
      }
      const ref = yield* whileDeaf("a", c.things.register(name, Thing, { start: 1 }))
      assert.strictEqual(ref.node, "a")
    })
  )

  test(
    "about a full node, when it leaves, hands a process that the full node rejects to the next node, with its state",
    Effect.gen(function* () {
      const { a, b, c, deafen, whileDeaf } = yield* cluster("abc", { maxChildren: 2 })
      yield* b.things.register("one@a", Thing, { start: 1 })
      yield* c.things.client(Thing, "one@a").Add({ by: 1 })
      deafen("a")
      for (const ending of ["-1@b", "-2@b"]) {
        yield* b.things.register(yield* nameAt(b, "b", ending), Thing, { start: 1 })
      }
      yield* whileDeaf("a", a.stop, "b")
      assert.strictEqual(yield* nodeOf(c, "one@a"), "c")
      assert.strictEqual(yield* c.things.client(Thing, "one@a").Get(), 2)
    })
  )

  test(
    "about a released alias can register a new process under that name",
    Effect.gen(function* () {
      const { b, c, deafen, whileDeaf } = yield* cluster("b")
      const alias = yield* nameAt(c, "a")
      yield* c.things.register("first", Thing, { start: 1 })
      yield* c.things.alias(alias, "first")
      yield* until("a knows", Effect.map(b.things.running().whereis(alias), Option.isSome))
      deafen("a")
      yield* c.things.unregister(alias)
      const ref = yield* whileDeaf("a", c.things.register(alias, Thing, { start: 2 }))
      assert.strictEqual(ref.name, alias)
    })
  )

  test(
    "about a deleted process can register its name again",
    Effect.gen(function* () {
      const { a, c, agree, deafen, host, whileDeaf } = yield* cluster("ab")
      const name = yield* nameAt(a, "a", "@c")
      yield* a.things.register(name, Thing, { start: 1 })
      yield* host(c)
      yield* agree("abc")
      yield* until("c knows it", Effect.map(c.things.running().whereis(name), Option.isSome))
      deafen("c")
      yield* a.things.unregister(name)
      const ref = yield* whileDeaf("c", a.things.register(name, Thing, { start: 2 }))
      assert.strictEqual(ref.node, "c")
    })
  )
})

describe("a node that has just joined", () => {
  it("can register names of a sworm that only it hosts, however early", async () => {
    const names = Array.from({ length: 200 }, (_, i) => `thing-${i}`)
    for (const weather of [{}, { delay: { minMs: 1, maxMs: 10 } }]) {
      const { layer, service } = thingsOf(new Stage())
      const ends: Array<string> = []
      const end = (one: string) => (): void => void ends.push(one)
      const registering = Effect.flatMap(
        service,
        (things) =>
          Effect.forEach(names, (name) =>
            Effect.match(things.register(name, Thing, { start: 1 }), {
              onFailure: ({ message }) => end(message)(),
              onSuccess: end("registered")
            }), { concurrency: "unbounded" })
      )
      // registers before the node knows any other
      const eager = Layer.provideMerge(Layer.effectDiscard(Effect.forkScoped(registering)), layer)
      const cluster = new EngineCluster((id) => ({ service, layer: id === "c" ? eager : service.layerClient }), {
        weather
      })
      cluster.start("a", "b")
      await cluster.until("they are one cluster", () => ["a", "b"].every((id) => cluster.syncedOn(id).length === 2))
      cluster.start("c")
      await cluster.until("all have ended", () => ends.length === names.length)
      assert.deepStrictEqual([...new Set(ends)], ["registered"])
    }
  }, TIMEOUT_MS)
})

describe("a node that has no connection to another yet", () => {
  it("moves a process there at the request of a node that is connected to both", async () => {
    const cluster = new EngineCluster(thingsOf(new Stage()), { settings: { preset: "wan" } })
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.register("one@b", Thing, { start: 1 }))
    cluster.world.network.partition(["b"], ["c"])
    cluster.start("c")
    await cluster.until("a knows c", () => cluster.syncedOn("a").includes("c"))
    assert.strictEqual(cluster.status("b", "c"), undefined)
    const moving = cluster.moving("one@b", "c", "a")
    await cluster.until("b has heard of c", () => cluster.status("b", "c") !== undefined)
    cluster.world.network.heal()
    assert.isTrue(Exit.isSuccess(await cluster.ended(moving)))
  }, TIMEOUT_MS)
})
