// A prepared copy hears of a copy above it, but never gets the claim of its source (PROTOCOL R6).
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const NAME = "one@a"
const SOURCE = "a"
const LATE = "b"
const HOLDER = "c"
const HANDOFF_MS = 300
const BACKSTOP_MS = 4000

/** Leaves a prepared copy on a node that gets only the offer, and then the claim of the next holder. Returns its start time. */
const leavePrepared = async (cluster: EngineCluster<Things>, stage: Stage): Promise<number> => {
  const { network } = cluster.world
  network.partition([SOURCE, HOLDER], [LATE])
  await cluster.get(SOURCE, (things) => things.register(NAME, Thing, { start: 3 }))
  await cluster.untilLasting("the claim has been sent", () => cluster.whereis(HOLDER, NAME) === SOURCE, 100)
  network.heal()
  // it can't ask for what it has missed
  for (const id of [SOURCE, HOLDER]) network.cut(LATE, id)
  const offered = cluster.moving(NAME, LATE, SOURCE)
  await cluster.until("the offer is there", () => stage.count("at init") === 1)
  network.cut(SOURCE, LATE)
  assert.isTrue(Exit.isFailure(await cluster.ended(offered)))
  await cluster.get(SOURCE, (things) => things.client(Thing, NAME).Add({ by: 4 }))
  assert.isFalse(cluster.isRegistered(LATE, NAME))
  const preparedMs = cluster.nowMs
  Effect.runSync(stage.open("init"))
  assert.isTrue(Exit.isSuccess(await cluster.ended(cluster.moving(NAME, HOLDER, SOURCE))))
  await cluster.until("it knows the next holder", () => cluster.whereis(LATE, NAME) === HOLDER)
  return preparedMs
}

/** The start of a moved copy waits at the door "init". */
const form = async (options: EngineClusterOptions) => {
  const stage = new Stage()
  const init = ({ handoff }: { readonly handoff: number | undefined }) =>
    handoff === undefined ? Effect.void : stage.pass("init")
  const cluster = new EngineCluster<Things>(
    thingsOf(stage, { redistribution: "passive", init, snapshot: false }),
    options
  )
  await cluster.form(SOURCE, LATE, HOLDER)
  return { cluster, stage, hasClosed: (): boolean => stage.count("stop Superseded") === 1 }
}

describe("an outdated instance on a move's target node, which lacks the old node's registry entry,", {
  timeout: TIMEOUT_MS
}, () => {
  it("closes at the backstop, although `handoffTimeout` is shorter", async () => {
    const { cluster, hasClosed, stage } = await form({ settings: { handoffTimeout: HANDOFF_MS } })
    const preparedMs = await leavePrepared(cluster, stage)
    await cluster.until("it closes", hasClosed, 2 * BACKSTOP_MS)
    assert.closeTo(cluster.nowMs - preparedMs, BACKSTOP_MS, 20)
    await cluster.heal()
    assert.strictEqual(await cluster.get(LATE, (things) => things.client(Thing, NAME).Get()), 7)
    assert.deepStrictEqual(cluster.running(), [`${NAME} on ${HOLDER}`])
  })

  it("closes immediately on a strict backend, where a missing entry must have been deleted", async () => {
    const { cluster, hasClosed, stage } = await form({ strict: () => ({}) })
    await cluster.get(SOURCE, (things) => things.register(NAME, Thing, { start: 3 }))
    const offered = cluster.moving(NAME, LATE, SOURCE)
    // the outage begins just before the offer times out, and is shorter than a lease
    await cluster.pass(9900)
    cluster.world.stores.change({ away: "refusing" }, { store: "strict", node: LATE })
    assert.isTrue(Exit.isFailure(await cluster.ended(offered)))
    Effect.runSync(stage.open("init"))
    assert.isTrue(Exit.isSuccess(await cluster.ended(cluster.moving(NAME, HOLDER, SOURCE))))
    await cluster.always("it stays prepared", () => !hasClosed(), 2500)
    cluster.world.stores.heal()
    await cluster.until("it closes", hasClosed, 1500)
    assert.deepStrictEqual(cluster.running(), [`${NAME} on ${HOLDER}`])
  })
})
