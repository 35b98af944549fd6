// Followers stay with a process that moves, restarts or is taken over, and see nothing before it is stored.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { SnapshotStore, SwormError } from "@sworm/sworm"
import { TIMEOUT_MS } from "../support.ts"
import { follow, type Follower, Game, isRising, Kept, KeptClock, streamsOn, townOf, turn } from "./games.ts"

describe("a follower", { timeout: TIMEOUT_MS }, () => {
  it("stays with a process that moves ten times while it changes, and never goes back", async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    await town.get("a", (games) => games.register("one@a", Game, {}))
    const followers = ["a", "b", "c"].map((id) => follow(town, id, "one@a"))
    await town.until("all follow", () => followers.every(({ turns }) => turns.length === 1))
    let to = 0
    for (let move = 1; move <= 10; move++) {
      const moving = town.moving("one@a", ["a", "b", "c"][move % 3]!, "a")
      for (let n = 0; n < 10; n++) {
        // some begin while it moves
        if (n < 3) followers.push(follow(town, ["a", "b", "c"][n]!, "one@a"))
        await turn(town, "c", "one@a", ++to)
      }
      await town.ended(moving)
    }
    assert.deepStrictEqual(town.running(), ["one@a on b"])
    await town.until("all see the last", () => followers.every(({ turns }) => turns.at(-1) === to))
    for (const { turns } of followers) assert.isTrue(isRising(turns), turns.join())
  })

  it("gets nothing new from a move alone", async () => {
    const town = townOf()
    await town.form("a", "b")
    await town.get("a", (games) => games.register("one@a", Game, {}))
    const followers = ["a", "b"].map((id) => follow(town, id, "one@a"))
    await town.until("both follow", () => followers.every(({ turns }) => turns.length === 1))
    await town.ended(town.moving("one@a", "b", "a"))
    await town.until("they follow it there", () => streamsOn(town, "a") === 1 && streamsOn(town, "b") === 1)
    await town.pass(1000)
    for (const { turns } of followers) assert.deepStrictEqual(turns, [0])
  })

  it("goes on after a takeover, from the state that was kept", async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    const types = { "plain@a": "Game", "kept@a": "Kept" } as const
    await town.get("a", (games) => games.register("plain@a", Game, {}))
    await town.get("a", (games) => games.register("kept@a", Kept, {}))
    const followers: Record<string, Follower> = {}
    for (const [name, type] of Object.entries(types)) {
      followers[name] = follow(town, "c", name, { type })
      await turn(town, "b", name, 5, type)
      await town.until("it is seen", () => followers[name]!.turns.at(-1) === 5)
    }
    town.world.crash("a")
    for (const [name, type] of Object.entries(types)) {
      await town.until("it runs elsewhere", () => (town.whereis("c", name) ?? "a") !== "a")
      await town.pass(5000)
      await turn(town, "b", name, 7, type)
      await town.until("it is seen", () => followers[name]!.turns.at(-1) === 7)
    }
    assert.deepStrictEqual(followers["plain@a"]!.turns.slice(-3), [5, 0, 7])
    assert.deepStrictEqual(followers["kept@a"]!.turns.slice(-2), [5, 7])
  })

  it("goes on after a crash of the process, from the state that was kept", async () => {
    const town = townOf()
    await town.form("a", "b")
    await town.get("a", (games) => games.register("plain@a", Game, {}))
    await town.get("a", (games) => games.register("kept@a", Kept, {}))
    const plain = follow(town, "b", "plain@a")
    const kept = follow(town, "b", "kept@a", { type: "Kept" })
    for (const [name, type] of [["plain@a", "Game"], ["kept@a", "Kept"]] as const) {
      await turn(town, "b", name, 5, type)
      await town.pass(100)
      await town.ask("b", (games) => games.client(Game, name).Crash())
      await town.ask("b", (games) => games.client(Kept as unknown as typeof Game, name).Crash())
      await town.pass(1000)
      await turn(town, "b", name, 7, type)
    }
    await town.until("both see the last", () => plain.turns.at(-1) === 7 && kept.turns.at(-1) === 7)
    assert.deepStrictEqual([plain.turns, kept.turns], [[0, 5, 0, 7], [0, 5, 7]])
  })

  it("sees no change before it is stored", async () => {
    const memory = SnapshotStore.makeMemory()
    const put = (...args: Parameters<typeof memory.put>) => Effect.andThen(Effect.sleep(300), memory.put(...args))
    const town = townOf({ store: { get: memory.get, remove: memory.remove, put } })
    await town.form("a", "b")
    await town.get("a", (games) => games.register("kept@a", Kept, {}))
    const followers = ["a", "b"].map((id) => follow(town, id, "kept@a", { type: "Kept" }))
    await town.until("they follow", () => followers.every(({ turns }) => turns.length === 1))
    for (const to of [1, 2, 3]) {
      const beganMs = town.nowMs
      await turn(town, "b", "kept@a", to, "Kept")
      await town.until("it is seen", () => followers.every(({ turns }) => turns.at(-1) === to))
      // clocks have whole milliseconds
      for (const { atMs } of followers) assert.isAtLeast(atMs.at(-1)! - beganMs, 299)
    }
    for (const { turns } of followers) assert.deepStrictEqual(turns, [0, 1, 2, 3])
  })

  it("sees no change of `run` before it is stored", async () => {
    const memory = SnapshotStore.makeMemory()
    let isAway = false
    const put = (...args: Parameters<typeof memory.put>) =>
      Effect.suspend(() =>
        isAway ? Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is away" })) : memory.put(...args)
      )
    const town = townOf({ store: { get: memory.get, remove: memory.remove, put } })
    await town.form("a", "b")
    await town.get("a", (games) => games.register("clock@a", KeptClock, {}))
    const { turns } = follow(town, "b", "clock@a", { type: "KeptClock" })
    await town.until("it sees some", () => turns.length > 3)
    isAway = true
    await town.pass(2000)
    const seen = turns.length
    await town.pass(10_000)
    assert.strictEqual(turns.length, seen)
    isAway = false
    await town.until("it sees more", () => turns.length > seen + 3, 20_000)
    assert.isTrue(isRising(turns))
  })

  it("goes on with the copy that stays after a split", async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    await town.get("a", (games) => games.register("one@a", Game, {}))
    const followers = ["a", "b", "c"].map((id) => follow(town, id, "one@a"))
    const allSee = (turn: number) =>
      town.until(`all see ${turn}`, () => followers.every(({ turns }) => turns.at(-1) === turn))
    await allSee(0)
    await town.part(["a", "b"], ["c"])
    await town.until("c runs it, too", () => town.whereis("c", "one@a") === "c")
    await turn(town, "a", "one@a", 10)
    await turn(town, "c", "one@a", 20)
    await town.until("each side sees its own", () => followers.map(({ turns }) => turns.at(-1)).join() === "10,10,20")
    await town.heal()
    await town.until("one copy is left", () => town.running().length === 1)
    await allSee(10)
    await turn(town, "c", "one@a", 30)
    await allSee(30)
  })

  it("goes on when the process's node leaves, and ends when its own does", async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    await town.get("a", (games) => games.register("one@a", Game, {}))
    const [here, there] = [follow(town, "a", "one@a"), follow(town, "b", "one@a")]
    await town.until("they follow", () => here!.turns.length + there!.turns.length === 2)
    await town.leave("a")
    await town.until("its stream has ended", () => here!.end()?.reason === "Stopped")
    await turn(town, "b", "one@a", 5)
    await town.until("it sees the change", () => there!.turns.at(-1) === 5)
    assert.deepStrictEqual(there!.turns, [0, 5])
  })
})
