import { expect, it } from "@effect/vitest"
import type { Spec } from "../../../src/protocol/rules/claims.ts"
import { checkData, registerTimeoutMillis, startTimeoutMillis } from "../../../src/registry/limits.ts"
import { stub } from "../../support/stubs.ts"

const large = "x".repeat(600)

it.each([
  ["large args", { spec: { args: large } }, undefined],
  ["large metadata", { metadata: large }, undefined],
  ["large args and large metadata", { spec: { args: large }, metadata: large }, "registration"],
  ["a lease of 1 ms", { leaseMs: 1 }, undefined],
  ["a lease of 0 ms", { leaseMs: 0 }, "lease"],
  ["an infinite lease", { leaseMs: Infinity }, "lease"],
  ["an alias of an empty name", { aliasOf: "" }, "name"]
])("the check of a registration with %s", (_, fields, invalid) => {
  expect(checkData(stub({ name: "a", ...fields }), 1000)?.what).toEqual(invalid)
})

it.each([
  ["mailboxCapacity", [0, Infinity], [-1, 1.5, NaN]],
  ["startTimeoutMs", [0, 1.5], [-1, NaN]],
  ["restartLimit", [{ max: 0, withinMs: 0 }], [{ max: -1, withinMs: 1 }, { max: 1, withinMs: NaN }]]
])("the option %s has a range", (option, valid, invalid) => {
  const check = (value: unknown) => checkData(stub({ name: "a", spec: { options: { [option]: value } } }), 1000)?.what
  expect(valid.map(check)).toEqual(valid.map(() => undefined))
  expect(invalid.map(check)).toEqual(invalid.map(() => option))
})

it.each([[1, 35_000], [60_000, 65_000], [Infinity, 0x7fff0000]])(
  "with a start timeout of %d ms, the registrar waits %d ms, and the caller longer",
  (startTimeoutMs, waitMs) => {
    const spec = stub<Spec>({ options: { startTimeoutMs } })
    expect([startTimeoutMillis(spec), registerTimeoutMillis(spec)]).toEqual([waitMs, waitMs + 5000])
  }
)
