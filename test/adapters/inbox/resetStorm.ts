/**
 * This fault storm resets new receivers, or damages their states, while their first messages are delivered during the
 * faults of `storm.ts`. No message may count both before and after a reset.
 *
 *   SWORM_STORM_SEEDS=1-200 npm test -- test/adapters/inbox/resetStorm
 */
import { assert } from "@effect/vitest"
import { Effect, Random, Schedule } from "effect"
import { decodeRow } from "../../../src/protocol/wire/rows.ts"
import { good, idsUpTo, inbox, openCluster, programOf, send } from "./cluster.ts"
import { spoilState } from "./rows.ts"
import { HOSTS, injectFault, RECOVERY_LIMIT_MS, type Roll } from "./storm.ts"

const ROUNDS = 3
const RECEIVERS_PER_ROUND = 8

const insist = Effect.retry(Schedule.spaced(1000))
const reset = (name: string) => Effect.ignore(good.Billing.use((billing) => billing.reset(name, { dropState: true })))
const idOf = (name: string): string => `message for ${name}!`

/** Sends a receiver its first message, disturbs the receiver, and waits until the message has an outcome. */
const outcomeOf = (roll: Roll, name: string) => {
  const [afterMs, isDamaged] = [roll(roll(2) === 0 ? 200 : 5000), roll(2) === 0]
  const isFinal = (state: string): boolean => state === "Done" || state === "Dead"
  return Effect.gen(function* () {
    yield* insist(send(name, idOf(name)))
    yield* Effect.sleep(afterMs)
    yield* isDamaged ? Effect.ignore(spoilState(name)) : reset(name)
    while (true) {
      const { state } = yield* Effect.delay(insist(inbox.status(name, idOf(name))), 20_000)
      if (isFinal(state)) return state
      // A process with a damaged row waits for an operator.
      if (isDamaged) yield* reset(name)
    }
  })
}

export const resetStorm = async (seed: number): Promise<void> => {
  const random = Effect.runSync(Random.withSeed(Random.Random, seed))
  const roll: Roll = (limit) => Math.floor(random.nextDoubleUnsafe() * limit)
  const handled = new Set<string>()
  const program = programOf("good", {}, (name) => handled.add(name))
  const cluster = await openCluster(program, { seed, hosts: HOSTS, backend: seed % 2 === 1 ? "strict" : "gossip" })
  const { pass, world } = cluster
  /** For each receiver, the lineages that have stored its message. */
  const lineages = new Map<string, Set<number>>()
  world.stores.observe(({ args, method, result }) => {
    if (method !== "commit" || result !== true) return
    const { data, name, sworm } = args[0] as {
      readonly data: Uint8Array
      readonly name: string
      readonly sworm: string
    }
    const count = sworm === "Billing" ? new TextDecoder().decode(data).split(idOf(name)).length - 1 : 0
    assert.isAtMost(count, 1, name)
    if (count === 1) lineages.set(name, (lineages.get(name) ?? new Set<number>()).add(decodeRow(data).continuity))
  })
  const outcomes = new Map<string, string>()
  for (let round = 0; round < ROUNDS; round++) {
    for (const name of idsUpTo(RECEIVERS_PER_ROUND, `${round}-`)) {
      world.run("web", Effect.map(outcomeOf(roll, name), (state) => outcomes.set(name, state)))
    }
    await pass(roll(roll(3) === 0 ? 1500 : 200))
    await injectFault(cluster, { isDown: false }, roll)
  }
  await pass(RECOVERY_LIMIT_MS, () => outcomes.size === ROUNDS * RECEIVERS_PER_ROUND)
  assert.strictEqual(outcomes.size, ROUNDS * RECEIVERS_PER_ROUND, "the messages with an outcome")
  for (const [name, state] of outcomes) {
    assert.isAtMost(lineages.get(name)?.size ?? 0, 1, `the lineages of "${name}"`)
    // A reset can drop the state of a finished turn before its commit, so the store may never have had that state.
    if (state === "Done") assert.isTrue(handled.has(name), `"${name}" has handled its message`)
  }
}
