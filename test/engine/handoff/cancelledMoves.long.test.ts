// An offer that was withdrawn, which its target learns late. Meanwhile the process has moved to another node, which is
// lost before it serves. The state that the source has kept is newer than the offered one (PROTOCOL R6, H7).
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Placement, Supervisor } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const SOURCE = "a"
const LATE = "b"
const TARGET = "c"
const OTHERS = ["d", "e"]

/** Whether the node has a copy, serving or not, that it has not released. */
const isAt = (cluster: EngineCluster<Things>, id: string): boolean => {
  const which = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.which("Things", id))
  return cluster.look(id, Effect.map(which, (all) => all.length > 0), false)
}

const add = (cluster: EngineCluster<Things>, by: number): Promise<number> =>
  cluster.get(SOURCE, (things) => things.client(Thing, "one@a").Add({ by }))

/**
 * Leaves a prepared copy on a node that doesn't learn that its source has resumed. `isHeard`: whether the others learn
 * it.
 */
const takeBack = async (cluster: EngineCluster<Things>, stage: Stage, isHeard: boolean): Promise<void> => {
  const { network } = cluster.world
  const offered = cluster.moving("one@a", LATE, SOURCE)
  await cluster.until("the offer is there", () => stage.count("at init") === 1)
  for (const id of [SOURCE, TARGET, ...OTHERS]) {
    network.cut(id, LATE)
    if (!isHeard) network.cut(LATE, id)
  }
  assert.isTrue(Exit.isFailure(await cluster.ended(offered)))
  assert.strictEqual(await add(cluster, 4), 7)
  Effect.runSync(stage.open("init"))
  await cluster.until("it is prepared", () => isAt(cluster, LATE))
}

/** Moves the process on to a node that is lost after the source has released the name, and before the target serves. */
const loseTarget = async (cluster: EngineCluster<Things>): Promise<void> => {
  cluster.moving("one@a", TARGET, SOURCE)
  await cluster.world.timeline.pass(cluster.nowMs + 1000, () => !isAt(cluster, SOURCE))
  assert.isTrue(isAt(cluster, TARGET))
  assert.deepStrictEqual(cluster.running(), [], "it has been let go of, and doesn't serve yet")
  cluster.world.crash(TARGET)
  await cluster.until("that is known", () => cluster.status(SOURCE, TARGET) === "dead")
}

// with a quorum, a source that has withdrawn an offer doesn't raise its epoch above it
describe.each([
  ["placed by name", steer],
  ["with a quorum", Placement.quorum(3, steer)]
])("[H7] after one move is cancelled and the target node of the next move is lost (%s)", (_, placement) => {
  it.each([
    ["the node that takes over waits for the late instance", true, false],
    ["the node that takes over learns of the late instance in time", false, false],
    ["the late instance learns of the running one", false, true]
  ])("the process continues from the state that its old node has kept (%s)", async (_, isHeard, isTaken) => {
    const stage = new Stage()
    const init = ({ handoff }: { readonly handoff: number | undefined }) =>
      handoff === undefined ? Effect.void : stage.pass("init")
    const things = thingsOf(stage, { redistribution: "passive", placement, init, snapshot: false })
    const cluster = new EngineCluster<Things>(things, {
      settings: { handoffTimeout: "300 millis" },
      weather: { delay: { minMs: 1, maxMs: 3 } }
    })
    await cluster.form(SOURCE, LATE, TARGET, ...OTHERS)
    await cluster.get(SOURCE, (things) => things.register("one@a", Thing, { start: 0 }))
    assert.strictEqual(await add(cluster, 3), 3)
    await cluster.until(
      "all know it",
      () => [LATE, TARGET, ...OTHERS].every((id) => cluster.whereis(id, "one@a") === SOURCE)
    )
    await takeBack(cluster, stage, isHeard)
    await cluster.pass(20)
    await loseTarget(cluster)
    if (isTaken) await cluster.until("it runs again", () => cluster.running().join() === "one@a on a")
    else assert.deepStrictEqual(cluster.running(), [])
    assert.notStrictEqual(cluster.status(LATE, SOURCE), "dead", "it was not cut off for long enough for that")
    cluster.world.network.heal()
    await cluster.untilLasting("one copy runs", () => cluster.running().length === 1 && cluster.isAgreed(), 1000)
    assert.isFalse(isAt(cluster, LATE))
    for (const id of [SOURCE, LATE]) {
      assert.strictEqual(await cluster.get(id, (things) => things.client(Thing, "one@a").Get()), 7)
    }
  }, TIMEOUT_MS)
})
