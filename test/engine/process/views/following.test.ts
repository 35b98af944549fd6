// Programs follow the states of processes on any node, at their own pace.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Schema, Stream } from "effect"
import { Process, View } from "@sworm/sworm"
import { Dispatch } from "../../../../src/Dispatch.ts"
import { applyFrame, type ViewFrame } from "../../../../src/model/schemas/viewFrame.ts"
import { TIMEOUT_MS } from "../../support.ts"
import {
  Clock,
  clusterOf,
  follow,
  type Follower,
  Game,
  type GameCluster,
  isRising,
  streamsOn,
  turn,
  views
} from "./games.ts"

const twoNodes = async (): Promise<GameCluster> => {
  const cluster = clusterOf()
  await cluster.form("a", "b")
  await cluster.get("a", (games) => games.register("one@a", Game, {}))
  return cluster
}

const allEndOn = (cluster: GameCluster, followers: ReadonlyArray<Follower>, last: number) =>
  cluster.until(`all see ${last}`, () => followers.every(({ turns }) => turns.at(-1) === last))

describe("a follower of a view", { timeout: TIMEOUT_MS }, () => {
  it("gets the present value, then each change, on any node", async () => {
    const cluster = await twoNodes()
    await turn(cluster, "b", "one@a", 5)
    const followers = ["a", "b"].map((id) => follow(cluster, id, "one@a"))
    await allEndOn(cluster, followers, 5)
    for (const to of [6, 7]) {
      await turn(cluster, "b", "one@a", to)
      await allEndOn(cluster, followers, to)
    }
    // changes nothing
    await turn(cluster, "b", "one@a", 7)
    await cluster.pass(1000)
    for (const { turns } of followers) assert.deepStrictEqual(turns, [5, 6, 7])
  })

  it("skips intermediate values if it is slow or throttled, and always gets the latest", async () => {
    const cluster = await twoNodes()
    const fast = ["a", "b"].map((id) => follow(cluster, id, "one@a"))
    const slow = ["a", "b"].map((id) => follow(cluster, id, "one@a", { slowMs: 700 }))
    const rare = ["a", "b"].map((id) => follow(cluster, id, "one@a", { atMost: "500 millis" }))
    await allEndOn(cluster, [...fast, ...slow, ...rare], 0)
    for (let to = 1; to <= 60; to++) {
      await turn(cluster, "a", "one@a", to)
      await cluster.pass(50)
    }
    await allEndOn(cluster, [...fast, ...slow, ...rare], 60)
    for (const { turns } of fast) assert.deepStrictEqual(turns, Array.from({ length: 61 }, (_, n) => n))
    for (const { atMs, turns } of [...slow, ...rare]) {
      assert.isTrue(isRising(turns))
      assert.isBelow(turns.length, 10)
      // clocks have whole milliseconds
      assert.isTrue(atMs.every((at, n) => n === 0 || at - atMs[n - 1]! >= 499))
    }
  })

  it("misses no change that is made while it subscribes", async () => {
    const cluster = await twoNodes()
    const followers: Array<Follower> = []
    for (let to = 1; to <= 40; to++) {
      followers.push(follow(cluster, to % 2 === 0 ? "a" : "b", "one@a"))
      await turn(cluster, "b", "one@a", to)
    }
    await allEndOn(cluster, followers, 40)
    for (const { turns } of followers) assert.isTrue(isRising(turns))
  })

  it("sees the changes made before it subscribed, even if another follower is slow", async () => {
    const cluster = await twoNodes()
    const slow = ["a", "b"].map((id) => follow(cluster, id, "one@a", { atMost: "1 minute" }))
    await allEndOn(cluster, slow, 0)
    for (const to of [1, 2, 3]) {
      await turn(cluster, "b", "one@a", to)
      const next = ["a", "b"].map((id) => follow(cluster, id, "one@a", { atMost: "1 minute" }))
      await cluster.until("they follow", () => next.every(({ turns }) => turns.length === 1))
      assert.deepStrictEqual(next.map(({ turns }) => turns), [[to], [to]])
    }
    assert.deepStrictEqual(slow.map(({ turns }) => turns), [[0], [0]])
    // the end doesn't wait for a minute
    await cluster.get("b", (games) => games.unregister("one@a"))
    await cluster.until("they end", () => slow.every((follower) => follower.end()?.reason === "Stopped"), 3000)
    assert.deepStrictEqual(slow.map(({ turns }) => turns), [[0, 3], [0, 3]])
  })

  it("sees no state that a message is still changing", async () => {
    const cluster = await twoNodes()
    const before = follow(cluster, "b", "one@a")
    await allEndOn(cluster, [before], 0)
    const thinking = cluster.begin("b", (games) => games.client(Game, "one@a").Think({ forMs: 2000 }))
    await cluster.pass(500)
    const meanwhile = follow(cluster, "b", "one@a")
    const here = follow(cluster, "a", "one@a")
    await cluster.ended(thinking)
    await allEndOn(cluster, [before, meanwhile, here], 1000)
    assert.deepStrictEqual([before.turns, meanwhile.turns, here.turns], [[0, 1000], [0, 1000], [0, 1000]])
    // nobody has followed it before
    await cluster.get("a", (games) => games.register("two@a", Game, {}))
    const next = cluster.begin("b", (games) => games.client(Game, "two@a").Think({ forMs: 2000 }))
    await cluster.pass(500)
    const first = follow(cluster, "b", "two@a")
    await cluster.ended(next)
    await allEndOn(cluster, [first], 1000)
    assert.deepStrictEqual(first.turns, [1000])
  })

  it("sees changes that are made outside handlers", async () => {
    const cluster = await twoNodes()
    await cluster.get("a", (games) => games.register("clock@a", Clock, {}))
    const follower = follow(cluster, "b", "clock@a", { type: "Clock" })
    await cluster.until("it has seen some", () => follower.turns.length > 20, 4000)
    assert.isTrue(isRising(follower.turns))
  })

  it("gets only the fields that the view has", async () => {
    const cluster = await twoNodes()
    const frames: Array<ViewFrame> = []
    cluster.begin("b", () =>
      Effect.flatMap(Dispatch, ({ follow }) => {
        const { frames: all } = follow({ sworm: "Games", name: "one@a", timeoutMs: 5000 }, views.Game, 20)
        return Stream.runForEach(all, (frame) => Effect.sync(() => void frames.push(frame)))
      }))
    await cluster.until("the first has come", () => frames.length === 1)
    await turn(cluster, "b", "one@a", 1)
    await cluster.until("the second has come", () => frames.length === 2)
    assert.deepStrictEqual(frames[0], { all: { turn: 0 } })
    assert.deepStrictEqual(applyFrame({ turn: 0 }, frames[1]!), { turn: 1 })
  })
})

