/** Tests which half of a partition runs with `keepMajority` if nodes have restarted gracefully with new ids. */
import { Effect, Layer } from "effect"
import { describe, expect, it } from "vitest"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { times } from "../../../support/stubs.ts"
import { TIMEOUT_MS } from "../../support.ts"

const Worker = Process.make("Worker", { protocol: [] })
const options = { processes: [Worker], durable: false, placement: Placement.keepMajority() } as const
class Workers extends Sworm.Service<Workers>()("Workers", options) {}

const NAMES = times(12, (index) => `worker-${index}`)

/** Runs a test, and checks that no process has ever run twice. The hosts keep their names when their ids change. */
const withWorkers = (
  nodes: ReadonlyArray<string>,
  seed: number,
  test: (
    cluster: TestCluster.Cluster<Workers>,
    expectAllOn: (hosts: ReadonlyArray<string>) => void
  ) => Generator<Effect.Effect<unknown, unknown>, void, never>
) => {
  const instances = new Set<{ readonly name: string; readonly host: string }>()
  const overlaps: Array<string> = []
  const run = (host: string, name: string) =>
    Effect.suspend(() => {
      for (const other of instances) if (other.name === name) overlaps.push(`${name} on ${other.host} and ${host}`)
      const instance = { name, host }
      instances.add(instance)
      return Effect.ensuring(Effect.never, Effect.sync(() => instances.delete(instance)))
    })
  const program = (host: string) =>
    Layer.provide(
      Workers.layer,
      Workers.toLayer(Worker, { init: () => Effect.void, run: ({ name }) => run(host, name), handlers: {} })
    )
  const expectAllOn = (hosts: ReadonlyArray<string>): void => {
    expect([...instances].filter(({ host }) => !hosts.includes(host))).toEqual([])
    expect([...instances].map(({ name }) => name).sort()).toEqual(NAMES.toSorted())
  }
  return TestCluster.run(program, { database: false, nodes, seed }, function* (cluster) {
    for (const name of NAMES) yield* cluster.client(Workers).register(name, Worker, {})
    yield* Effect.gen(() => test(cluster, expectAllOn))
    expect(overlaps).toEqual([])
  })
}

describe.each([1, 2])("with the seed %i", { timeout: TIMEOUT_MS }, (seed) => {
  it.each<[string, ReadonlyArray<readonly [host: string, id: string]>]>([
    ["a node restarts with the lowest id", [["p", "a"]]],
    ["a node restarts twice with ever lower ids", [["p", "b"], ["p", "a"]]],
    ["a node restarts with a higher id, and then with the lowest", [["p", "z"], ["p", "a"]]],
    ["both nodes restart with lower ids", [["p", "b"], ["q", "a"]]]
  ])(
    "the stopped half stays stopped if %s",
    (_, restarts) =>
      withWorkers(["m", "n", "p", "q"], seed, function* (cluster, expectAllOn) {
        yield* cluster.partition(["m", "n"], ["p", "q"])
        yield* cluster.advance("30 seconds")
        expectAllOn(["m", "n"])
        for (const [host, id] of restarts) {
          yield* cluster.restart(host, { id })
          yield* cluster.advance("5 seconds")
        }
        yield* cluster.advance("30 seconds")
        expectAllOn(["m", "n"])
      })
  )

  it.each([
    { one: ["p"], other: ["m"], host: "p", id: "a" },
    { one: ["m"], other: ["p"], host: "m", id: "z" },
    { one: ["p", "q"], other: ["m", "n"], host: "p", id: "a" },
    { one: ["m", "x"], other: ["p", "q"], host: "m", id: "z" }
  ])(
    "$other wins a tie with $one if all members saw that $host has become $id before the partition",
    ({ host, id, one, other }) =>
      withWorkers([...one, ...other], seed, function* (cluster, expectAllOn) {
        yield* cluster.restart(host, { id })
        yield* cluster.advance("5 seconds")
        yield* cluster.partition(one, other)
        yield* cluster.advance("40 seconds")
        expectAllOn(other)
      })
  )
})
