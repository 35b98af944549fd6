// Stored and sent data don't grow with a cluster's history, and nodes get only what they lack.
import { assert, describe, it } from "@effect/vitest"
import { Registry } from "@sworm/sworm"
import { Effect, Exit } from "effect"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { TestCluster, type TestClusterOptions } from "../testCluster.ts"
import { Stage, Thing, type Things, type ThingsClient, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Counts the bytes of replication that arrive at a node. */
const counting = (cluster: TestCluster<Things>, at: string) => {
  const counted = { bytes: 0, largest: 0, frames: 0 }
  cluster.world.network.trace(({ body, channel, to }) => {
    if (channel !== Channel.sync || to !== at) return
    counted.bytes += body.length
    counted.frames++
    counted.largest = Math.max(counted.largest, body.length)
  })
  return counted
}

/**
 * Size of the largest frame that a new node gets, in bytes: the whole state fits into one, however often that is sent.
 */
const told = async (cluster: TestCluster<Things>, id: string): Promise<number> => {
  const counted = counting(cluster, id)
  await cluster.form(id)
  const { largest } = counted
  await cluster.leave(id)
  await cluster.together()
  return largest
}

const names = Array.from({ length: 20 }, (_, i) => `n${10 + i}@a`)

const rested = (cluster: TestCluster<Things>) =>
  cluster.until("all is as before", () => cluster.isAgreed() && cluster.running().length === names.length)

describe("[D14] the stored data", () => {
  type Doing = (cluster: TestCluster<Things>, round: number) => Promise<unknown>
  const each = (
    cluster: TestCluster<Things>,
    asked: string,
    ask: (things: ThingsClient, name: string) => Effect.Effect<unknown, unknown>
  ) =>
    cluster.get(asked, (things) => Effect.forEach(names, (name) => Effect.exit(ask(things, name)), { concurrency: 20 }))
  const churn: ReadonlyArray<readonly [what: string, Doing, restMinutes: number]> = [
    [
      "metadata are set again",
      (cluster, round) => each(cluster, "b", (things, name) => things.setMetadata(name, round)),
      3
    ],
    ["groups are joined and left", async (cluster) => {
      await each(cluster, "b", (things, name) => things.join("red", name))
      await each(cluster, "a", (things, name) => things.leave("red", name))
    }, 3],
    [
      "processes crash",
      (cluster) => each(cluster, "b", (things, name) => things.client(Thing, name).Crash({ bytes: 1 })),
      3
    ],
    ["processes move back and forth", async (cluster, round) => {
      const moving = names.map((name) => cluster.moving(name, round % 2 === 0 ? "b" : "a", "a"))
      for (const one of moving) assert.isTrue(Exit.isSuccess(await cluster.ended(one)))
    }, 3],
    ["other names are registered and unregistered", async (cluster, round) => {
      const others = Array.from({ length: 10 }, (_, i) => `gone ${round} ${i}@b`)
      for (const name of others) await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
      for (const name of others) await cluster.get("b", (things) => things.unregister(name))
    }, 15],
    ["calls", (cluster) => each(cluster, "b", (things, name) => things.client(Thing, name).Add({ by: 1 })), 3]
  ]
  it.each(churn)("[D14] doesn't grow with the number of rounds: %s", async (_, churn, restMinutes) => {
    const stage = new Stage()
    const app = thingsOf(stage, { redistribution: "passive", restartLimit: { max: 1e6, within: "1 second" } })
    const cluster = new TestCluster(app, {
      settings: { forgetAfter: "1 minute", syncInterval: "5 seconds", redialInterval: "1 minute" }
    })
    await cluster.form("a", "b")
    await cluster.get("a", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
    const rounds = async (from: number, to: number) => {
      for (let round = from; round < to; round++) await churn(cluster, round)
      await rested(cluster)
      // tombstones are dropped when all nodes have seen them, and no request from before is in flight
      await cluster.pass(restMinutes * 60_000)
      // and the marks of that with the next that each writes
      for (const id of ["a", "b"]) await cluster.get(id, (things) => things.putMeta(`by ${id}`, to))
      return told(cluster, "c")
    }
    const before = await rounds(0, 2)
    const after = await rounds(2, 20)
    assert.isAtMost(after, before * 1.05 + 100)
  }, TIMEOUT_MS)
})

describe("[D14] a single name that is registered and unregistered for ever", () => {
  const comeAndGo = (cluster: TestCluster<Things>, name: string) =>
    cluster.get("a", (things) => Effect.andThen(things.register(name, Thing, { start: 0 }), things.unregister(name)))

  it("leaves ends that are forgotten one after the other", async () => {
    const cluster = new TestCluster(thingsOf(new Stage(), { redistribution: "passive" }), {
      settings: { tombAge: "1 minute", syncInterval: "5 seconds" }
    })
    await cluster.form("a", "b", "c")
    const largest = async (): Promise<number> => {
      const counted = counting(cluster, "c")
      for (let i = 0; i < 60; i++) {
        await comeAndGo(cluster, "one@b")
        await cluster.pass(10_000)
      }
      return counted.largest
    }
    const before = await largest()
    await largest()
    assert.isAtMost(await largest(), before * 1.2)
  }, TIMEOUT_MS)

  it("leaves the last thousand ends if that is faster than they are forgotten", async () => {
    const cluster = new TestCluster(thingsOf(new Stage(), { redistribution: "passive" }))
    await cluster.form("a", "b")
    const counted = counting(cluster, "a")
    await cluster.get("a", (things) => {
      const once = Effect.andThen(things.register("one@b", Thing, { start: 0 }), things.unregister("one@b"))
      return Effect.repeat(once, { times: 2000 })
    })
    assert.isBelow(counted.largest, 40_000)
  }, TIMEOUT_MS)
})

describe("[D15] the sent data", () => {
  const many = Array.from({ length: 500 }, (_, i) => `m${i}@a`)
  const big = "x".repeat(1000)

  const clientsOn = (options: TestClusterOptions = {}) => {
    const app = thingsOf(new Stage(), { redistribution: "passive" })
    return new TestCluster<Things>((id) => id === "c" ? { ...app, layer: app.service.layerClient } : app, options)
  }
  const fill = (cluster: TestCluster<Things>) =>
    cluster.get(
      "a",
      (things) =>
        Effect.forEach(many, (name) => things.register(name, Thing, { start: 0 }, { metadata: big }), {
          concurrency: 50,
          discard: true
        })
    )
  const knows = (cluster: TestCluster<Things>, count: number) =>
    cluster.until(`c knows ${count}`, () => cluster.names("c").length === count)

  it("[D15] for a new node is complete, in frames of limited size", async () => {
    // whether it compares itself with one of them first or with both at once is chance: here with one
    const cluster = clientsOn({ seed: 2 })
    cluster.start("a", "b")
    await cluster.until("a and b are one", () => cluster.isTogether(["a", "b"]))
    await fill(cluster)
    const counted = counting(cluster, "c")
    cluster.start("c")
    await knows(cluster, many.length)
    const size = many.length * big.length
    assert.isAbove(counted.bytes, size)
    // once, and a frame of its own names that "a" may push meanwhile
    assert.isBelow(counted.bytes, size * 1.7)
    assert.isBelow(counted.largest, 300 * 1024)
  }, TIMEOUT_MS)

  it("[D15] for a node that was away is what has changed, and next to nothing if nothing changes", async () => {
    const cluster = clientsOn()
    cluster.start("a", "b", "c")
    await cluster.until("a and b are one", () => ["a", "b"].every((id) => cluster.candidates(id).join() === "a,b"))
    await fill(cluster)
    await knows(cluster, many.length)
    cluster.world.hold("c", true)
    await cluster.until("c is dead", () => cluster.status("a", "c") === "dead" && cluster.status("b", "c") === "dead")
    for (const name of ["new@a", "newer@b"]) {
      await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }, { metadata: big }))
    }
    const counted = counting(cluster, "c")
    cluster.world.hold("c", false)
    await knows(cluster, many.length + 2)
    assert.isBelow(counted.bytes, 10 * big.length)
    await cluster.pass(5000)
    const before = counted.bytes
    await cluster.pass(60_000)
    assert.isBelow((counted.bytes - before) / 60, 100, "bytes a second")
  }, TIMEOUT_MS)
})

it("[D14] an ended name is forgotten, however long it takes to reach everyone", async () => {
  // as in a cluster of a hundred, where each is asked every hundred seconds
  const cluster = new TestCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }), {
    settings: { tombAge: "1 second", syncInterval: "35 seconds" }
  })
  await cluster.form("a", "b", "c")
  const tombs = (id: string): number =>
    cluster.look(id, Effect.flatMap(Registry.Registry, ({ tables }) => Effect.map(tables, (all) => all.tombs)), NaN)
  const comeAndGo = (things: ThingsClient) =>
    Effect.andThen(things.register("one@b", Thing, { start: 0 }), things.unregister("one@b"))
  await cluster.get("a", comeAndGo)
  assert.strictEqual(tombs("b"), 1)
  await cluster.until("it is forgotten", () => tombs("b") === 0, 600_000)
}, TIMEOUT_MS)
