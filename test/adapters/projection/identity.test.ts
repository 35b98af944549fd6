/** Tests how a projection rebuilds itself after a deploy has changed it, and that other deploys rebuild nothing. */
import { Effect, Layer, Schema } from "effect"
import { describe, expect, it } from "vitest"
import { Index, Process, Sworm } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"
import { hashOfSchema } from "../../../adapters/projection/identity.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { variants } from "../../support/variants.ts"
import { billing, MemoryTable, projectedProgram } from "./billing.ts"
import { NAMES, withRows } from "./identityFixtures.ts"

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
      const program = times(10, 2).writingTo(table)
      yield* cluster.advance("10 seconds")
      yield* cluster.restart("a", { program })
      expect(yield* cluster.on("b", whyNotCaughtUp)).toContain("Finish the deploy")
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
      yield* cluster.restart("a", { program: times(10, 2).writingTo(table) })
      yield* cluster.kill("b")
      yield* cluster.on("a", billing.caughtUp)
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

  it("rejects a version that is neither a number nor a short string", () => {
    for (const version of [{}, "x".repeat(101)]) {
      expect(() => times(1, version as never)).toThrow(/version of the projection/)
    }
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
