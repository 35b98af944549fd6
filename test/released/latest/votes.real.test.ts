// A sworm with `keepMajority` runs on nodes of the latest release and of this version.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { makeNetwork } from "../../cluster/proxy.ts"
import { failureOf } from "../banks.ts"
import { cutOff, forget, formCluster, seesEviction, seesStatus, startCluster, startLibrary } from "../libraries.ts"
import { latest } from "../version.ts"

const sworm = "Majority"
const versionOf = (id: string) => id === "old" ? latest : "today"

describe(`beside a node of ${latest},`, { timeout: timeout_ms }, () => {
  it.live.each(["joins later", "was cut off"] as const)(
    "`sworm forget` reaches a node that %s, through the old node alone",
    (how) =>
      Effect.gen(function* () {
        // The dead nodes have the lowest ids, so "old" and "learner" lose the tie unless the votes are gone.
        const ids = ["dead-1", "dead-2", "evictor", "old"] as const
        const network = yield* makeNetwork([...ids, "learner"])
        const nodes = yield* startCluster(ids, (id) => ({ sworm, network, version: versionOf(id) }))
        const [first, second, evictor, old] = nodes
        const startLearner = startLibrary("learner", { sworm, network, beside: [old] })
        const member = how === "was cut off" ? yield* startLearner : undefined
        if (member !== undefined) {
          yield* formCluster([...nodes, member])
          cutOff(network, member.id, ids)
        }
        for (const node of [first, second]) yield* node.kill
        for (const { id } of [first, second]) {
          for (const node of member === undefined ? [old] : [old, member]) yield* seesStatus(node, id, "dead")
          yield* forget(evictor, id)
          yield* seesEviction(old, id)
        }
        // The old node could otherwise relay the evictor's own frames.
        yield* evictor.terminate
        yield* seesStatus(old, evictor.id, "left")

        network.heal()
        const learner = member ?? (yield* startLearner)
        for (const { id } of [first, second]) yield* seesStatus(learner, id, "dead")
        yield* formCluster([old, learner])
        const name = "book@learner"
        assert.strictEqual(yield* learner.ask("register", { name }), "learner")
        assert.strictEqual(yield* old.ask("append", { name, line: "one" }), 1)
      })
  )

  it.live.each(["old", "new"] as const)(
    "only the majority continues after an eviction, if the node %s is cut off",
    (id) =>
      Effect.gen(function* () {
        const ids = ["a", "new", "old", "stopped"] as const
        const network = yield* makeNetwork(ids)
        const nodes = yield* startCluster(ids, (id) => ({ sworm, network, version: versionOf(id) }))
        const [a, , , stopped] = nodes
        const minority = nodes[ids.indexOf(id)]!
        const name = `book@${id}`
        assert.strictEqual(yield* a.ask("register", { name }), id)
        yield* stopped.kill
        yield* forget(a, stopped.id)
        yield* seesEviction(minority, stopped.id)
        assert.strictEqual((yield* minority.ask("read", { name })).node, id)

        cutOff(network, id, ids)
        // A book has no replicas, so only the quorum can keep the first instance from responding.
        yield* waitUntil("the majority runs the process", Effect.isSuccess(a.ask("read", { name })))
        assert.strictEqual(yield* failureOf(minority.ask("read", { name })), "Timeout")
        assert.strictEqual(yield* a.ask("append", { name, line: "in the majority" }), 1)

        network.heal()
        yield* formCluster(nodes.slice(0, 3))
        assert.deepStrictEqual((yield* minority.ask("read", { name })).lines, ["in the majority"])
      })
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
