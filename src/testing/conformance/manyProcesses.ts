/** Cases with many processes at a time. */
import { Effect } from "effect"
import { check, equal, eventuallyThat } from "./assertions.ts"
import { numbered } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { countOf, group, holderOf, makeProbeSworm, namesOf, Probe, type ProbesClient } from "./probeFixture.ts"

const define = group("crowds")

const CrowdSworm = makeProbeSworm("Many")

/** Registers `count` probe processes through each of the clients in turn, and returns their names. */
const registerMany = (clients: ReadonlyArray<ProbesClient>, count: number, nameOf: (i: number) => string) =>
  Effect.forEach(
    Array.from({ length: count }, (_, i) => nameOf(i)),
    (name, i) => Effect.as(clients[i % clients.length]!.register(name, Probe, { start: i }), name),
    { concurrency: 32 }
  )

/** Waits until every client lists exactly `names`, and reports that each process runs on one of `nodes`. */
const awaitAllFound = (
  clients: ReadonlyArray<ProbesClient>,
  names: ReadonlyArray<string>,
  nodes: ReadonlyArray<string>
) =>
  Effect.gen(function* () {
    for (const client of clients) {
      yield* eventuallyThat(
        client.running().registered,
        (refs) => refs.length === names.length && refs.every(({ node }) => nodes.includes(node)),
        `each finds ${names.length} names on ${nodes.join(", ")}`
      )
      yield* equal(yield* namesOf(client), [...names].sort(), "names")
    }
  })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(2, "[P93] a thousand transient processes that end normally run once each", function* ([a, b], fixture) {
    const clients = yield* fixture.hostAll([a, b], CrowdSworm, { run: (self) => self.stop })
    const names = numbered(1000, (i) => `task${i}`)
    yield* Effect.forEach(
      names,
      // `Unregistered` is ignored, because a process may stop itself before its `register` call has returned.
      (name, i) =>
        Effect.catchTag(
          clients[i % 2]!.register(name, Probe, { start: 0 }, { restart: "transient" }),
          "Unregistered",
          () => Effect.void
        ),
      { concurrency: 32, discard: true }
    )
    for (const client of clients) {
      yield* eventuallyThat(client.running().registered, (refs) => refs.length === 0, "all have ended")
    }
    for (const name of names) yield* equal(fixture.eventLog.count("serves", name), 1, `runs of "${name}"`)
    yield* equal((yield* clients[0].which()).length, 0, "processes left")
  }),

  define(
    2,
    "[P95] all 200 processes of two nodes run on the survivor when one node is killed",
    function* ([a, b], fixture) {
      const clients = yield* fixture.hostAll([a, b], CrowdSworm)
      const names = yield* registerMany(clients, 200, (i) => `p${i}@${"ab"[i % 2]}`)
      yield* awaitAllFound([clients[0]], names, ["a", "b"])
      yield* b.kill
      yield* awaitAllFound([clients[0]], names, ["a"])
      for (const [i, name] of names.entries()) {
        yield* equal(yield* clients[0].client(Probe, name).Get(), i, `the state of "${name}"`)
      }
    },
    { needs: ["kill"] }
  ),

  define(
    2,
    "[P98] [P105] all 2,000 processes of two nodes run on the other when one node stops",
    function* ([a, b], fixture) {
      const clients = yield* fixture.hostAll([a, b], CrowdSworm)
      const names = yield* registerMany(clients, 2000, (i) => `worker${i}`)
      yield* awaitAllFound(clients, names, ["a", "b"])
      const counts = yield* clients[0].countChildren
      yield* check(counts.get("a")! > 800 && counts.get("b")! > 800, "both have their share")
      yield* b.stop
      yield* awaitAllFound([clients[0]], names, ["a"])
      yield* equal((yield* clients[0].which("a")).length, 2000, "processes")
    }
  ),

  define(
    4,
    "[D2] no name is lost when nodes are killed one after the other, or when one joins in between",
    function* ([a, b, c, d], fixture) {
      const clients = yield* fixture.hostAll([a, b, c, d!], CrowdSworm)
      const names = yield* registerMany(clients, 60, (i) => `kept${i}`)
      yield* awaitAllFound(clients, names, ["a", "b", "c", "d"])
      yield* d!.kill
      yield* awaitAllFound(clients.slice(0, 3), names, ["a", "b", "c"])
      yield* c.kill
      yield* awaitAllFound(clients.slice(0, 2), names, ["a", "b"])
      const e = yield* fixture.cluster.start("e")
      const onE = yield* fixture.host(e, CrowdSworm)
      yield* awaitAllFound([clients[0], clients[1], onE], names, ["a", "b", "e"])
      yield* b.kill
      yield* awaitAllFound([clients[0], onE], names, ["a", "e"])
      for (const [i, name] of names.entries()) {
        yield* equal(yield* countOf(fixture, onE, name), i, `the state of "${name}"`)
        const holders = yield* Effect.forEach([clients[0], onE], (client) => holderOf(client, name))
        yield* equal(holders[0], holders[1], `the holder of "${name}"`)
      }
    },
    { needs: ["kill"] }
  )
]
