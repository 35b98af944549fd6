/** Tests how a projection rebuilds itself after a deploy has changed it, and that other deploys rebuild nothing. */
import { Index, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Effect, Layer, Schema } from "effect"
import { describe, expect, it, vi } from "vitest"
import { hashOfSchema, TABLE_IDENTITY } from "../../../adapters/projection/identity.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { variants } from "../../support/variants.ts"
import { billing, MemoryTable, plainProgram, projectedProgram } from "./billing.ts"
import { NAMES, outcomeOf, withRows } from "./identityFixtures.ts"
import * as Projection from "@sworm/sworm/projection"

const times = (factor: number, version?: number) =>
  projectedProgram((total) => ({ total: factor * total }), { version })
const totalsOf = (total: number) => Object.fromEntries(NAMES.map((name) => [name, total]))
const whyNotCaughtUp = Effect.map(
  Effect.flip(Projection.caughtUp(billing.Billing, billing.Report, { timeout: "15 seconds" })),
  ({ message }) => message
)

describe.each(variants(["gossip", "postgres"] as const))("a projection on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it("rebuilds itself for a new version when all hosts have it, and again after the rollback", () =>
    withRows(backend, function* (cluster, table) {
      const { Report, writingTo } = times(10, 2)
      const program = writingTo(table)
      yield* cluster.advance("10 seconds")
      yield* cluster.restart("a", { program })
      expect(yield* cluster.on("a", outcomeOf(Report))).toContain("Finish the deploy")
      yield* cluster.restart("b", { program })
      yield* cluster.on("a", billing.caughtUp)
      expect(table.totals).toEqual(totalsOf(10))
      yield* cluster.deploy(billing.writingTo(table))
      yield* cluster.eventually(Effect.sync(() => expect(table.totals).toEqual(totalsOf(1))))
      expect(cluster.warnings.filter((line) => line.includes("projection"))).toEqual([])
    }))

  it("repairs the rows of a host that has had another version only briefly", () =>
    withRows(backend, function* (cluster, table) {
      for (const node of "ab") yield* cluster.stop(node)
      // This function hides every change, so the host leaves no marker.
      yield* cluster.add("a", { program: times(0, 2).layer })
      yield* cluster.on("a", Effect.andThen(billing.add(...NAMES), billing.add(...NAMES)))
      yield* cluster.kill("a")
      table.rows.clear()
      yield* cluster.add("a")
      yield* cluster.on("a", billing.caughtUp)
      expect(table.totals).toEqual(totalsOf(3))
    }))

  it("doesn't wait for an old host that was killed in the deploy", () =>
    withRows(backend, function* (cluster, table) {
      const { caughtUp, writingTo } = times(10, 2)
      yield* cluster.restart("a", { program: writingTo(table) })
      yield* cluster.kill("b")
      yield* cluster.on("a", caughtUp)
      expect(table.totals).toEqual(totalsOf(10))
    }))

  it("repeats a rebuild that was requested during a deploy without a new version", () =>
    withRows(backend, function* (cluster, table) {
      const program = times(10).writingTo(table)
      yield* cluster.add("c", { program })
      yield* cluster.on("c", billing.rebuild())
      for (const node of "ab") yield* cluster.stop(node)
      yield* cluster.on("c", billing.caughtUp)
      expect(table.totals).toEqual(totalsOf(10))
    }))

  it("writes no row in a deploy that changes nothing, also beside another sworm with an index", () => {
    const Other = Process.make("Other", { state: Schema.Int, protocol: [] })
    Index.of(Other, "byValue", (value) => [value])
    class Others extends Sworm.Service<Others>()("Others", { processes: [Other], durable: true }) {}
    const OthersLive = Layer.provide(
      Others.layer,
      Others.toLayer(Other, { init: () => Effect.succeed(0), handlers: {} })
    )
    return withRows(backend, function* (cluster, table) {
      const before = new Map(table.rows)
      yield* cluster.deploy(Layer.provideMerge(OthersLive, billing.writingTo(table)))
      yield* cluster.on("a", billing.caughtUp)
      expect(table.rows).toEqual(before)
    })
  })
})

describe("a projection", { timeout: TIMEOUT_MS }, () => {
  it("doesn't rebuild itself into a table that looks foreign, until an operator confirms that", () =>
    withRows("postgres", function* (cluster) {
      // A process that moves would store its state, and such a change is written.
      yield* cluster.advance("10 seconds")
      const wrong = new MemoryTable([...NAMES, "x", "y"])
      yield* cluster.deploy(times(10, 2).writingTo(wrong))
      expect(yield* cluster.on("a", whyNotCaughtUp)).toMatch(/waits for a confirmation.* has not deleted 2 rows/)
      expect(wrong.totals).toEqual({ ...totalsOf(-1), x: -1, y: -1 })
      yield* cluster.on("a", billing.rebuild({ deleteUnknown: true }))
      expect(wrong.totals).toEqual(totalsOf(10))
    }))

  it("continues a rebuild without a long pause, although its writer has failed right after starting it", () =>
    withRows("postgres", function* (cluster, table) {
      // A process that moves would store its state, and such a change is written.
      yield* cluster.advance("10 seconds")
      let hasFailed = false
      // The store accepts the identity that starts the rebuild, but the writer never gets the response.
      const LosingResponse = Layer.effectDiscard(SnapshotStore.SnapshotStore.useSync((store) => {
        const { commit } = store
        vi.spyOn(store, "commit").mockImplementation((change) =>
          Effect.tap(commit(change), () => {
            if (hasFailed || !new TextDecoder().decode(change.data).includes('"hasChanged":true')) return Effect.void
            hasFailed = true
            return Effect.die("the connection has broken")
          })
        )
      }))
      for (const node of "ab") yield* cluster.stop(node)
      yield* cluster.add("a", { program: Layer.provide(times(10, 2).writingTo(table), LosingResponse) })
      yield* cluster.eventually(Effect.sync(() => hasFailed))
      yield* cluster.advance("15 seconds")
      expect(table.totals).toEqual(totalsOf(10))
    }))

  it("rejects a version that is neither a number nor a short string", () => {
    for (const version of [{}, "x".repeat(101)]) {
      expect(() => times(1, version as never)).toThrow(/version of the projection/)
    }
  })
})

