// A registry that was written before `exists` and `list` were added still passes the suite.
import { describe } from "@effect/vitest"
import { Context, Effect } from "effect"
import { Registry } from "@sworm/sworm"
import { Conformance } from "@sworm/sworm/testing"
import { itVirtual } from "../support/virtualTime.ts"
import { memoryHarness } from "./suite.ts"

const withoutThem = (node: Conformance.BackendNode): Conformance.BackendNode => {
  const registry = { ...Context.get(node.services, Registry.Registry), exists: undefined, list: undefined }
  return { ...node, services: Context.add(node.services, Registry.Registry, registry) }
}

describe("a registry without the optional methods `exists` and `list` passes the conformance case", () => {
  for (const { effect, name } of Conformance.cases.filter(({ group }) => group === "existing names")) {
    itVirtual(name, () =>
      Effect.flatMap(
        memoryHarness(),
        (harness) => effect({ ...harness, start: (options) => Effect.map(harness.start(options), withoutThem) })
      ))
  }
})
