import { expect, it } from "@effect/vitest"
import { asVisitor, resolveVisitorKinds, type VisitorOptions } from "../../../adapters/websocket/visitors.ts"
import { secretNamed } from "../../support/secrets.ts"

const [members, secret, other] = [secretNamed("members"), secretNamed("a"), secretNamed("b")]

const kinds = (count: number): Record<string, VisitorOptions> =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [
    `v${index}`,
    { secret: [`new${index}`, `old${index}`].map(secretNamed), may: "find" }
  ]))

it.each<[string, object]>([
  ["not a valid name", { "a:b": { secret, may: "call" } }],
  ["not a valid name", { ["a".repeat(33)]: { secret, may: "call" } }],
  ['visitors.a.may: say what these visitors may do: "find" or "call"', { a: { secret } }],
  ["visitors.a.may: say what", { a: { secret, may: "read" } }],
  ["visitors.a.may: say what", { a: { secret, may: null } }],
  ["visitors.a.may: say what", { a: { secret, may: { Carts: "call", Prices: true } } }],
  ["Did you mean may?", { a: { secret, mai: "find" } }],
  ["have no secret", { a: { secret: undefined, may: "call" } }],
  ["visitors.a.secret: it is blank", { a: { secret: "", may: "call" } }],
  ["entry 2 of option visitors.a.secret: it is so short", { a: { secret: [secret, "x"], may: "call" } }],
  ["share their secret", { a: { secret: [secret, members], may: "call" } }],
  ["share their secret", { a: { secret, may: "call" }, b: { secret, may: "find" } }],
  ["32 secrets in all, not 33", { ...kinds(16), a: { secret, may: "call" } }]
])("Invalid visitors are rejected: %s (%#)", (text, options) => {
  const error = resolveVisitorKinds(options as Record<string, VisitorOptions>, [members])
  expect(error).toMatchObject({ _tag: "InvalidInput" })
  expect(String(error)).toContain(text)
})

it("Visitors may have 32 secrets, and get the permissions of their options", () => {
  expect(resolveVisitorKinds(kinds(16), [members])).toHaveLength(17)
  const options = { a: { secret, may: { Carts: "call" } }, b: { secret: other, may: "find" } } as const
  expect(resolveVisitorKinds(options, [members])).toEqual([
    { visitor: { name: "", may: "call" }, secrets: [members] },
    { visitor: { name: "a", may: { Carts: "call" } }, secrets: [secret] },
    { visitor: { name: "b", may: "find" }, secrets: [other] }
  ])
})

it("A visitor's id can't be that of a member or of another kind of visitor", () => {
  expect(asVisitor({ name: "web", may: "find" }, { id: "a" } as never).id).toBe("visitor:web:a")
})
