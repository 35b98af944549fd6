/** Cases about durable names after the loss of all nodes. */
import { Effect, Exit, Option } from "effect"
import { check, equal, eventuallyEqual, fails } from "./assertions.ts"
import type { CaseBody } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Journal, makeJournalSworm } from "./journals.ts"
import { FAILOVER_TIMEOUT_MS, groupWithJournals, type JournalFixture } from "./journalFixture.ts"

const define = groupWithJournals("durable names", makeJournalSworm("Durable", { durable: true }), {
  needsStores: true
})

/**
 * Returns a case that kills or stops all nodes and starts new ones. The case then calls one durable process by its
 * name, one by its alias, and one through its group.
 */
const makeRestartCase = (how: "kill" | "stop"): CaseBody<JournalFixture> =>
  function* ([a, b], fixture) {
    const names = ["called@a", "aliased@b", "member@b"]
    for (const name of names) {
      yield* fixture.on(a).register(name, Journal, { title: `title of ${name}` }, { metadata: { about: name } })
      yield* fixture.on(b).alias(`alias of ${name}`, name)
      yield* fixture.call(a, name, (journal) => journal.Join({ group: `group of ${name}` }))
      yield* fixture.write(a, name, "first")
      yield* fixture.write(b, name, "second")
    }
    const [x, y] = yield* fixture.restart(how)
    const lines = ["first", "second"]
    yield* equal(yield* fixture.read(x, "called@a"), lines, "the state, by its name")
    yield* equal(yield* fixture.read(y, "alias of aliased@b"), lines, "the state, by its alias")
    const results = yield* fixture.on(y).multicall(Journal, "group of member@b", "Read", undefined, {
      timeout: FAILOVER_TIMEOUT_MS
    })
    yield* equal(results.map(({ ref }) => ref.name), ["member@b"], "the members of its group")
    if (fixture.cluster.reliable) yield* equal(results[0]!.exit, Exit.succeed(lines), "the state, by its group")
    for (const name of names) {
      yield* equal(yield* fixture.write(y, name, "first"), 1, "the answer to a repeated key")
      yield* equal(yield* fixture.write(x, name, "third"), 3, "the answer to a new key")
      yield* equal(yield* fixture.call(x, name, (journal) => journal.Title()), `title of ${name}`, "its args")
      yield* eventuallyEqual(
        Effect.map(
          fixture.on(x).running().entry(name),
          Option.map(({ groups, metadata, names }) => ({ groups, metadata, names }))
        ),
        Option.some({ groups: [`group of ${name}`], metadata: { about: name }, names: [name, `alias of ${name}`] }),
        "its entry"
      )
    }
  }

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "a durable name outlives the crash of all nodes, with its state, args, metadata, groups, aliases and keyed answers",
    makeRestartCase("kill"),
    { needs: ["kill"] }
  ),

  define(2, "a durable name outlives the shutdown of all nodes, with all that it has", makeRestartCase("stop")),

  define(
    2,
    "timers of durable names fire after the crash of all nodes, without a call, and commit once",
    function* ([a, b], fixture) {
      // `hold` blocks the handlers of both timers, so that neither turn commits before the nodes are killed.
      yield* fixture.hold("waiting", [a, b])
      const runningHold = yield* fixture.hold("running", [a, b])
      for (const [line, millis] of [["running", 200], ["waiting", 1000]] as const) {
        yield* fixture.register(a, `${line}@a`)
        yield* fixture.call(a, `${line}@a`, (journal) => journal.NoteAfter({ line, millis }))
        yield* runningHold.reached
      }
      const [x, y] = yield* fixture.restart("kill")
      for (const line of ["running", "waiting"]) yield* fixture.eventLog.awaitCount("acquired", `${line}@a`, 2)
      for (const line of ["running", "waiting"]) {
        yield* fixture.awaitLines(x, `${line}@a`, [line])
        // A further timer appends the line "last". If the first timer had fired twice, its line would appear twice
        // before "last".
        yield* fixture.call(y, `${line}@a`, (journal) => journal.NoteAfter({ line: "last", millis: 50 }))
        yield* fixture.awaitLines(y, `${line}@a`, [line, "last"])
      }
    },
    { needs: ["kill"] }
  ),

  define(
    2,
    "a durable name that has ended stays ended after the crash of all nodes, and its next registration starts afresh",
    function* ([a, b], fixture) {
      const names = ["unregistered@a", "stopped@b"]
      for (const name of [...names, "kept"]) {
        yield* fixture.register(a, name)
        yield* fixture.on(a).alias(`alias of ${name}`, name)
        yield* fixture.write(a, name, "first")
        yield* fixture.write(a, name, "second")
      }
      yield* fixture.on(b).unregister("unregistered@a")
      // `Close` deletes the process, so a retry of the call would fail. On an unreliable network, the call is therefore
      // made on the process's own node, where the response can't be lost.
      yield* fixture.call(fixture.cluster.reliable ? a : b, "stopped@b", (journal) => journal.Close())
      const [x, y] = yield* fixture.restart("kill")
      yield* equal(yield* fixture.read(x, "kept"), ["first", "second"], "the name that has not ended")
      for (const name of names) {
        yield* fails(fixture.read(x, name), { code: "NotRegistered" }, `a call to "${name}"`)
        yield* fails(fixture.read(y, `alias of ${name}`), { code: "NotRegistered" }, "a call to its alias")
        yield* equal(fixture.eventLog.count("acquired", name), 1, "its starts")
        yield* fixture.register(y, name)
        yield* equal(yield* fixture.write(x, name, "third"), 1, "the length of the new journal")
      }
      yield* equal(yield* fixture.write(x, "unregistered@a", "second"), 2, "a key that unregister has erased")
      yield* fails(fixture.write(x, "stopped@b", "second"), { code: "KeyReused" }, "a key of the stopped process")
    },
    { needs: ["kill"] }
  ),

  define(
    2,
    "register of a durable name is NameTaken after the crash of all nodes, and ensure finds the process that was there",
    function* ([a], fixture) {
      const names = ["registered@a", "found@b", "ensured@a"]
      for (const name of names) {
        yield* fixture.register(a, name)
        yield* fixture.write(a, name, "first")
      }
      const [x, y] = yield* fixture.restart("kill")
      const args = { title: "another" }
      yield* fails(fixture.on(x).register("registered@a", Journal, args), { _tag: "NameTaken" }, "register")
      yield* fixture.on(y).whereisOrRegister("found@b", Journal, args)
      const ensuredClient = fixture.on(y).ensure(Journal, "ensured@a", args, { timeout: FAILOVER_TIMEOUT_MS })
      yield* check((yield* fixture.cluster.retry(ensuredClient.Read())).length === 1, "ensure finds the state")
      for (const name of names) {
        yield* equal(yield* fixture.call(x, name, (journal) => journal.Title()), name, "its args")
        yield* equal(yield* fixture.read(y, name), ["first"], "its state")
      }
    },
    { needs: ["kill"] }
  )
]
