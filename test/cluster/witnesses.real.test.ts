// Nightly only.
// With the default options on gossip, votes follow the nodes that stay, so ordinary operations need no operator.
import { afterAll, assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { listFindings } from "../linearizability/lists.ts"
import { needing, onNode } from "../support/needs.ts"
import { survivors, timeout_ms, waitUntil } from "./harness.ts"
import { Callers } from "./listCallers.ts"
import { named } from "./load.ts"
import { hasLogged, Machines, type Role } from "./machines.ts"
import { skipIfNotPermitted } from "./namespaces.ts"

const names = named("list", 12)

needing(onNode).live(
  "five nodes stay linearizable through a drain, a kill during a leave, and a partition with a witness",
  (context) =>
    Effect.gen(function* () {
      const machines = yield* Machines.make(5)
      const callers = new Callers(names, "1 second")
      const calling: Array<Fiber.Fiber<void>> = []
      const start = Effect.fnUntraced(function* (ids: string, role: Role) {
        for (const id of ids) {
          calling.push(yield* Effect.forkScoped(callers.callThrough(yield* machines.start(id, role))))
        }
      })
      /** Waits until all lists run on these nodes, and each of the nodes runs a list. */
      const allRunOn = (ids: string) => {
        const since = callers.now()
        return waitUntil(`all lists acknowledge appends on ${ids}`, () => {
          const hosts = names.map((name) => callers.hostsSince(name, since).at(-1))
          return hosts.every((id) => id !== undefined && ids.includes(id)) && [...ids].every((id) => hosts.includes(id))
        })
      }
      const hasOutvoted = (observer: string, id: string) =>
        waitUntil(`"${id}" has lost its vote`, machines.node(observer).ask("hasOutvoted", id))

      // "a" has joined before all hosts, so it may be a witness.
      yield* start("a", "client")
      yield* start("bcde", "host")
      yield* allRunOn("bcde")

      // With their votes, the two oldest of four hosts would take the majority with them.
      for (const id of "bc") {
        const { duties, left } = yield* machines.node(id).ask("drain", undefined)
        assert.deepStrictEqual({ duties, left }, { duties: [], left: 0 })
      }
      yield* Effect.all([machines.node("b").kill, machines.node("c").kill], { concurrency: "unbounded" })
      yield* allRunOn("de")

      // The oldest host is killed while the second oldest leaves.
      yield* start("bc", "host")
      yield* allRunOn("bcde")
      yield* machines.node("e").ask("beginWork", undefined)
      const leaving = yield* Effect.forkScoped(machines.node("e").terminate)
      yield* waitUntil(
        `"e" is leaving`,
        Effect.map(machines.node("b").ask("membership", undefined), (members) =>
          !members.some(({ id, status }) => id === "e" && status === "alive"))
      )
      yield* machines.node("d").kill
      yield* Fiber.join(leaving)
      yield* allRunOn("bc")
      yield* hasOutvoted("c", "d")

      // The older host is cut off with two clients that are too young to vote. The witness decides for the smaller side.
      yield* start("de", "client")
      machines.split(["b", "d", "e"])
      yield* allRunOn("c")
      yield* hasLogged(machines.node("b"), /has lost its majority/)
      machines.heal()
      yield* allRunOn("bc")

      callers.stop()
      yield* Fiber.joinAll(calling)
      for (const id of machines.ids) {
        yield* Effect.forEach(names, (name) =>
          callers.read(machines.node(id), name))
      }
      const findings = listFindings(callers.history)
      assert.isEmpty(findings, findings.join("\n"))
    }).pipe(skipIfNotPermitted(context)),
  timeout_ms
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