describe("during a deploy, `caughtUp`", { timeout: TIMEOUT_MS }, () => {
  const withNewSchema = (table: MemoryTable) => {
    const { Account, Billing, layer } = plainProgram()
    const Row = Schema.Struct({ total: Schema.Int, visits: Schema.Int })
    const Report = Projection.of(Account, "report", Row, (state) => state)
    return { Report, program: Layer.provideMerge(Projection.layer(Billing, Report, table), layer) }
  }
  const withNewVersion = (table: MemoryTable) => {
    const { Report, writingTo } = times(1, 2)
    return { Report, program: writingTo(table) }
  }

  it.each(variants([["schema", withNewSchema], ["version", withNewVersion]] as const))(
    "waits for the rebuild only for a caller with the new %s",
    (_, change) =>
      withRows("postgres", function* (cluster, table) {
        const { program, Report } = change(table)
        yield* cluster.restart("b", { program })
        yield* cluster.add("web", { program: billing.Billing.layerClient })
        // The table is slow, so a call that returns too early misses the change.
        table.before = () => Effect.sleep(500)
        let total = 1
        for (const [oldNode, newNode] of [["a", "b"], ["web", "web"]] as const) {
          const waits = [[oldNode, outcomeOf(billing.Report)], [
            newNode,
            outcomeOf(Report, { waitForDeploy: false })
          ]] as const
          for (const [node, wait] of waits) {
            yield* cluster.on(node, billing.add("n0"))
            expect([yield* cluster.on(node, wait), table.totals["n0"]]).toEqual(["caught up", ++total])
          }
          expect(yield* cluster.on(newNode, outcomeOf(Report))).toMatch(
            /Finish the deploy, or pass waitForDeploy: false/
          )
        }
        expect(cluster.warnings.filter((line) => line.includes("waitForDeploy"))).toEqual([])
      })
  )

  it("still waits for the first backfill with `waitForDeploy: false`", () => {
    const table = new MemoryTable()
    const { program, Report } = withNewVersion(table)
    return TestCluster.run(plainProgram().layer, { backend: "postgres", nodes: ["a"] }, function* (cluster) {
      yield* cluster.on("a", billing.add("n0"))
      // A host without the projection prevents the backfill, and leaves no markers.
      yield* cluster.add("b", { program: billing.writingTo(table) })
      yield* cluster.add("c", { program })
      expect(yield* cluster.on("c", outcomeOf(Report, { waitForDeploy: false }))).toContain("after 5000 ms")
    })
  })

  // The writer moves to the node "c", but not to the node "b".
  it.each(["b", "c"])("returns on the old node only if its table is up to date, beside the canary %s", (canary) => {
    const tableNamed = (name: string) => Object.assign(new MemoryTable(), { [TABLE_IDENTITY]: name })
    const oldTable = tableNamed("old")
    return TestCluster.run(billing.writingTo(oldTable), { backend: "postgres", nodes: ["a"] }, function* (cluster) {
      yield* cluster.on("a", Effect.andThen(billing.add("n0"), billing.caughtUp))
      yield* cluster.add(canary, { program: billing.writingTo(tableNamed("new")) })
      yield* cluster.advance("10 seconds")
      yield* cluster.on("a", billing.add("n0"))
      const outcomeOn = (node: string) => cluster.on(node, outcomeOf(billing.Report, { timeout: "2 seconds" }))
      const hasCaughtUp = (yield* outcomeOn("a")) === "caught up"
      expect([hasCaughtUp, oldTable.totals["n0"]]).toEqual(canary === "b" ? [true, 2] : [false, 1])
      expect(yield* outcomeOn(canary)).toContain("Finish the deploy")
    })
  })
})

describe("the identity of a row's schema", () => {
  const fields = { cents: Schema.Int, tags: Schema.Array(Schema.String), at: Schema.NullOr(Schema.Date) }
  const hashOf = (changes: Schema.Struct.Fields) => hashOfSchema(Schema.Struct({ ...fields, ...changes }))

  it("is the same in every release", () => expect(hashOf({})).toBe("1cj0bne-j6h3w4"))

  it("ignores annotations, checks and the order of fields", () => {
    expect(hashOf({ cents: Schema.Finite.annotate({ identifier: "Cents", title: "The price" }) })).toBe(hashOf({}))
    expect(hashOfSchema(Schema.Struct({ at: fields.at, tags: fields.tags, cents: Schema.Number }))).toBe(hashOf({}))
  })

  it("changes with a field, a type, or a nested field", () => {
    const changes = [{}, { more: Schema.Int }, { cents: Schema.String }, { tags: Schema.Array(Schema.Struct({})) }]
    expect(new Set(changes.map(hashOf)).size).toBe(changes.length)
  })
})
