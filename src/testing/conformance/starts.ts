/**
 * Cases about a process's `init` function: which requests it can make, and what `register` returns if `init` fails or
 * is slow.
 */
import { Deferred, Effect, Fiber } from "effect"
import { check, equal, eventuallyEqual, eventuallyThat, fails, forkNow, show } from "./assertions.ts"
import { childrenOf, group, names, numbered, whereis } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { awaitFoundOnNode, group as groupWithProbes, holderOf, makeProbeSworm, Probe } from "./probeFixture.ts"
import { Counter, Hasty, Starter } from "./sworms.ts"

const define = group("starts")
const defineWithProbes = groupWithProbes("starts")
const ProbeSworm = makeProbeSworm("Starting")

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[P13] an init that fails or dies fails with StartFailed, and nothing is registered",
    function* ([a, b, c]) {
      for (const init of ["fail", "die"] as const) {
        for (const home of [a, b]) {
          const name = `${init}@${home.id}`
          const error = yield* fails(
            a.workers.register(name, Starter, { init, text: "on purpose" }),
            { _tag: "StartFailed", name, node: home.id },
            name
          )
          yield* check(show(error).includes("on purpose"), `the error says why: ${show(error)}`)
          for (const node of [a, b, c]) yield* equal(yield* whereis(node, name), undefined, `${name} on ${node.id}`)
          yield* equal((yield* childrenOf(home)).length, 0, "processes left behind")
        }
      }
      const ref = yield* a.workers.register("fail@a", Counter, { start: 0 })
      yield* equal(yield* whereis(a, "fail@a"), ref, "the name is free for another")
    }
  ),

  define(2, "an init that exceeds the start timeout fails with StartFailed", function* ([a, b]) {
    for (const home of [a, b]) {
      const name = `late@${home.id}`
      yield* fails(a.workers.register(name, Hasty, { millis: 60_000 }), { _tag: "StartFailed", name }, name)
      yield* equal(yield* whereis(a, name), undefined, "whereis")
    }
    yield* a.workers.register("intime", Hasty, { millis: 1 })
  }),

  defineWithProbes(
    3,
    "[P16] [D5] a slow init does not hold up other names, and is not found before it is done",
    function* ([a, b, c], fixture) {
      const gate = yield* Deferred.make<void>()
      const init = (name: string) => name === "slow@b" ? Deferred.await(gate) : Effect.void
      const [onA, onB] = yield* fixture.hostAll([a, b, c], ProbeSworm, { init })
      const slowRegistration = yield* forkNow(onA.register("slow@b", Probe, { start: 0 }))
      yield* fixture.eventLog.awaitCount("acquired", "slow@b", 1)
      const quickNames = ["a", "b", "c"].flatMap((home) => numbered(20, (i) => `quick-${i}@${home}`))
      yield* Effect.forEach(quickNames, (name) => onA.register(name, Probe, { start: 0 }), {
        concurrency: "unbounded",
        discard: true
      })
      yield* equal(yield* holderOf(onB, "slow@b"), undefined, "whereis while its init runs")
      yield* equal(slowRegistration.pollUnsafe(), undefined, "the slow registration, after 60 others")
      yield* Deferred.succeed(gate, undefined)
      yield* Fiber.join(slowRegistration)
      yield* awaitFoundOnNode([onA, onB], "slow@b", "b")
    }
  ),

  define(2, "[P2] [P8] [D5] an init can join a group, call and register", function* ([a, b]) {
    yield* a.workers.register("base@a", Counter, { start: 5 })
    for (const home of ["a", "b"]) {
      yield* a.workers.register(`join@${home}`, Starter, { init: "join", text: `group-${home}` })
      for (const node of [a, b]) {
        yield* eventuallyThat(
          node.workers.running().members(`group-${home}`),
          (refs) => refs[0]?.name === `join@${home}`,
          `${node.id} sees what join@${home} joined`
        )
      }
      yield* a.workers.register(`call@${home}`, Starter, { init: "call", text: "base@a" })
      yield* equal(yield* a.workers.client(Starter, `call@${home}`).Get(), "5", "what init was answered")
      yield* a.workers.register(`register@${home}`, Starter, { init: "register", text: `child-${home}@b` })
      yield* equal(yield* a.counter(`child-${home}@b`).Get(), 3, "what init registered")
    }
  }),

  define(
    2,
    "[D5] an init that registers its own name fails with a typed error instead of waiting for ever",
    function* ([a]) {
      const exit = yield* Effect.exit(
        Effect.timeout(a.workers.register("self@b", Starter, { init: "register", text: "self@b" }), "45 seconds")
      )
      yield* fails(exit, { _tag: "StartFailed" }, "a registration of itself")
      // The case uses `whereisOrRegister`, because the name may be taken: the `register` call inside `init` may have
      // succeeded after the case's own `register` call had failed.
      yield* a.workers.whereisOrRegister("self@b", Counter, { start: 0 })
      yield* eventuallyEqual(a.counter("self@b").Where(), "b", "the name is usable")
    }
  ),

  define(
    2,
    "args that the host can't decode fail with StartFailed, and a type that no node has with Unavailable",
    function* ([a, b]) {
      const request = { sworm: "conformance/Workers", type: "Counter", args: { start: "zero" } }
      for (const home of ["a", "b"]) {
        const name = `undecodable@${home}`
        yield* fails(a.supervisor.start({ ...request, name }), { _tag: "StartFailed" }, name)
        yield* fails(
          a.supervisor.start({ ...request, type: "Nothing", args: {}, name: `typeless@${home}` }),
          { _tag: "Unavailable" },
          "an unknown type"
        )
      }
      yield* equal(yield* names(b), [], "names")
    }
  )
]
