// Nightly only.
// With the default options on gossip, a state in memory survives network partitions and kills.
import { afterAll, assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { listFindings } from "../linearizability/lists.ts"
import { needing, onNode } from "../support/needs.ts"
import { survivors, timeout_ms, waitUntil } from "./harness.ts"
import { Callers } from "./listCallers.ts"
import { named } from "./load.ts"
import { formCluster, hasLogged, Machines } from "./machines.ts"
import { skipIfNotPermitted } from "./namespaces.ts"

const names = named("list", 12)

needing(onNode).live(
  "five nodes on three runtimes stay linearizable through partitions and kills",
  (context) =>
    Effect.gen(function* () {
      const machines = yield* Machines.make(5)
      const nodesOf = (ids: string) => [...ids].map((id) => machines.node(id))
      const callers = new Callers(names, "250 millis")
      const calling = yield* Effect.forEach(yield* machines.startAll(), (node) =>
        Effect.forkScoped(callers.callThrough(node)))
      const restart = Effect.fnUntraced(function* (id: string) {
        calling.push(yield* Effect.forkScoped(callers.callThrough(yield* machines.start(id))))
      })
      const allRunOn = (ids: string) => {
        const since = callers.now()
        const runs = (name: string): boolean =>
          callers.hostsSince(name, since).some((id) => ids.includes(id))
        return waitUntil(`all lists acknowledge appends on ${ids}`, () => names.every(runs))
      }
      /** A list whose node and replica are both cut off waits for them, so only some lists of the minority fail over. */
      const cutOff = Effect.fnUntraced(function* (minority: string, majority: string) {
        const leaving = names.filter((name) => minority.includes(callers.hostsSince(name, 0).at(-1)!))
        machines.split([...minority])
        const since = callers.now()
        yield* waitUntil(
          `${majority} have taken a list over from ${minority}`,
          () => leaving.some((name) => callers.hostsSince(name, since).some((id) => majority.includes(id)))
        )
      })
      const heal = Effect.suspend(() => {
        machines.heal()
        return Effect.andThen(formCluster(nodesOf("abcde")), Effect.suspend(() => allRunOn("abcde")))
      })
      yield* allRunOn("abcde")

      // The minority has the senior. Its other node restarts, which must not make a second majority.
      yield* cutOff("ab", "cde")
      yield* hasLogged(machines.node("a"), /has lost its majority/)
      yield* machines.node("b").kill
      yield* restart("b")
      yield* formCluster(nodesOf("ab"))
      // The voters have shrunk to "c", "d" and "e", so the larger side is now the minority.
      yield* cutOff("abc", "de")
      yield* hasLogged(machines.node("c"), /has lost its majority/)
      yield* heal

      // This partition ends around the time at which a side has to stop.
      machines.split(["d"])
      yield* waitUntil(
        `"d" is suspected`,
        Effect.map(machines.node("e").ask("membership", undefined), (members) =>
          members.some(({ id, status }) =>
            id === "d" && status !== "alive"
          ))
      )
      yield* heal

      // A node of the majority is killed during a partition.
      yield* cutOff("e", "abcd")
      yield* allRunOn("abcd")
      yield* machines.node("a").kill
      yield* allRunOn("bcd")
      yield* restart("a")
      yield* heal

      // Three of five are killed one after another, and the majority shrinks without an operator.
      for (const [victim, rest] of [["c", "abde"], ["d", "abe"], ["e", "ab"]] as const) {
        yield* machines.node(victim).kill
        yield* allRunOn(rest)
        // The failover can end before the voters have changed.
        yield* waitUntil(`"${victim}" has lost its vote`, machines.node("a").ask("hasOutvoted", victim))
      }
      for (const id of "cde") yield* restart(id)
      yield* heal

      callers.stop()
      yield* Fiber.joinAll(calling)
      for (const node of nodesOf("abcde")) yield* Effect.forEach(names, (name) => callers.read(node, name))
      const findings = listFindings(callers.history)
      assert.isEmpty(findings, findings.join("\n"))
    }).pipe(skipIfNotPermitted(context)),
  timeout_ms
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
