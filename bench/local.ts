/** Look-ups and calls on one node. */
import { Effect } from "effect"
import { type Alone, concurrently, Counter, namesOf, registerAll, startAlone } from "./counters.ts"
import {
  eachWanted,
  type Figure,
  type Figures,
  lasting,
  measure,
  median,
  type Options,
  randomIndexes,
  roundMsOf,
  seconds
} from "./measure.ts"
import { startEntities } from "./yardsticks/entities.ts"
import { startMoleculer } from "./yardsticks/moleculer.ts"
import { startActors } from "./yardsticks/nact.ts"

const CALLERS = 100
const NAMES = 10_000
/** Calls per batch: the clock is too coarse for a single call, so the p50 is that of batches. */
const BATCH = 100

/** Starts a cluster of one node with this many names. */
const populated = async (size: number): Promise<Alone> => {
  const node = await startAlone()
  await registerAll(node, namesOf(size))
  return node
}

const lookups = async (id: string, { counters, run }: Alone, size: number, options: Options): Promise<void> => {
  const names = namesOf(size)
  const plain = new Map(names.map((name) => [name, { name }]))
  const count = options.quick ? 200_000 : 1_000_000
  const wanted = Array.from(randomIndexes(count, size), (at) => names[at] ?? "")
  const figure: Figure = {
    id,
    unit: "ops/s",
    params: { names: size, lookups: count },
    round: async () => {
      let found = 0
      const took = await seconds(() =>
        run(Effect.gen(function* () {
          for (const name of wanted) if ((yield* counters.whereis(name))._tag === "Some") found++
        }))
      )
      if (found !== count) throw new Error(`${count - found} of ${count} names were not found`)
      return count / took
    },
    yardsticks: [{
      name: "Map.get",
      round: async () => {
        let found = 0
        const took = await seconds(() => {
          for (const name of wanted) if (plain.get(name) !== undefined) found++
        })
        return found / took
      }
    }]
  }
  await measure(figure, options)
}

const inSequence = async ({ counters, run }: Alone, options: Options): Promise<void> => {
  const [entities, moleculer, actors] = [await startEntities(), await startMoleculer(), startActors()]
  const roundMs = roundMsOf(options)
  const warmUp = options.quick ? 20_000 : 500_000
  const p50s: Array<number> = []
  const figure: Figure = {
    id: "call.local",
    unit: "ops/s",
    params: { names: NAMES, roundMs },
    round: lasting(roundMs, warmUp, async (calls) => {
      const client = counters.client(Counter, "name-0")
      const batches: Array<number> = []
      const took = await seconds(() =>
        run(Effect.gen(function* () {
          for (let i = 0; i < calls; i += BATCH) {
            const since = performance.now()
            for (let j = 0; j < BATCH; j++) yield* client.Increment({ by: 1 })
            batches.push(performance.now() - since)
          }
        }))
      )
      p50s.push(median(batches) / BATCH * 1000)
      return calls / took
    }),
    yardsticks: [
      { name: "effect-cluster", round: lasting(roundMs, warmUp / 10, entities.inSequence) },
      ...moleculer === undefined ? [] : [{ name: "moleculer", round: lasting(roundMs, warmUp, moleculer.inSequence) }],
      ...actors === undefined ? [] : [{ name: "nact", round: lasting(roundMs, warmUp / 5, actors.inSequence) }]
    ],
    seen: () => ({ p50us: Number(median(p50s.slice(1)).toPrecision(3)) })
  }
  await measure(figure, options)
  await Promise.all([entities.end(), moleculer?.end(), actors?.end()])
}

const concurrent = async ({ counters, run }: Alone, options: Options): Promise<void> => {
  const names = namesOf(NAMES)
  const [entities, moleculer] = [await startEntities(), await startMoleculer()]
  const calls = options.quick ? 20_000 : 200_000
  const called = Array.from(randomIndexes(calls, NAMES), (at) => names[at] ?? "")
  const figure: Figure = {
    id: "call.local.100",
    unit: "ops/s",
    params: { names: NAMES, callers: CALLERS, calls },
    round: async () => {
      const took = await seconds(() =>
        run(concurrently(CALLERS, calls, (i) => counters.client(Counter, called[i] ?? "").Increment({ by: 1 })))
      )
      return calls / took
    },
    yardsticks: [
      { name: "effect-cluster", round: () => entities.concurrently(CALLERS, called.slice(0, calls / 10)) },
      ...moleculer === undefined ? [] : [{ name: "moleculer", round: () => moleculer.concurrently(CALLERS, calls) }]
    ]
  }
  await measure(figure, options)
  await Promise.all([entities.end(), moleculer?.end()])
}

export const localFigures: Figures = async (wanted, options) => {
  if (["lookup.10k", "call.local", "call.local.100"].some(wanted)) {
    const node = await populated(NAMES)
    await eachWanted(wanted, {
      "lookup.10k": () => lookups("lookup.10k", node, NAMES, options),
      "call.local": () => inSequence(node, options),
      "call.local.100": () => concurrent(node, options)
    })
    await node.end()
  }
  await eachWanted(wanted, {
    "lookup.100k": async () => {
      const size = options.quick ? 20_000 : 100_000
      const node = await populated(size)
      await lookups("lookup.100k", node, size, options)
      await node.end()
    }
  })
}