describe("the stream of a follower", { timeout: TIMEOUT_MS }, () => {
  it("fails if the name isn't registered, and when the process is deleted", async () => {
    const cluster = await twoNodes()
    for (const id of ["a", "b"]) {
      const nobody = follow(cluster, id, "nobody@a")
      await cluster.until("it fails", () => nobody.end()?.reason === "NotRegistered")
    }
    for (const end of ["Close", "unregister"] as const) {
      const followers = ["a", "b"].map((id) => follow(cluster, id, "one@a"))
      await allEndOn(cluster, followers, 0)
      if (end === "Close") await cluster.get("b", (games) => games.client(Game, "one@a").Close())
      else await cluster.get("b", (games) => games.unregister("one@a"))
      await cluster.until("it ends", () => followers.every((follower) => follower.end()?.reason === "Stopped"))
      await cluster.get("a", (games) => games.register("one@a", Game, {}))
    }
  })

  it("fails, and emits no outdated value, if the process has ended before the stream began", async () => {
    const cluster = await twoNodes()
    await allEndOn(cluster, [follow(cluster, "b", "one@a")], 0)
    cluster.world.network.partition(["a"], ["b"])
    cluster.begin("a", (games) => games.unregister("one@a"))
    await cluster.pass(100)
    const late = follow(cluster, "b", "one@a", { timeout: "1 minute" })
    await cluster.heal()
    await cluster.until("it fails", () => late.end() !== undefined)
    assert.deepStrictEqual(late.turns, [])
  })

  it("fails if the view doesn't fit its schema, and the process continues", async () => {
    const cluster = await twoNodes()
    const followers = ["a", "b"].map((id) => follow(cluster, id, "one@a"))
    await allEndOn(cluster, followers, 0)
    await turn(cluster, "b", "one@a", 0.5)
    await cluster.until("they fail", () => followers.every((follower) => follower.end()?.reason === "Encoding"))
    assert.match(followers[1]!.end()!.detail, /view "Turn": Expected an integer/)
    await turn(cluster, "b", "one@a", 2)
    await allEndOn(cluster, ["a", "b"].map((id) => follow(cluster, id, "one@a")), 2)
  })

  it("fails on another node if the view's value is larger than a network frame", async () => {
    const cluster = await twoNodes()
    const Long = View.of(Game, "Long", Schema.String, ({ turn }) => "x".repeat(turn))
    await turn(cluster, "b", "one@a", 3_000_000)
    const running = cluster.begin("b", (games) => Stream.runDrain(games.follow(Long, "one@a")))
    const error = Option.getOrThrow(Exit.findErrorOption(await cluster.ended(running)))
    assert.strictEqual(error.reason, "Encoding")
    assert.match(error.detail, /larger than a frame/)
  })

  it("fails if the process has no state, or its node doesn't know the view", async () => {
    const cluster = await twoNodes()
    await cluster.get("a", (games) =>
      Effect.forkDetach(Effect.scoped(Effect.andThen(
        games.adopt("table@a", Game, {
          Turn: () => Effect.succeed(0),
          Think: () => Effect.void,
          Crash: () => Effect.void,
          Close: () => Effect.void
        }),
        Effect.never
      ))))
    await cluster.until("it is adopted", () => cluster.whereis("b", "table@a") === "a")
    const adopted = follow(cluster, "b", "table@a")
    await cluster.until("it fails", () => adopted.end()?.detail === "it has no state that can be followed")
    // as in a program that declares another view
    const Older = Process.make("Game", { state: Game.state, protocol: Game.protocol })
    const Hidden = View.of(Older, "Hidden", Schema.Unknown, (state) => state)
    const running = cluster.begin("b", (games) => Stream.runDrain(games.follow(Hidden, "one@a")))
    const error = Option.getOrThrow(Exit.findErrorOption(await cluster.ended(running)))
    assert.strictEqual(error.reason, "UnknownMessage")
    assert.match(error.detail, /doesn't know the view "Hidden" of "Game": .*declare the view in the module/)
  })

  it("is closed on the process's node when a node's last follower leaves", async () => {
    const cluster = await twoNodes()
    const followers = [1, 2, 3].map(() => follow(cluster, "b", "one@a"))
    await allEndOn(cluster, followers, 0)
    assert.deepStrictEqual([streamsOn(cluster, "a"), streamsOn(cluster, "b")], [1, 1])
    followers[0]!.leave()
    followers[1]!.leave()
    await turn(cluster, "b", "one@a", 1)
    await allEndOn(cluster, followers.slice(2), 1)
    followers[2]!.leave()
    await cluster.until("nothing is sent", () => streamsOn(cluster, "a") === 0 && streamsOn(cluster, "b") === 0, 1000)
    await turn(cluster, "b", "one@a", 2)
    await cluster.pass(1000)
    assert.deepStrictEqual(followers.map(({ turns }) => turns), [[0], [0], [0, 1]])
  })
})
