// Nightly only.
// Promtool evaluates the shipped alerts: on the metric of each condition, and on the scrapes of a simulated cluster.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import type { NameRecords } from "../../../src/model/rows/nameRecords.ts"
import { CONDITIONS } from "../../../adapters/observe/conditions.ts"
import { root } from "../../../scripts/run.ts"
import { timeout_ms } from "../../cluster/harness.ts"
import { needing } from "../../support/needs.ts"
import { withPrometheus } from "./prometheus.ts"
import { add, cart, Refund, WatchedCluster } from "./watchedCluster.ts"

const rules = join(root, "examples/observe/alerts.yml")
const SCRAPE_SECONDS = 15

/** Series in promtool's notation, with a value for each scrape. */
type Series = Readonly<Record<string, string>>
type Expectation = readonly [afterScrapes: number, firing: ReadonlyArray<string>]

const assertAlerts = (...tests: ReadonlyArray<readonly [Series, ReadonlyArray<Expectation>]>): void => {
  const folder = mkdtempSync(join(tmpdir(), "sworm-alerts-"))
  const interval = `${SCRAPE_SECONDS}s`
  const groups = tests.map(([input, expected]) => ({
    interval,
    input_series: Object.entries(input).map(([series, values]) => ({ series, values })),
    promql_expr_test: expected.map(([scrapes, firing]) => ({
      expr: 'max by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: `${scrapes * SCRAPE_SECONDS}s`,
      exp_samples: firing.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 }))
    }))
  }))
  const file = join(folder, "tests.yml")
  writeFileSync(file, JSON.stringify({ rule_files: [rules], evaluation_interval: interval, tests: groups }))
  const { status, stderr, stdout } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" })
  rmSync(folder, { recursive: true })
  assert.strictEqual(status, 0, stdout + stderr)
}

/** Scrapes all running nodes so many times; `between` lets the time pass. */
const scrape = async (
  cluster: WatchedCluster,
  times: number,
  between: (at: number) => Promise<void>
): Promise<Series> => {
  const all = new Map<string, Array<string>>()
  for (let at = 0; at < times; await between(at++)) {
    for (const { id } of cluster.world.ready) {
      const text = `up 1\n${await cluster.read("/metrics", id)}`
      for (const [, name, labels = "", value] of text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
        // this one is measured in real time
        if (name === "sworm_event_loop_lag_seconds") continue
        const series = `${name}{job="sworm",instance="${id}",${labels}}`
        if (!all.has(series)) all.set(series, Array.from({ length: times }, () => "stale"))
        all.get(series)![at] = value!
      }
    }
  }
  return Object.fromEntries(Array.from(all, ([series, values]) => [series, values.join(" ")]))
}

/** Lists copies of one record before all real names. */
const withCopies = ({ list, read }: NameRecords, original: string, copies: number): typeof list =>
  Effect.fnUntraced(function* (sworm, query) {
    const { after = "!-1", limit } = query
    const from = after.startsWith("!") ? Number(after.slice(1)) + 1 : copies
    const [record] = yield* read(sworm, [original])
    if (record === undefined || from === copies) return yield* list(sworm, query)
    const length = Math.min(limit, copies - from)
    return Array.from({ length }, (_, at) => ({ ...record, name: `!${String(from + at).padStart(6, "0")}` }))
  })

/** For each alert, a series that is bad for ten minutes. `alerts.yml` in this folder tests the others. */
const badSeries: Readonly<Record<string, Series>> = {
  ...Object.fromEntries(
    CONDITIONS.map((name) => [`Sworm${name}`, { [`sworm_condition{condition="${name}"}`]: "0x3 1x40 0x60" }])
  ),
  SwormNodeNotReady: { 'sworm_ready{instance="b"}': "1x3 0x40 1x60" },
  SwormRoomCloseFails: { sworm_room_close_failures_total: "0x3 1+1x40 41x60" },
  SwormOverloaded: { sworm_calls_refused_total: "0x3 1+1x40 41x60" },
  SwormHeldUp: { sworm_event_loop_lag_seconds: "0x3 2x40 0x60" },
  SwormCertificateEnds: { sworm_certificate_seconds_left: "700000x3 600000x40 7000000x60" },
  SwormClocksDiffer: { sworm_clock_difference_seconds: "0x3 9x40 0x60" }
}

