/**
 * Cases about the batch operations `registerAll`, `ensureAll` and `unregisterAll`. Each name in a batch must get the
 * same result as it would in a separate request.
 */
import { Effect, Exit } from "effect"
import type { Outcome } from "../../SwormClient.ts"
import { equal, eventuallyEqual, fails } from "./assertions.ts"
import { numbered } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { group, makeProbeSworm, namesOf, Probe } from "./probeFixture.ts"

const define = group("manyAtOnce")

const namesUpTo = (count: number): ReadonlyArray<string> => numbered(count, (i) => `many-${i}`)
const toRequests = (names: ReadonlyArray<string>) => names.map((name) => ({ name, args: { start: 0 } }))

const successValuesOf = <A>(outcomes: ReadonlyArray<Outcome<string, A, unknown>>): ReadonlyArray<A> =>
  outcomes.flatMap(({ exit }) => exit._tag === "Success" ? [exit.value] : [])

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "many names registered at once are found on all nodes, each with its own outcome",
    function* (nodes, fixture) {
      const sworm = makeProbeSworm("Many")
      const clients = yield* fixture.hostAll(nodes, sworm, {
        init: (name) => name === "bad" ? Effect.fail("no") : Effect.void
      })
      const [onA] = clients
      const takenRef = yield* onA.register("taken", Probe, { start: 0 })
      const names = namesUpTo(300)
      const outcomes = yield* onA.registerAll(Probe, toRequests([...names, "taken", "", "bad", names[0]!]))
      yield* equal(outcomes.map(({ name }) => name), [...names, "taken", "", "bad", names[0]!], "their order")
      const refs = successValuesOf(outcomes)
      yield* equal(refs.map(({ name }) => name), names, "those that were registered")
      const [takenExit, emptyExit, failedInitExit, duplicateExit] = outcomes.slice(names.length).map(({ exit }) => exit)
      yield* fails(takenExit!, { _tag: "NameTaken", ref: takenRef }, "a name that is taken")
      yield* fails(emptyExit!, { _tag: "InvalidInput" }, "a name that is none")
      yield* fails(failedInitExit!, { _tag: "StartFailed" }, "one whose init fails")
      yield* fails(duplicateExit!, { _tag: "NameTaken", ref: refs[0] }, "a name given twice")
      yield* equal(new Set(refs.map(({ node }) => node)).size, nodes.length, "nodes that run some")
      for (const client of clients) {
        yield* eventuallyEqual(namesOf(client), [...names, "taken"].sort(), "the names that each node knows")
      }
    }
  ),

  define(3, "many names ensured by all nodes at once run once each", function* (nodes, fixture) {
    const clients = yield* fixture.hostAll(nodes, makeProbeSworm("Ensured"))
    const names = namesUpTo(200)
    const outcomesByClient = yield* Effect.forEach(clients, (client) => client.ensureAll(Probe, toRequests(names)), {
      concurrency: "unbounded"
    })
    for (const outcomes of outcomesByClient) {
      yield* equal(successValuesOf(outcomes), successValuesOf(outcomesByClient[0]!), "what each was told")
    }
    yield* equal(successValuesOf(outcomesByClient[0]!).length, names.length, "how many run")
    for (const name of names) yield* equal(fixture.eventLog.count("serves", name), 1, `copies of "${name}"`)
  }),

  define(3, "many names ended at once are free on all nodes", function* (nodes, fixture) {
    const clients = yield* fixture.hostAll(nodes, makeProbeSworm("Ended"))
    const [onA, onB = onA] = clients
    const names = namesUpTo(200)
    yield* onA.registerAll(Probe, toRequests([...names, "stays"]))
    const outcomes = yield* onB.unregisterAll([...names, "nobody"])
    yield* equal(successValuesOf(outcomes).length, names.length, "how many were ended")
    yield* fails(outcomes.at(-1)!.exit, { _tag: "NotRegistered", name: "nobody" }, "a name that nobody has")
    const secondOutcomes = yield* onB.registerAll(Probe, toRequests(names))
    yield* equal(secondOutcomes.filter(({ exit }) => Exit.isFailure(exit)), [], "names that are not free")
    for (const name of names) yield* equal(fixture.eventLog.count("stopped", name), 1, `ends of "${name}"`)
    for (const client of clients) {
      yield* eventuallyEqual(namesOf(client), [...names, "stays"].sort(), "the names that each node knows")
    }
  })
]
