// The latest value of a view, read by many, and how much one process shows.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Schema, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Process, SwormError, View } from "@sworm/sworm"
import { LatestValue } from "../../../../src/process/views/latestValue.ts"
import { PublishedViews } from "../../../../src/process/views/publishedViews.ts"
import { monotonicMs } from "../../../../src/util/time/clocks.ts"
import { openStream } from "../../../../src/util/effect/openStream.ts"
import { applyFrame, type ViewFrame } from "../../../../src/model/schemas/viewFrame.ts"

/** Begins to read frames into a list. */
const read = Effect.fnUntraced(function* (latest: LatestValue, everyMs: number) {
  const frames: Array<ViewFrame> = []
  const take = (frame: ViewFrame) => Effect.sync(() => void frames.push(frame))
  yield* Effect.forkChild(Stream.runForEach(Stream.fromPull(Effect.succeed(latest.frames(everyMs))), take))
  yield* TestClock.adjust(0)
  return frames
})

const latestValue = (isJson = true) =>
  Effect.map(Clock.Clock, (clock) => new LatestValue({ nowMs: monotonicMs(clock), isJson }))

const players = (x: number) => Array.from({ length: 100 }, (_, n) => ({ name: `player ${n}`, x: n === 7 ? x : 0 }))

describe("the latest value of a view", () => {
  it.effect("is sent in full first, and then as a patch against the reader's last frame", () =>
    Effect.gen(function* () {
      const latest = yield* latestValue()
      latest.set(players(0))
      const [fast, slow] = [yield* read(latest, 20), yield* read(latest, 1000)]
      for (const x of [1, 2, 3]) {
        latest.set(players(x))
        yield* TestClock.adjust(100)
      }
      assert.strictEqual(fast.length, 4)
      assert.strictEqual(slow.length, 1)
      yield* TestClock.adjust(1000)
      for (const frames of [fast, slow]) {
        assert.deepStrictEqual(frames[0], { all: players(0) })
        for (const frame of frames.slice(1)) assert.strictEqual("patch" in frame && frame.patch.length, 1)
        assert.deepStrictEqual(frames.reduce<Schema.Json | undefined>(applyFrame, undefined), players(3))
      }
    }))

  it.effect("is sent in full if that is shorter than a patch, and not at all if unchanged", () =>
    Effect.gen(function* () {
      const latest = yield* latestValue()
      const lines = Array.from({ length: 100 }, (_, n) => `line ${n}`)
      latest.set(lines)
      const frames = yield* read(latest, 20)
      latest.set([...lines])
      yield* TestClock.adjust(100)
      assert.strictEqual(frames.length, 1)
      // every line moves up
      latest.set([...lines.slice(1), "line 100"])
      yield* TestClock.adjust(100)
      assert.deepStrictEqual(frames[1], { all: [...lines.slice(1), "line 100"] })
    }))

  it.effect("is encoded once for all readers that have the same previous value", () =>
    Effect.gen(function* () {
      const latest = yield* latestValue()
      latest.set(players(0))
      const all = yield* Effect.all([read(latest, 20), read(latest, 20), read(latest, 20)])
      latest.set(players(1))
      yield* TestClock.adjust(100)
      for (const frames of all) assert.strictEqual(frames[1], all[0]![1])
    }))

  it.effect("is encoded less often if that takes long, however many readers there are", () =>
    Effect.gen(function* () {
      let nowMs = 0
      let encoded = 0
      const latest = new LatestValue({
        nowMs: () => nowMs,
        isJson: true,
        refresh: () => {
          nowMs += 50
          latest.set(++encoded)
        }
      })
      const pass = (millis: number) =>
        Effect.andThen(Effect.sync(() => void (nowMs += millis)), TestClock.adjust(millis))
      latest.expire()
      const all = [yield* read(latest, 20)]
      yield* pass(100)
      all.push(yield* read(latest, 20))
      latest.expire()
      yield* pass(300)
      assert.deepStrictEqual([encoded, ...all.map(({ length }) => length)], [1, 1, 1])
      yield* pass(100)
      assert.deepStrictEqual([encoded, ...all.map(({ length }) => length)], [2, 2, 2])
      // a new reader sees what was changed before it began
      latest.expire()
      assert.deepStrictEqual(yield* read(latest, 20), [{ all: 3 }])
    }))

  it.effect("is always sent in full if it may not be JSON, since dates and bytes can't be compared", () =>
    Effect.gen(function* () {
      const latest = yield* latestValue(false)
      const at = (ms: number) => ({ at: new Date(ms) }) as unknown as Schema.Json
      latest.set(at(0))
      const frames = yield* read(latest, 20)
      latest.set(at(1))
      yield* TestClock.adjust(100)
      assert.deepStrictEqual(frames, [{ all: at(0) }, { all: at(1) }])
    }))
})

describe("a process", () => {
  const Game = Process.make("Game", { state: Schema.Int, protocol: [] })
  const Turn = View.of(Game, "Turn", Schema.Int, (turn) => turn)

  it("can't have two views with the same name, since one could show what the other hides", () => {
    const declare = () => View.of(Game, "Turn", Schema.Unknown, (turn) => turn)
    assert.throws(declare, SwormError.InvalidInput, /"Game" has a view "Turn" already/)
  })

  it.effect("serves a view to at most 1,024 nodes, and rejects further nodes", () =>
    Effect.gen(function* () {
      const process = { name: "one", nowMs: () => 0, shownState: () => () => 5 }
      const views = new PublishedViews(process, () => {}, (run) => run())
      const open = openStream((onEnd) => views.open(Turn, 20, onEnd))
      const readers = yield* Effect.forEach(
        Array.from({ length: 1024 }),
        () => Effect.forkChild(Stream.runDrain(open), { startImmediately: true })
      )
      const refused = yield* Effect.flip(Stream.runDrain(open))
      assert.strictEqual(refused.reason, "MailboxFull")
      yield* Fiber.interrupt(readers[0]!)
      assert.deepStrictEqual(yield* Stream.runCollect(Stream.take(open, 1)), [{ all: 5 }])
      yield* Fiber.interruptAll(readers)
      assert.isTrue(views.isUnused)
    }))
})
