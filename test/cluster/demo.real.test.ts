// Nightly only.
// The demo as users start it: its output, its end, and that it leaves no processes behind. It starts processes on all
// three runtimes, so one run suffices.
import { afterAll, assert, describe } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { currentRuntimeName, findRuntime } from "../../scripts/runtimes.ts"
import { needing, onNode } from "../support/needs.ts"
import { childrenOf, type Ended, hasProc, isAlive, note, survivors, timeout_ms, waitUntil } from "./harness.ts"

const script = fileURLToPath(new URL("../../examples/flights/demo.ts", import.meta.url))

interface Demo {
  readonly pid: number
  readonly stdout: () => string
  readonly stderr: () => string
  readonly over: () => Ended | undefined
}

const killsAsOnWindows = new URL("../support/killsAsOnWindows.mjs", import.meta.url).href

/** Starts the demo in a process group of its own, as a shell does. Its signals kill its nodes, as on Windows. */
const startDemo = (...args: ReadonlyArray<string>): Effect.Effect<Demo, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync((): Demo => {
      const runtime = findRuntime(currentRuntimeName)!
      const child = spawn(runtime.command, ["--import", killsAsOnWindows, ...runtime.argsFor(script, args)], {
        stdio: ["ignore", "pipe", "pipe"],
        detached: true
      })
      let stdout = ""
      let stderr = ""
      let over: Ended | undefined
      child.stdout.setEncoding("utf8").on("data", (text: string) => void (stdout += text))
      child.stderr.setEncoding("utf8").on("data", (text: string) => void (stderr += text))
      child.once("close", (code, signal) => void (over = { code, signal }))
      note(child.pid!)
      return { pid: child.pid!, stdout: () => stdout, stderr: () => stderr, over: () => over }
    }),
    ({ over, pid }) =>
      Effect.sync(() => {
        if (over() !== undefined) return
        // each of them may end by itself between being looked up and being killed
        for (const child of hasProc ? [...childrenOf(pid), pid] : [pid]) {
          try {
            process.kill(child, "SIGKILL")
          } catch (error) {
            if ((error as { readonly code?: string }).code !== "ESRCH") throw error
          }
        }
      }).pipe(Effect.andThen(Effect.ignore(waitUntil("the demo is gone", () => over() !== undefined))))
  )

const endOf = (demo: Demo) => waitUntil("the demo has ended", demo.over, "240 seconds")

/** The one line of JSON on stdout. */
const resultOf = (demo: Demo): Record<string, unknown> => {
  const lines = demo.stdout().split("\n")
  assert.lengthOf(lines, 2, "one line")
  assert.strictEqual(lines[1], "", "one line, ended")
  return JSON.parse(lines[0]!)
}

/** The result and the log. */
const reportOf = (demo: Demo): string => demo.stdout() + demo.stderr()

/** The three nodes of the demo. */
const nodesOf = (demo: Demo) =>
  waitUntil("the demo has started its three nodes", () => {
    const children = childrenOf(demo.pid)
    return children.length >= 3 && children
  }).pipe(Effect.tap((children) => Effect.sync(() => children.forEach(note))))

describe("the demo", () => {
  needing(onNode).live("says what it does and what the result shows, and prints no log", () =>
    Effect.gen(function* () {
      const demo = yield* startDemo("--records", "2000")
      assert.strictEqual((yield* endOf(demo)).code, 0, reportOf(demo))
      assert.match(demo.stderr(), /^This demo counts 2,000 real flights .*\n(.+\n)+\n( +[\d,]+ flights: .+\n)+$/)
      assert.include(demo.stdout(), "No call failed, and all 1,425 totals are exact")
    }), timeout_ms)

  needing(onNode).live(
    "prints one line with --json: a node is killed, and nothing that was acknowledged is lost",
    () =>
      Effect.gen(function* () {
        const records = 20_000
        const demo = yield* startDemo("--json")
        const { code } = yield* endOf(demo)
        const { moved, perSecond, processes, repeatedCalls, seconds, snapshotBytes, snapshots, ...rest } = resultOf(
          demo
        )
        assert.strictEqual(code, 0, reportOf(demo))
        assert.deepStrictEqual(rest, {
          records,
          nodes: 3,
          joined: 1,
          killed: 1,
          failedCalls: 0,
          wrongTotals: 0,
          lostState: 0,
          notAlive: 0
        })
        for (const number of [moved, perSecond, processes, seconds, snapshotBytes]) assert.isAbove(Number(number), 0)
        assert.isAtLeast(Number(repeatedCalls), 0)
        // Each process has changed, but the calls to a busy airport share their snapshots.
        assert.isAtLeast(Number(snapshots), Number(processes))
      }),
    timeout_ms
  )

  const withProc = { isMet: hasProc, otherwise: "no /proc to look for child processes" }

  needing(onNode, withProc).live("leaves no child process when it is interrupted", () =>
    Effect.gen(function* () {
      const demo = yield* startDemo("--json")
      const children = yield* nodesOf(demo)
      process.kill(demo.pid, "SIGINT")
      assert.deepStrictEqual(yield* endOf(demo), { code: 130, signal: null })
      assert.deepStrictEqual(children.filter(isAlive), [])
      assert.strictEqual(demo.stdout(), "")
    }), timeout_ms)

  needing(onNode, withProc).live(
    "leaves no child process when it is interrupted together with its nodes, as by Ctrl-C",
    () =>
      Effect.gen(function* () {
        const demo = yield* startDemo("--json")
        const children = yield* nodesOf(demo)
        yield* waitUntil("it replays", () => /flights: (counting|node-4 joins)/.test(demo.stderr()))
        process.kill(-demo.pid, "SIGINT")
        assert.deepStrictEqual(yield* endOf(demo), { code: 130, signal: null })
        assert.deepStrictEqual(children.filter(isAlive), [])
      }),
    timeout_ms
  )

  needing(onNode, withProc).live("makes its nodes leave when it is killed", () =>
    Effect.gen(function* () {
      const demo = yield* startDemo("--json")
      const children = yield* nodesOf(demo)
      process.kill(demo.pid, "SIGKILL")
      yield* waitUntil("no child is left", () => !children.some(isAlive))
    }), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
