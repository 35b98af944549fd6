// Nightly only.
// PROTOCOL R11: random partitions that last until one side has evicted the other, with random operations on names
// meanwhile.
import { assert, it } from "@effect/vitest"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const early = { maxTombs: 4, tombAge: "1 second" } as const
const late = { forgetAfter: "8 seconds", tombAge: "1 second" } as const

/** Runs a history, and checks that each name that was registered and not unregistered runs once, and answers. */
const history = async (seed: number): Promise<void> => {
  const random = seededRandom(seed)
  const pick = <A>(all: ReadonlyArray<A>): A => all[Math.floor(random() * all.length)]!
  const ids = ["a", "b", "c", "x", "y"].slice(0, 3 + Math.floor(random() * 3))
  const app = thingsOf(new Stage(), { redistribution: random() < 0.5 ? "active" : "passive" })
  const settings = random() < 0.5 ? early : late
  const cluster = new EngineCluster<Things>(app, { seed, settings, weather: { delay: { minMs: 5, maxMs: 40 } } })
  const registered = new Set<string>()
  const unregistered = new Set<string>()
  const register = async (name: string, at: string): Promise<void> => {
    const exit = await cluster.ask(at, (things) => things.register(name, Thing, { start: 0 }))
    if (exit._tag === "Success") registered.add(name)
  }
  const doSomething = async (fresh: string): Promise<void> => {
    const at = pick(ids)
    const name = pick([...registered])
    const what = random()
    if (what < 0.3) await register(`${fresh}@${pick(ids)}`, at)
    else if (what < 0.5) {
      unregistered.add(name)
      await cluster.ask(at, (things) => things.unregister(name))
    } else if (what < 0.7) cluster.moving(name, pick(ids), at)
    else if (what < 0.8) await cluster.ask(at, (things) => things.client(Thing, name).Crash({ bytes: 1 }))
  }

  await cluster.form(...ids)
  for (let i = 0; i < 10; i++) await register(`n${i}@${pick(ids)}`, "a")
  for (let round = 0; round < 2; round++) {
    const side = ids.filter(() => random() < 0.5)
    cluster.world.network.partition(side, ids.filter((id) => !side.includes(id)))
    for (let i = 0; i < 12; i++) {
      await doSomething(`m${round}${i}`)
      await cluster.pass(random() * 2500)
    }
    cluster.world.network.heal()
    for (let i = 0; i < 20; i++) {
      cluster.moving(pick([...registered]), pick(ids), pick(ids))
      await cluster.pass(random() * 150)
    }
    await cluster.pass(random() * 10_000)
  }
  await cluster.together()
  await cluster.pass(60_000)

  const names = cluster.names("a")
  const lost = [...registered].filter((name) => !unregistered.has(name) && !names.includes(name))
  const asked = await Promise.all(names.map((name) => cluster.ask("a", (things) => things.client(Thing, name).Get())))
  const mute = names.filter((_, i) => asked[i]!._tag === "Failure")
  assert.deepStrictEqual({ lost, mute, running: cluster.running().length }, {
    lost: [],
    mute: [],
    running: names.length
  })
  assert.isTrue(cluster.isAgreed())
}

// seeds that have caught mistakes, and a few more; `SWORM_SEEDS=100-900` runs others
const [from, to] = (process.env["SWORM_SEEDS"] ?? "1-6").split("-").map(Number)
const seeds = Array.from({ length: to! - from! + 1 }, (_, i) => from! + i)
it.each([85, 293, 607, 651, 5091, 5172, 5512, 5537, ...seeds])(
  "a long partition, after which one side has evicted the other, ends with one instance of each name (seed %i)",
  history,
  TIMEOUT_MS
)
