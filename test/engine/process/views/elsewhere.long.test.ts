// Followers stay with a process that moves, restarts or is taken over, and see nothing before it is stored.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { SnapshotStore, SwormError } from "@sworm/sworm"
import { TIMEOUT_MS } from "../../support.ts"
import {
  clusterOf,
  follow,
  type Follower,
  Game,
  GamesOnAllSides,
  isRising,
  Kept,
  KeptClock,
  streamsOn,
  turn,
  views
} from "./games.ts"
import { framesOf } from "../../../../src/messaging/calls/client.ts"

describe("a follower of a view", { timeout: TIMEOUT_MS }, () => {
  it("follows a changing process through ten moves, and never sees an older value", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    await cluster.get("a", (games) => games.register("one@a", Game, {}))
    const followers = ["a", "b", "c"].map((id) => follow(cluster, id, "one@a"))
    await cluster.until("all follow", () => followers.every(({ turns }) => turns.length === 1))
    let to = 0
    for (let move = 1; move <= 10; move++) {
      const moving = cluster.moving("one@a", ["a", "b", "c"][move % 3]!, "a")
      for (let n = 0; n < 10; n++) {
        // some begin while it moves
        if (n < 3) followers.push(follow(cluster, ["a", "b", "c"][n]!, "one@a"))
        await turn(cluster, "c", "one@a", ++to)
      }
      await cluster.ended(moving)
    }
    assert.deepStrictEqual(cluster.running(), ["one@a on b"])
    await cluster.until("all see the last", () => followers.every(({ turns }) => turns.at(-1) === to))
    for (const { turns } of followers) assert.isTrue(isRising(turns), turns.join())
  })

  it("that has asked to be told of gaps is notified of a lost connection, but not of a move", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    await cluster.get("a", (games) => games.register("one@a", Kept, {}))
    const [patient, impatient] = [false, true].map((whileReachable) =>
      cluster.begin("c", (games) => Stream.runDrain(framesOf(games.follow(views.Kept, "one@a"), whileReachable)))
    )
    await cluster.pass(1000)
    await cluster.ended(cluster.moving("one@a", "b", "a"))
    await cluster.pass(5000)
    assert.isUndefined(impatient!.exit)
    cluster.world.crash("b")
    await cluster.pass(100)
    assert.include(String(impatient!.exit), "its process is unreachable")
    await cluster.pass(5000)
    assert.isUndefined(patient!.exit)
  })

  it("gets no new value if the process only moves", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    await cluster.get("a", (games) => games.register("one@a", Game, {}))
    const followers = ["a", "b"].map((id) => follow(cluster, id, "one@a"))
    await cluster.until("both follow", () => followers.every(({ turns }) => turns.length === 1))
    await cluster.ended(cluster.moving("one@a", "b", "a"))
    await cluster.until("they follow it there", () => streamsOn(cluster, "a") === 1 && streamsOn(cluster, "b") === 1)
    await cluster.pass(1000)
    for (const { turns } of followers) assert.deepStrictEqual(turns, [0])
  })

  it("continues after a failover, from the state that was kept", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    const types = { "plain@a": "Game", "kept@a": "Kept" } as const
    await cluster.get("a", (games) => games.register("plain@a", Game, {}))
    await cluster.get("a", (games) => games.register("kept@a", Kept, {}))
    const followers: Record<string, Follower> = {}
    for (const [name, type] of Object.entries(types)) {
      followers[name] = follow(cluster, "c", name, { type })
      await turn(cluster, "b", name, 5, type)
      await cluster.until("it is seen", () => followers[name]!.turns.at(-1) === 5)
    }
    cluster.world.crash("a")
    for (const [name, type] of Object.entries(types)) {
      await cluster.until("it runs elsewhere", () => (cluster.whereis("c", name) ?? "a") !== "a")
      await cluster.pass(5000)
      await turn(cluster, "b", name, 7, type)
      await cluster.until("it is seen", () => followers[name]!.turns.at(-1) === 7)
    }
    assert.deepStrictEqual(followers["plain@a"]!.turns.slice(-3), [5, 0, 7])
    assert.deepStrictEqual(followers["kept@a"]!.turns.slice(-2), [5, 7])
  })

  it("continues after a crash of the process, from the state that was kept", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    await cluster.get("a", (games) => games.register("plain@a", Game, {}))
    await cluster.get("a", (games) => games.register("kept@a", Kept, {}))
    const plain = follow(cluster, "b", "plain@a")
    const kept = follow(cluster, "b", "kept@a", { type: "Kept" })
    for (const [name, type] of [["plain@a", "Game"], ["kept@a", "Kept"]] as const) {
      await turn(cluster, "b", name, 5, type)
      await cluster.pass(100)
      await cluster.ask("b", (games) => games.client(Game, name).Crash())
      await cluster.ask("b", (games) => games.client(Kept as unknown as typeof Game, name).Crash())
      await cluster.pass(1000)
      await turn(cluster, "b", name, 7, type)
    }
    await cluster.until("both see the last", () => plain.turns.at(-1) === 7 && kept.turns.at(-1) === 7)
    assert.deepStrictEqual([plain.turns, kept.turns], [[0, 5, 0, 7], [0, 5, 7]])
  })

  it("sees no change before it is stored", async () => {
    const memory = SnapshotStore.makeMemory()
    const commit = (...args: Parameters<typeof memory.commit>) =>
      Effect.andThen(Effect.sleep(300), memory.commit(...args))
    const cluster = clusterOf({ store: { ...memory, commit } })
    await cluster.form("a", "b")
    await cluster.get("a", (games) => games.register("kept@a", Kept, {}))
    const followers = ["a", "b"].map((id) => follow(cluster, id, "kept@a", { type: "Kept" }))
    await cluster.until("they follow", () => followers.every(({ turns }) => turns.length === 1))
    for (const to of [1, 2, 3]) {
      const beganMs = cluster.nowMs
      await turn(cluster, "b", "kept@a", to, "Kept")
      await cluster.until("it is seen", () => followers.every(({ turns }) => turns.at(-1) === to))
      // clocks have whole milliseconds
      for (const { atMs } of followers) assert.isAtLeast(atMs.at(-1)! - beganMs, 299)
    }
    for (const { turns } of followers) assert.deepStrictEqual(turns, [0, 1, 2, 3])
  })

  it("sees no change of the `run` hook before it is stored", async () => {
    const memory = SnapshotStore.makeMemory()
    let isAway = false
    const commit = (...args: Parameters<typeof memory.commit>) =>
      Effect.suspend(() =>
        isAway ? Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is away" })) : memory.commit(...args)
      )
    const cluster = clusterOf({ store: { ...memory, commit } })
    await cluster.form("a", "b")
    await cluster.get("a", (games) => games.register("clock@a", KeptClock, {}))
    const { turns } = follow(cluster, "b", "clock@a", { type: "KeptClock" })
    await cluster.until("it sees some", () => turns.length > 3)
    isAway = true
    await cluster.pass(2000)
    const seen = turns.length
    await cluster.pass(10_000)
    assert.strictEqual(turns.length, seen)
    isAway = false
    await cluster.until("it sees more", () => turns.length > seen + 3, 20_000)
    assert.isTrue(isRising(turns))
  })

  it("continues with the surviving instance after a partition", async () => {
    const cluster = clusterOf({}, GamesOnAllSides)
    await cluster.form("a", "b", "c")
    await cluster.get("a", (games) => games.register("one@a", Game, {}))
    const followers = ["a", "b", "c"].map((id) => follow(cluster, id, "one@a"))
    const allSee = (turn: number) =>
      cluster.until(`all see ${turn}`, () => followers.every(({ turns }) => turns.at(-1) === turn))
    await allSee(0)
    await cluster.part(["a", "b"], ["c"])
    await cluster.until("c runs it, too", () => cluster.whereis("c", "one@a") === "c")
    await turn(cluster, "a", "one@a", 10)
    await turn(cluster, "c", "one@a", 20)
    await cluster.until(
      "each side sees its own",
      () => followers.map(({ turns }) => turns.at(-1)).join() === "10,10,20"
    )
    await cluster.heal()
    await cluster.until("one copy is left", () => cluster.running().length === 1)
    await allSee(10)
    await turn(cluster, "c", "one@a", 30)
    await allSee(30)
  })

  it("continues when the process's node leaves, and ends when its own does", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    await cluster.get("a", (games) => games.register("one@a", Game, {}))
    const [here, there] = [follow(cluster, "a", "one@a"), follow(cluster, "b", "one@a")]
    await cluster.until("they follow", () => here!.turns.length + there!.turns.length === 2)
    await cluster.leave("a")
    await cluster.until("its stream has ended", () => here!.end()?.reason === "Stopped")
    await turn(cluster, "b", "one@a", 5)
    await cluster.until("it sees the change", () => there!.turns.at(-1) === 5)
    assert.deepStrictEqual(there!.turns, [0, 5])
  })
})
