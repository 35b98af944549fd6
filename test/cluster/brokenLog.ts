/** The scenario of a node whose log can't be written. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { settle } from "./checkers.ts"
import { launch, seeEachOther, type Spawning, start, type TestNode, three, waitUntil } from "./harness.ts"
import { History } from "./history.ts"
import { named, populate } from "./load.ts"
import { freeAddress, listens } from "./proxy.ts"

const names = named("name", 30)
const LINES = 500
const MUTE = "mute"

/**
 * Starts a node that logs warnings from the start, because no program listens at its seed, and breaks its log output by
 * `spoil`. Then a second node starts at the seed, registers processes on the first, makes them write to the log, and
 * checks that they still answer.
 */
export const serves = Effect.fnUntraced(function* (
  index: 0 | 1 | 2,
  spawning: Spawning,
  spoil: (node: TestNode) => Effect.Effect<void>
) {
  const history = new History()
  const [seed, listen] = [yield* freeAddress, yield* freeAddress]
  const mute = yield* launch(three[index], { id: MUTE, logs: "console", listen, join: [seed], redialMs: 300 }, spawning)
  yield* spoil(mute)
  yield* waitUntil(`${three[index].name} with such a log listens`, listens(listen))
  const host = yield* start(three[(index + 1) % 3]!, { id: "host", listen: seed })
  const isIn = Effect.map(
    host.ask("membership", {}),
    (members) => members.some(({ id, status, synced }) => id === MUTE && status === "alive" && synced)
  )
  yield* waitUntil(`${three[index].name} with such a log has joined`, isIn)
  yield* populate(host, history, names)
  const refs = yield* settle([host], history, { mute: [MUTE] })
  const there = refs.filter(({ node }) => node === MUTE).map(({ name }) => name)
  assert.isAbove(there.length, 0)
  for (let round = 0; round < 3; round++) {
    const answers = yield* host.ask("chat", { names: there.slice(0, 5), lines: LINES })
    assert.deepStrictEqual(new Set(answers), new Set([MUTE]))
  }
  yield* populate(host, history, named("after", 10))
  const after = yield* settle([host], history, { mute: [MUTE] })
  assert.deepStrictEqual(after.filter(({ name }) => names.includes(name)), refs)
  assert.deepStrictEqual(yield* mute.terminate, { code: 0, signal: null })
  yield* seeEachOther([host])
  const left = yield* settle([host], history)
  assert.lengthOf(left, refs.length + 10)
})
