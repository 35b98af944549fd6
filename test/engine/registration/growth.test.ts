// Stored and sent data don't grow with a cluster's history, and nodes get only what they lack.
import { assert, describe, it } from "@effect/vitest"
import { Registry } from "@sworm/sworm"
import { Effect, Exit } from "effect"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { Town, type TownOptions } from "../testCluster.ts"
import { Stage, Thing, type Things, type ThingsClient, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Counts the bytes of replication that arrive at a node. */
const counting = (town: Town<Things>, at: string) => {
  const counted = { bytes: 0, largest: 0, frames: 0 }
  town.world.network.trace(({ body, channel, to }) => {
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
const told = async (town: Town<Things>, id: string): Promise<number> => {
  const counted = counting(town, id)
  await town.form(id)
  const { largest } = counted
  await town.leave(id)
  await town.together()
  return largest
}

const names = Array.from({ length: 20 }, (_, i) => `n${10 + i}@a`)

const rested = (town: Town<Things>) =>
  town.until("all is as before", () => town.isAgreed() && town.running().length === names.length)

describe("[D14] the stored data", () => {
  type Doing = (town: Town<Things>, round: number) => Promise<unknown>
  const each = (
    town: Town<Things>,
    asked: string,
    ask: (things: ThingsClient, name: string) => Effect.Effect<unknown, unknown>
  ) => town.get(asked, (things) => Effect.forEach(names, (name) => Effect.exit(ask(things, name)), { concurrency: 20 }))
  const churn: ReadonlyArray<readonly [what: string, Doing, restMinutes: number]> = [
    ["metadata are set again", (town, round) => each(town, "b", (things, name) => things.setMetadata(name, round)), 3],
    ["groups are joined and left", async (town) => {
      await each(town, "b", (things, name) => things.join("red", name))
      await each(town, "a", (things, name) => things.leave("red", name))
    }, 3],
    ["processes crash", (town) => each(town, "b", (things, name) => things.client(Thing, name).Crash({ bytes: 1 })), 3],
    ["processes move back and forth", async (town, round) => {
      const moving = names.map((name) => town.moving(name, round % 2 === 0 ? "b" : "a", "a"))
      for (const one of moving) assert.isTrue(Exit.isSuccess(await town.ended(one)))
    }, 3],
    ["other names are registered and unregistered", async (town, round) => {
      const others = Array.from({ length: 10 }, (_, i) => `gone ${round} ${i}@b`)
      for (const name of others) await town.get("a", (things) => things.register(name, Thing, { start: 0 }))
      for (const name of others) await town.get("b", (things) => things.unregister(name))
    }, 15],
    ["calls", (town) => each(town, "b", (things, name) => things.client(Thing, name).Add({ by: 1 })), 3]
  ]
  it.each(churn)("[D14] doesn't grow with the number of rounds: %s", async (_, churn, restMinutes) => {
    const stage = new Stage()
    const app = thingsOf(stage, { redistribution: "passive", restartLimit: { max: 1e6, within: "1 second" } })
    const town = new Town(app, {
      settings: { forgetAfter: "1 minute", syncInterval: "5 seconds", redialInterval: "1 minute" }
    })
    await town.form("a", "b")
    await town.get("a", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
    const rounds = async (from: number, to: number) => {
      for (let round = from; round < to; round++) await churn(town, round)
      await rested(town)
      // tombstones are dropped when all nodes have seen them, and no request from before is in flight
      await town.pass(restMinutes * 60_000)
      // and the marks of that with the next that each writes
      for (const id of ["a", "b"]) await town.get(id, (things) => things.putMeta(`by ${id}`, to))
      return told(town, "c")
    }
    const before = await rounds(0, 2)
    const after = await rounds(2, 20)
    assert.isAtMost(after, before * 1.05 + 100)
  }, TIMEOUT_MS)
})

describe("[D14] a single name that is registered and unregistered for ever", () => {
  const comeAndGo = (town: Town<Things>, name: string) =>
    town.get("a", (things) => Effect.andThen(things.register(name, Thing, { start: 0 }), things.unregister(name)))

  it("leaves ends that are forgotten one after the other", async () => {
    const town = new Town(thingsOf(new Stage(), { redistribution: "passive" }), {
      settings: { tombAge: "1 minute", syncInterval: "5 seconds" }
    })
    await town.form("a", "b", "c")
    const largest = async (): Promise<number> => {
      const counted = counting(town, "c")
      for (let i = 0; i < 60; i++) {
        await comeAndGo(town, "one@b")
        await town.pass(10_000)
      }
      return counted.largest
    }
    const before = await largest()
    await largest()
    assert.isAtMost(await largest(), before * 1.2)
  }, TIMEOUT_MS)

  it("leaves the last thousand ends if that is faster than they are forgotten", async () => {
    const town = new Town(thingsOf(new Stage(), { redistribution: "passive" }))
    await town.form("a", "b")
    const counted = counting(town, "a")
    await town.get("a", (things) => {
      const once = Effect.andThen(things.register("one@b", Thing, { start: 0 }), things.unregister("one@b"))
      return Effect.repeat(once, { times: 2000 })
    })
    assert.isBelow(counted.largest, 40_000)
  }, TIMEOUT_MS)
})

describe("[D15] the sent data", () => {
  const many = Array.from({ length: 500 }, (_, i) => `m${i}@a`)
  const big = "x".repeat(1000)

  const clientsOn = (options: TownOptions = {}) => {
    const app = thingsOf(new Stage(), { redistribution: "passive" })
    return new Town<Things>((id) => id === "c" ? { ...app, layer: app.service.layerClient } : app, options)
  }
  const fill = (town: Town<Things>) =>
    town.get(
      "a",
      (things) =>
        Effect.forEach(many, (name) => things.register(name, Thing, { start: 0 }, { metadata: big }), {
          concurrency: 50,
          discard: true
        })
    )
  const knows = (town: Town<Things>, count: number) =>
    town.until(`c knows ${count}`, () => town.names("c").length === count)

  it("[D15] for a new node is complete, in frames of limited size", async () => {
    // whether it compares itself with one of them first or with both at once is chance: here with one
    const town = clientsOn({ seed: 2 })
    town.start("a", "b")
    await town.until("a and b are one", () => town.isTogether(["a", "b"]))
    await fill(town)
    const counted = counting(town, "c")
    town.start("c")
    await knows(town, many.length)
    const size = many.length * big.length
    assert.isAbove(counted.bytes, size)
    // once, and a frame of its own names that "a" may push meanwhile
    assert.isBelow(counted.bytes, size * 1.7)
    assert.isBelow(counted.largest, 300 * 1024)
  }, TIMEOUT_MS)

  it("[D15] for a node that was away is what has changed, and next to nothing if nothing changes", async () => {
    const town = clientsOn()
    town.start("a", "b", "c")
    await town.until("a and b are one", () => ["a", "b"].every((id) => town.candidates(id).join() === "a,b"))
    await fill(town)
    await knows(town, many.length)
    town.world.hold("c", true)
    await town.until("c is dead", () => town.status("a", "c") === "dead" && town.status("b", "c") === "dead")
    for (const name of ["new@a", "newer@b"]) {
      await town.get("a", (things) => things.register(name, Thing, { start: 0 }, { metadata: big }))
    }
    const counted = counting(town, "c")
    town.world.hold("c", false)
    await knows(town, many.length + 2)
    assert.isBelow(counted.bytes, 10 * big.length)
    await town.pass(5000)
    const before = counted.bytes
    await town.pass(60_000)
    assert.isBelow((counted.bytes - before) / 60, 100, "bytes a second")
  }, TIMEOUT_MS)
})

it("[D14] an ended name is forgotten, however long it takes to reach everyone", async () => {
  // as in a cluster of a hundred, where each is asked every hundred seconds
  const town = new Town<Things>(thingsOf(new Stage(), { redistribution: "passive" }), {
    settings: { tombAge: "1 second", syncInterval: "35 seconds" }
  })
  await town.form("a", "b", "c")
  const tombs = (id: string): number =>
    town.look(id, Effect.flatMap(Registry.Registry, ({ tables }) => Effect.map(tables, (all) => all.tombs)), NaN)
  const comeAndGo = (things: ThingsClient) =>
    Effect.andThen(things.register("one@b", Thing, { start: 0 }), things.unregister("one@b"))
  await town.get("a", comeAndGo)
  assert.strictEqual(tombs("b"), 1)
  await town.until("it is forgotten", () => tombs("b") === 0, 600_000)
}, TIMEOUT_MS)
