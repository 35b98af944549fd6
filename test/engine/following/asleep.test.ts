// A process that is followed may sleep: followers keep what they have, and neither wake it nor start it again.
import { assert, describe, it } from "@effect/vitest"
import { TIMEOUT_MS } from "../support.ts"
import { follow, type GameTown, Lazy, starts, townOf, turn } from "./games.ts"

const statusOf = (town: GameTown, id: string): Promise<string> =>
  town.get(id, (games) => games.explain("lazy@a")).then(({ status }) => status)

const isAsleep = (town: GameTown): boolean => town.world.ready.every(({ id }) => town.names(id).length === 0)

describe("an idle process", { timeout: TIMEOUT_MS }, () => {
  it("becomes passive while it is followed, and its followers see the next change", async () => {
    const town = townOf()
    await town.form("a", "b")
    await town.get("a", (games) => games.register("lazy@a", Lazy, {}))
    const before = starts.get("Lazy")!
    const followers = ["a", "b"].map((id) => follow(town, id, "lazy@a", { type: "Lazy" }))
    await town.pass(60_000)
    assert.strictEqual(await statusOf(town, "b"), "passive")
    // a later follower doesn't wake it either
    followers.push(follow(town, "b", "lazy@a", { type: "Lazy" }))
    await town.pass(60_000)
    assert.deepStrictEqual(followers.map(({ turns }) => turns), [[0], [0], [0]])
    assert.strictEqual(starts.get("Lazy"), before)
    await turn(town, "b", "lazy@a", 1, "Lazy")
    await town.until("all see it", () => followers.every(({ turns }) => turns.at(-1) === 1))
    assert.strictEqual(starts.get("Lazy"), before + 1)
    for (const { leave } of followers) leave()
    await town.until("it leaves memory", () => isAsleep(town))
  })

  it("that only the store knows wakes once for its followers, and stays passive for them", async () => {
    const town = townOf()
    await town.form("a", "b")
    await town.get("a", (games) => games.register("lazy@a", Lazy, {}))
    await turn(town, "b", "lazy@a", 3, "Lazy")
    await town.until("only the store knows it", () => isAsleep(town))
    const before = starts.get("Lazy")!
    const follower = follow(town, "b", "lazy@a", { type: "Lazy" })
    await town.until("it is seen", () => follower.turns.length === 1)
    await town.pass(120_000)
    assert.strictEqual(await statusOf(town, "b"), "passive")
    assert.strictEqual(starts.get("Lazy"), before + 1)
    await turn(town, "b", "lazy@a", 4, "Lazy")
    await town.until("the change is seen", () => follower.turns.length === 2)
    assert.deepStrictEqual(follower.turns, [3, 4])
  })
})