it("each alert has a test", () => {
  const others = readFileSync(join(root, "test/adapters/observe/alerts.yml"), "utf8")
  const names = Array.from(readFileSync(rules, "utf8").matchAll(/alert: (\w+)/g), ([, name]) => name!)
  assert.deepStrictEqual(names.filter((name) => !(name in badSeries) && !others.includes(name)), [])
})

needing(withPrometheus).describe("the alerts", () => {
  it("fire and resolve, each on its own time series", () => {
    assertAlerts(
      ...Object.entries(badSeries).map(([name, series]) =>
        [{ ...series, sworm_ready: "1x110" }, [[3, []], [40, [name]], [100, []]]] as const
      )
    )
  }, timeout_ms)

  it("ignore a single failure, which shows for up to 90 seconds", () => {
    const series = ["StoreFails", "StoreOverloaded", "CallsFail"].map((
      name
    ) => [`sworm_condition{condition="${name}"}`, "0 1x6 0x9"])
    assertAlerts([Object.fromEntries(series), [[7, []]]])
  }, timeout_ms)

  it.each(["strict", "gossip"] as const)("stay silent in a rolling deploy under load: %s", async (backend) => {
    const cluster = await WatchedCluster.open(backend)
    const { world } = cluster
    cluster.onAdd = () => Effect.sleep(200)
    cluster.onRefund = Effect.sleep(3000)
    const work = (n: number) =>
      Effect.all([
        add(`name-${n % 10}`),
        Effect.flatMap(cart(`sender-${n % 3}`), (one) => Effect.andThen(one.Tell({ to: "name-0" }), one.Plan())),
        Refund.execute({ key: `${n}` })
      ], { concurrency: "unbounded" })
    const steps = [() => cluster.start("c"), () => world.leave("a"), () => cluster.start("d"), () => world.leave("b")]
    const series = await scrape(cluster, 28, async (at) => {
      for (let second = 0; second < SCRAPE_SECONDS; second++, await cluster.pass(1000)) {
        if (at < steps.length) world.run(world.ready[second % 2]!.id, work(at * SCRAPE_SECONDS + second))
        if (second === 10) steps[at]?.()
      }
    })
    assert.deepStrictEqual(world.ready.map(({ id }) => id), ["c", "d"])
    assert.notInclude([...cluster.logs.values()].flat().join("\n"), "Condition")
    assertAlerts([series, Array.from({ length: 28 }, (_, at) => [at, []])])
  }, timeout_ms)

  it("fire for one stuck execution among 100,000 others, and no scrape reads the store", async () => {
    const cluster = await WatchedCluster.open()
    const { world } = cluster
    const start = (key: string) =>
      cluster.get(Effect.tap(Refund.execute({ key }, { discard: true }), Effect.sleep(90_000)))
    const done = await start("done")
    cluster.onRefund = Effect.fail("declined")
    await start("stuck")
    for (const id of "ab") world.crash(id)
    cluster.onStores = ({ snapshots: { names } }) => {
      const list = withCopies(names, done, 100_000)
      const countPage: NameRecords["countPage"] = (sworm, query) =>
        Effect.map(list(sworm, query), (page) => ({ count: page.length, last: page.at(-1)?.name }))
      Object.assign(names, { list, countPage })
    }
    cluster.start("a")
    await cluster.pass(10_000)
    const series = await scrape(cluster, 12, () => cluster.pass(1000 * SCRAPE_SECONDS))
    assertAlerts([series, [[1, []], [11, ["SwormExecutionsStuck"]]]])
    const requests: Array<string> = []
    world.stores.observe(({ method }) => requests.push(method))
    const beganMs = world.timeline.nowMs
    for (let times = 0; times < 20; times++) {
      assert.match(await cluster.read("/metrics"), /^sworm_sleeping_names.* 100002$/m)
    }
    assert.deepStrictEqual([requests, world.timeline.nowMs], [[], beganMs])
  }, timeout_ms)
})
