// Nightly only.
/**
 * Runs a majority through random partitions of any length, joins, kills and restarts. No process may ever run
 * twice, and all must run again without an operator once the network has healed and the killed nodes are back.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { expect, it } from "vitest"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { mix32 } from "../../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { Dice } from "../../../support/faultScripts.ts"
import { times } from "../../../support/stubs.ts"
import { TIMEOUT_MS } from "../../support.ts"

const Tally = Process.make("Tally", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
const options = { processes: [Tally], durable: false, placement: Placement.keepMajority() } as const
class Tallies extends Sworm.Service<Tallies>()("Tallies", options) {}

const HOSTS = [..."abcdefg"]
const NAMES = times(8, (index) => `tally-${index}`)
const STEPS = 10

it.each(times(30, (index) => index + 1))(
  "one side runs at a time, with the seed %i",
  (seed) => {
    const dice = new Dice(seededRandom(mix32(seed)))
    // A kill may take a process together with its replica, so only the other seeds must keep every change.
    const hasKills = seed % 2 === 0
    const instances = new Set<{ readonly name: string; readonly host: string }>()
    const violations: Array<string> = []
    const run = (host: string, name: string) =>
      Effect.suspend(() => {
        for (const other of instances) if (other.name === name) violations.push(`${name} on ${other.host} and ${host}`)
        const instance = { name, host }
        instances.add(instance)
        return Effect.ensuring(Effect.never, Effect.sync(() => instances.delete(instance)))
      })
    const program = (host: string) =>
      Layer.provide(
        Tallies.layer,
        Tallies.toLayer(Tally, {
          init: () => Effect.succeed(0),
          run: ({ name }) => run(host, name),
          handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
        })
      )
    const nodes = HOSTS.slice(0, 2 + dice.below(4))
    return TestCluster.run(program, { database: false, nodes, seed }, function* (cluster) {
      const { world } = cluster
      const [running, killed] = [new Set(nodes), new Set<string>()]
      const acknowledged = new Map<string, number>()
      const add = (node: string, name: string) =>
        Effect.suspend(() => {
          const before = acknowledged.get(name) ?? 0
          return Effect.map(cluster.client(Tallies, node).client(Tally, name).Add(), (count) => {
            if (count <= before && !hasKills) violations.push(`${name} has gone from ${before} to ${count} on ${node}`)
            acknowledged.set(name, Math.max(count, acknowledged.get(name) ?? 0))
          })
        })
      const start = (node: string) => {
        running.add(node)
        killed.delete(node)
        return Effect.forkScoped(Effect.exit(cluster.add(node)), { startImmediately: true })
      }
      for (const name of NAMES) yield* cluster.client(Tallies).register(name, Tally, {})
      for (let step = 0; step < STEPS; step++) {
        const node = dice.pick(HOSTS)
        if (dice.chance(0.5)) {
          world.network.heal()
          const side = HOSTS.filter(() => dice.chance(0.5))
          if (dice.chance(0.8)) world.network.partition(side, HOSTS.filter((host) => !side.includes(host)))
        } else if (!running.has(node)) yield* start(node)
        // The first node stays, since the names would otherwise end with the cluster.
        else if (hasKills && node !== nodes[0]) {
          yield* cluster.kill(node)
          for (const instance of instances) if (instance.host === node) instances.delete(instance)
          running.delete(node)
          killed.add(node)
        }
        for (let round = 0; round < 3; round++) {
          for (const caller of cluster.nodes) yield* Effect.forkScoped(Effect.exit(add(caller, dice.pick(NAMES))))
          yield* cluster.advance(dice.pick([2, 200, 3000, 8000]))
        }
      }
      world.network.heal()
      for (const node of [...killed]) yield* start(node)
      yield* cluster.advance("40 seconds")
      for (const name of NAMES) yield* add(nodes[0]!, name)
      expect(violations.join("; ")).toBe("")
    })
  },
  TIMEOUT_MS
)
