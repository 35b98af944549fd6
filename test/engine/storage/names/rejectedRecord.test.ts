// A record that the store of names refuses, as a trigger or a constraint may, holds up no other name.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { SwormError } from "@sworm/sworm"
import { clusterOn, Room, Stores } from "./rooms.ts"

it("a name record that the store rejects fails only its own registration, not its batch", async () => {
  const stores = new Stores()
  const refusal = Effect.fail(new SwormError.SnapshotStoreError({ detail: "a constraint" }))
  const cluster = clusterOn(stores, {
    names: {
      ...stores.names,
      // The delay lets the later registrations share a batch.
      write: (records) =>
        Effect.delay(records.some(({ name }) => name === "bad") ? refusal : stores.names.write(records), 50)
    }
  })
  await cluster.form("a")
  const register = (name: string) => cluster.begin("a", (rooms) => rooms.register(name, Room, {}))
  const outcomes = []
  for (const begun of ["one", "bad", "two", "three"].map(register)) outcomes.push((await cluster.ended(begun))._tag)
  outcomes.push((await cluster.ended(register("later")))._tag)
  assert.deepStrictEqual(outcomes, ["Success", "Failure", "Success", "Success", "Success"])
})
