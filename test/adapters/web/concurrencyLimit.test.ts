// The limit of a live query's runs, against a model in which time is only a number.
import { assert, describe, it } from "@effect/vitest"
import { ConcurrencyLimit, type MeasuringRound } from "../../../adapters/web/concurrencyLimit.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"

const TIMEOUT_MS = 5000

/** Returns the duration of a run that begins with this many runs in flight, or `undefined` if the run fails. */
type Source = (inFlight: number) => number | undefined

/** In a full pool, each run also waits for its share of the other runs. */
const pool = (size: number, ms: number): Source => (inFlight) => ms * Math.max(1, inFlight / size)

/** Names that each want to run again as soon as their run has ended. */
class Load {
  readonly #limit = new ConcurrencyLimit(TIMEOUT_MS)
  readonly #runs: Array<{ endMs: number; durationMs: number | undefined; round: MeasuringRound | undefined }> = []
  #nowMs = 0
  timeoutCount = 0

  /** Lets this many runs end, and returns the limit that applied after each of them. */
  run(count: number, source: Source, names = 200): Array<number> {
    const [limit, runs] = [this.#limit, this.#runs]
    return Array.from({ length: count }, () => {
      while (runs.length < Math.min(names, limit.value)) {
        const inFlight = runs.length + 1
        const [ms, round] = [source(inFlight), limit.onStart(this.#nowMs, inFlight, names - inFlight)]
        const endMs = this.#nowMs + Math.min(ms ?? 1, TIMEOUT_MS)
        const durationMs = ms !== undefined && ms > TIMEOUT_MS ? Infinity : ms
        runs.splice(runs.findLastIndex((run) => run.endMs <= endMs) + 1, 0, { endMs, durationMs, round })
      }
      const { durationMs, endMs, round } = runs.shift()!
      if (durationMs === Infinity) this.timeoutCount++
      limit.onEnd(this.#nowMs = endMs, round, durationMs)
      return limit.value
    })
  }

  /** Returns the limit that applies most of the time, once it has adapted to a source. */
  settle(source: Source, names?: number): number {
    this.run(1000, source, names)
    return this.run(1000, source, names).sort((a, b) => a - b)[500]!
  }
}

const assertBetween = (value: number, min: number, max: number, what = ""): void =>
  assert.isTrue(min <= value && value <= max, `${value} is not between ${min} and ${max} ${what}`)

describe("the limit of a query's runs", () => {
  it.each<readonly [string, ReadonlyArray<Source>, min: number, max: number]>([
    ["admits all names of a source without a pool", [() => 300], 200, Infinity],
    ["admits all names of a slow source without a pool", [() => 4000], 200, Infinity],
    ["stays near the size of a pool", [pool(30, 300)], 15, 60],
    ["falls below its initial value for a single connection", [pool(1, 300)], 2, 2],
    ["ignores a slowdown of a few milliseconds", [pool(50, 1)], 200, Infinity],
    ["falls when the pool shrinks", [pool(100, 100), pool(10, 100)], 5, 20],
    ["rises when the pool grows", [pool(10, 100), pool(100, 100)], 50, 200],
    ["stays high when a source without a pool becomes slower", [() => 20, () => 2000], 200, Infinity],
    ["falls while the source hangs", [() => 20, () => Infinity], 2, 2],
    ["rises again after the source has hung", [() => 20, () => Infinity, () => 20], 200, Infinity],
    ["doesn't rise because failures are quick", [pool(10, 300), () => undefined], 5, 32]
  ])("%s", (_, sources, min, max) => {
    const load = new Load()
    assertBetween(sources.map((source) => load.settle(source)).at(-1)!, min, max)
  })

  it("doesn't rise while no run waits, so that a sudden crowd doesn't fill the pool", () => {
    assert.isAtMost(new Load().settle(() => 300, 1), 8)
  })

  it("lets no run time out while it explores a single connection", () => {
    const load = new Load()
    load.run(200, pool(1, 300))
    assert.strictEqual(load.timeoutCount, 0)
  })

  it("rarely tries a higher limit again that has slowed the runs", () => {
    const load = new Load()
    const usual = load.settle(pool(10, 300))
    assert.isBelow(load.run(5000, pool(10, 300)).filter((limit) => limit > usual).length, 250)
  })

  it("stays near the size of a random pool, and lets no run time out", () => {
    for (let seed = 1; seed <= 10; seed++) {
      const [load, random] = [new Load(), seededRandom(seed)]
      const [size, ms] = [4 + Math.floor(60 * random()), 50 + 250 * random()]
      const limit = load.settle((inFlight) => pool(size, ms)(inFlight)! * (0.8 + 0.4 * random()))
      assertBetween(limit, size / 2, 4 * size, `with seed ${seed}`)
      assert.strictEqual(load.timeoutCount, 0, `seed ${seed}`)
    }
  })

  it("remains a whole number above 1 after any history, and then recovers", () => {
    for (let seed = 1; seed <= 10; seed++) {
      const [load, random] = [new Load(), seededRandom(seed)]
      const noise = () => random() < 0.2 ? undefined : 6000 * random()
      const sources: ReadonlyArray<Source> = [
        noise,
        () => 0,
        () => Infinity,
        () => undefined,
        pool(1, 500),
        pool(9, 90)
      ]
      for (let phase = 0; phase < 10; phase++) {
        const limits = load.run(
          200 * random(),
          sources[Math.floor(sources.length * random())]!,
          Math.ceil(200 * random())
        )
        assert.isTrue(limits.every((limit) => Number.isSafeInteger(limit) && limit > 1), `seed ${seed}`)
      }
      assert.isAtLeast(Math.max(...load.run(2000, () => 100)), 200, `seed ${seed}`)
    }
  })
})
