// Every node keeps looking at a durable counter, while seeded faults split the cluster and pause its nodes.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { add, looks, openCounter } from "./replacedInstances.ts"

const NODES = ["a", "b", "c"]

it.each(Array.from({ length: 12 }, (_, at) => at + 1))("No response is stale with seed %i", async (seed) => {
  const { cluster } = await openCounter({ seed })
  const { network } = cluster.world
  const random = seededRandom(seed)
  const pick = <A>(all: ReadonlyArray<A>): A => all[Math.floor(random() * all.length)]!
  const seen = { acknowledged: 1, responses: 0, stale: Array.of<string>() }

  for (const node of NODES) {
    for (const [kind, request] of Object.entries({ ...looks, add })) {
      cluster.begin(node, (counters) => {
        const once = Effect.suspend(() => {
          const due = seen.acknowledged
          return Effect.map(request(counters), (count) => {
            if (count < due) seen.stale.push(`${kind} on ${node} at ${cluster.nowMs} ms: ${count} of ${due}`)
            if (kind === "add") seen.acknowledged = Math.max(seen.acknowledged, count)
            seen.responses++
          })
        })
        // The rare changes leave time in which two instances only read.
        const pause = Effect.suspend(() => Effect.sleep(random() * (kind === "add" ? 8000 : 300)))
        return Effect.forever(Effect.andThen(Effect.ignore(once), pause))
      })
    }
  }

  const faults: ReadonlyArray<(node: string, others: ReadonlyArray<string>) => void> = [
    (node, others) => network.partition([node], others),
    (node, others) => others.forEach((other) => network.cut(node, other)),
    (node, others) => others.forEach((other) => network.cut(other, node)),
    (node) => cluster.world.hold(node, true)
  ]
  for (let round = 0; round < 4; round++) {
    const node = pick(["a", ...NODES])
    pick(faults)(node, NODES.filter((other) => other !== node))
    await cluster.pass(pick([1500, 5000, 20_000]))
    cluster.world.hold(node, false)
    network.heal()
    await cluster.pass(pick([500, 8000]))
  }
  expect(seen.stale).toEqual([])
  expect(seen.responses).toBeGreaterThan(300)
})
