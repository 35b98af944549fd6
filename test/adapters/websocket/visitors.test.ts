import { expect, it } from "@effect/vitest"
import { asVisitor, resolveVisitorKinds, type VisitorOptions } from "../../../adapters/websocket/visitors.ts"

const kinds = (count: number) =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [`v${index}`, { secret: [`new${index}`, `old${index}`] }])
  )

it.each<[string, Record<string, VisitorOptions>]>([
  ["not a valid name", { "a:b": { secret: "x" } }],
  ["not a valid name", { ["a".repeat(33)]: { secret: "x" } }],
  ["have no secret", { a: { secret: "" } }],
  ["share their secret", { a: { secret: ["x", "members"] } }],
  ["share their secret", { a: { secret: "x" }, b: { secret: "x" } }],
  ["32 secrets in all, not 33", { ...kinds(16), a: { secret: "x" } }]
])("Invalid visitors are rejected: %s (%#)", (detail, options) => {
  expect(resolveVisitorKinds(options, ["members"])).toMatchObject({
    reason: "Configuration",
    detail: expect.stringContaining(detail)
  })
})

it("Visitors may have 32 secrets, and may call unless their options say otherwise", () => {
  expect(resolveVisitorKinds(kinds(16), ["members"])).toHaveLength(17)
  expect(resolveVisitorKinds({ a: { secret: "x" }, b: { secret: "y", may: "find" } }, ["members"])).toEqual([
    { visitor: { name: "", may: "call" }, secrets: ["members"] },
    { visitor: { name: "a", may: "call" }, secrets: ["x"] },
    { visitor: { name: "b", may: "find" }, secrets: ["y"] }
  ])
})

it("A visitor's id can't be that of a member or of another kind of visitor", () => {
  expect(asVisitor({ name: "web", may: "find" }, { id: "a" } as never).id).toBe("visitor:web:a")
})
