// Nightly only.
// A durable process with `run` starts by itself when its only node restarts on a SQLite file.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { hasBegunRuns, hasLogged, restartUntilQuarantine, startLibrary } from "../../cluster/library/libraries.ts"
import { newFile } from "./support.ts"

const used = { name: "used", type: "Feed" } as const
const unused = { name: "unused", type: "Feed" } as const

/** Starts a node with two feeds, of which one has handled a call. */
const startWithFeeds = Effect.gen(function* () {
  const options = { sworm: "Durable", setup: { database: yield* newFile } } as const
  const node = yield* startLibrary("first", options)
  for (const feed of [used, unused]) yield* node.ask("register", feed)
  yield* node.ask("append", { ...used, line: "before" })
  return { node, options }
})

describe("on a SQLite file, a durable process with `run`", { timeout: timeout_ms }, () => {
  it.live.each(["terminate", "kill"] as const)(
    "resumes with its state after each restart: %s",
    (end) =>
      Effect.gen(function* () {
        let { node, options } = yield* startWithFeeds
        for (const id of ["second", "third"]) {
          yield* node[end]
          node = yield* startLibrary(id, options)
          yield* hasBegunRuns(node, ["unused", "used"])
        }
        assert.deepStrictEqual(yield* node.ask("read", used), { node: "third", lines: ["before"], bytes: 0, timers: 0 })
      })
  )

  it.live("ends in quarantine if its `run` kills the node, and the other processes resume", () =>
    Effect.gen(function* () {
      const { node, options } = yield* startWithFeeds
      yield* node.terminate
      const survivor = yield* restartUntilQuarantine("later", { ...options, lethalFeed: used.name })
      yield* hasLogged(survivor, /^"used" of "Durable" is in quarantine.* its run/)
      yield* hasBegunRuns(survivor, ["unused"])
      assert.strictEqual(yield* survivor.ask("append", { ...used, line: "in quarantine" }), 2)
    }))
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
