// Kills, frozen nodes, cuts and faults of the store are aimed at the moments at which names change their owners.
import { assert, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import process from "node:process"
import type { Simulation } from "@sworm/sworm/testing"
import { diceOf } from "../../../linearizability/support.ts"
import { backends, Lamp, type LampStart, openLamps } from "./lamps.ts"

const IDS = ["a", "b", "c"]
const SEEDS = Number(process.env["SWORM_OWNER_SEEDS"] ?? 25)
const ROUNDS = 12

const play = async (backend: string, seed: number): Promise<void> => {
  const { cluster, hooks } = await openLamps(backend, IDS, { seed })
  const { world } = cluster
  const dice = diceOf(seed)
  const running = (): ReadonlyArray<string> => world.running.map(({ id }) => id)
  /** The instances in the order in which their handlers have begun. */
  const turns: Array<LampStart> = []
  hooks.start = () => dice.chance(0.3) ? Effect.sleep(dice.between(1, 300)) : Effect.void
  hooks.handler = (instance) => Effect.sync(() => turns.push(instance))
  const calls: Array<{ readonly name: string; readonly call: Simulation.Running<number, unknown> }> = []
  const names: Array<string> = []
  const faults: ReadonlyArray<(id: string) => void> = [
    (id) => world.crash(id),
    (id) => world.hold(id, true),
    (id) => world.network.partition([id], IDS.filter((other) => other !== id)),
    (node) => world.stores.change({ away: "silent" }, { node }),
    (node) => world.stores.change({ away: "refusing" }, { node, store: "strict" }),
    (node) => world.stores.change({ lostAnswers: 0.5, delay: { minMs: 1, maxMs: 900 } }, { node })
  ]
  for (let round = 0; round < ROUNDS; round++) {
    names.push(`${round}@${dice.pick(IDS)}`)
    let [requestsLeft, victim] = [1 + dice.below(6), undefined as string | undefined]
    const unobserve = world.stores.observe(({ method, node }) => {
      if (["acquire", "commit", "txn", "write"].includes(method) && --requestsLeft === 0) victim = node
    })
    const act = (): void => {
      const [id, name] = [dice.pick(running()), dice.pick([names.at(-1)!, dice.pick(names)])]
      if (dice.chance(0.2)) return void cluster.moving(name, dice.pick(IDS), id)
      calls.push({ name, call: cluster.begin(id, (lamps) => lamps.ensure(Lamp, name, { start: 0 }).Add()) })
    }
    for (let actions = 0; actions < 4; actions++) act()
    await world.timeline.pass(cluster.nowMs + 1000, () => victim !== undefined)
    unobserve()
    if (victim !== undefined) dice.pick(faults)(victim)
    for (let steps = 1 + dice.below(8); steps > 0; steps--) {
      act()
      await cluster.pass(dice.pick([5, 100, 3000]))
    }
    for (const id of running()) world.hold(id, false)
    world.stores.heal()
    cluster.start(...IDS.filter((id) => !running().includes(id)))
    await cluster.heal()
    await cluster.pass(dice.pick([0, 100, 5000]))
  }
  await cluster.pass(60_000)
  for (const name of names) {
    const ofName = calls.filter((one) => one.name === name)
    const counts = ofName.flatMap(({ call: { exit } }) => exit !== undefined && Exit.isSuccess(exit) ? exit.value : [])
    const last = await cluster.get("a", (lamps) => lamps.ensure(Lamp, name, { start: 0 }).Add())
    assert.strictEqual(new Set(counts).size, counts.length, `two calls of ${name} have the same result`)
    assert.isAbove(last, Math.max(0, ...counts), `${name} has lost an acknowledged call`)
    assert.isAtMost(last, ofName.length + 1, `${name} has run a call twice`)
    if (backend !== "strict") continue
    const epochsOf = (instances: ReadonlyArray<LampStart>) =>
      instances.flatMap((one) => one.name === name ? one.epoch : [])
    assert.deepStrictEqual(
      epochsOf(turns),
      epochsOf(turns).sort((a, b) => a - b),
      `a replaced instance of ${name} has served`
    )
    const owners = new Set(turns.flatMap((one) => one.name === name ? `${one.epoch} on ${one.node}` : []))
    assert.strictEqual(owners.size, new Set(epochsOf(turns)).size, `two instances of ${name} share an epoch`)
  }
}

it.each(backends.flatMap((backend) => Array.from({ length: SEEDS }, (_, at) => [backend, at + 1] as const)))(
  "a name has one owner and loses no call under aimed faults (%s, seed %i)",
  play
)
