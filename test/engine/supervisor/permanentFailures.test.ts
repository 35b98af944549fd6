import { expect, it } from "@effect/vitest"
import { permanentFailureKey } from "../../../src/protocol/wire/wire.ts"
import { PermanentFailures } from "../../../src/supervisor/permanentFailures.ts"
import { stub, times } from "../../support/stubs.ts"

/** Records a failure for each name, in a registry of one node. */
const failAll = (names: ReadonlyArray<string>) => {
  const entries = new Map<string, unknown>()
  const entryOf = (sworm: string, name: string) => ["own", entries.get(permanentFailureKey(sworm, name))] as const
  const givenUp = { names: () => names, of: (sworm: string, name: string) => new Map([entryOf(sworm, name)]) }
  const write = (key: string, entry: unknown) => {
    entries.set(key, entry)
    if (entry !== undefined) failures.recordChanged("s", names[entries.size - 1]!)
  }
  const failures: PermanentFailures = new PermanentFailures(stub({
    names: { stampAfterLinkedFailures: () => 0 },
    parts: { directory: { givenUp, failure: entryOf }, sections: { write, replica: { own: "own" } } }
  }))
  for (const name of names) failures.record("s", name, stub({ epoch: 1, spec: { type: "T" } }), `${name} crashed`)
  return failures
}

it("permanent failures are listed by name", () => {
  expect(failAll(["b", "c", "a"]).list("s")).toMatchObject(
    ["a", "b", "c"].map((name) => ({ name, type: "T", epoch: 1, detail: `${name} crashed` }))
  )
})

it("a node keeps its latest 1000 permanent failures", () => {
  const failures = failAll(times(1001, String))
  expect(["0", "1", "1000"].map((name) => failures.has("s", name))).toEqual([false, true, true])
  expect(failures.find("s", "0")).toEqual(undefined)
})
