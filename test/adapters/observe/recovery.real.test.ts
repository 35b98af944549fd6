// Nightly only.
// An operator repairs a cluster of real processes with `sworm doctor`, `sworm forget` and `sworm return`.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { freeAddress } from "../../cluster/proxy.ts"
import { becomes } from "../../cluster/wait.ts"
import {
  forget,
  hasLogged,
  outputOf,
  restartUntilQuarantine,
  startCluster,
  startLibrary
} from "../../cluster/library/libraries.ts"
import type { Title } from "../../cluster/library/library.ts"
import { newFile } from "../setup/support.ts"

const LOSS = /"Majority" has lost its majority, and runs no process on "c", which can't reach "a", "b"/
const ADVICE = "Run sworm forget only for a node whose machine you have confirmed as stopped"
const WARNING = /This side now has a majority, and starts the processes of "Majority"\. .* second instances/

/** Freezes two of three nodes for good, since a kill on this machine would be proved. Waits until the third logs the loss. */
const loseMajority = Effect.gen(function* () {
  const [a, b, c] = yield* startCluster(["a", "b", "c"], () => ({ sworm: "Majority" }))
  const name = "book@c"
  yield* c.ask("register", { name })
  yield* c.ask("append", { name, line: "before" })
  yield* Effect.all([a.freeze, b.freeze], { concurrency: "unbounded" })
  assert.include(yield* hasLogged(c, LOSS), ADVICE)
  return { c, hasResumed: Effect.map(c.ask("append", { name, line: "after" }), (n) => assert.strictEqual(n, 2)) }
})

describe("with two of three nodes lost,", { timeout: timeout_ms }, () => {
  it.live("`sworm doctor` names them, and only the eviction that restores the majority warns", () =>
    Effect.gen(function* () {
      const { c, hasResumed } = yield* loseMajority
      const reportsLoss = Effect.map(c.sworm("doctor", "--json"), ({ out }) => out.includes("QuorumLost"))
      const { code, out } = yield* c.sworm("doctor")
      assert.match(out, LOSS)
      assert.include(out.toLowerCase(), ADVICE.toLowerCase())
      assert.notStrictEqual(code, 0)
      assert.isTrue(yield* reportsLoss)
      // "c" loses the tie against "b", so the first eviction is not enough.
      assert.notInclude(yield* forget(c, "a"), "Warning")
      assert.match(yield* forget(c, "b"), WARNING)
      yield* hasResumed
      assert.notInclude(yield* forget(c, "b"), "Warning")
      yield* waitUntil(
        "the doctor no longer reports the condition",
        Effect.map(reportsLoss, (isReported) => !isReported)
      )
    }))

  it.live("`sworm forget --json` lists the sworms that have gained a majority", () =>
    Effect.gen(function* () {
      const { c, hasResumed } = yield* loseMajority
      assert.deepStrictEqual(JSON.parse(yield* forget(c, "b", "--json")), { done: true })
      const { warning, ...rest } = JSON.parse(yield* forget(c, "a", "--json")) as { readonly warning: string }
      assert.deepStrictEqual(rest, { done: true, gainedQuorum: ["Majority"] })
      assert.match(warning, WARNING)
      yield* hasResumed
    }))
})

it.live(
  "`sworm return` gives back a send that kills its node, and fails for a process that is not in quarantine",
  () =>
    Effect.gen(function* () {
      const [sworm, database] = ["Durable", yield* newFile] as const
      // The operator's node doesn't host the sworm, so it survives, and has to pass the command on to the host.
      const operator = yield* startLibrary("operator", { sworm, role: "client", setup: { database }, beside: [] })
      const options = { sworm, setup: { database, listen: yield* freeAddress }, beside: [operator] }
      const first = yield* startLibrary("host", options)
      const failsToReturn = (name: string) =>
        Effect.map(operator.sworm("return", name), ({ code, err }) => {
          assert.include(err, "it is not in quarantine")
          assert.notStrictEqual(code, 0)
        })
      yield* operator.ask("register", { name: "receiver" })
      yield* failsToReturn("receiver")

      // The node can die before it responds.
      yield* Effect.ignore(first.ask("send", { from: "author", to: "receiver", lines: ["before", "poison", "after"] }))
      assert.strictEqual((yield* first.ended).signal, "SIGKILL")
      const host = yield* restartUntilQuarantine("host", options)
      yield* hasLogged(host, /"receiver" .* a send from "author" .*message "Note".* sworm return gives that send back/)
      yield* failsToReturn("author")

      assert.match(yield* outputOf(operator, "return", "receiver"), /"receiver" has returned a send from "author"/)
      const linesOf = (title: Title) => Effect.map(host.ask("read", title), ({ lines }) => lines)
      yield* becomes("the other sends have arrived", linesOf({ name: "receiver" }), ["before", "after"])
      yield* becomes("the send has returned", linesOf({ name: "author", type: "Author" }), [
        '{"line":"poison"} Crashed'
      ])
      yield* failsToReturn("receiver")
    }),
  timeout_ms
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
