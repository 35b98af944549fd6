// The command and the page find the schemas of a message by its receiver's name.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Membership } from "@sworm/sworm"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { clusterOn, Sleeper, Stores } from "./rooms.ts"

describe("inspecting a message of a sleeping process", () => {
  it("finds the process type in the name store, or explains why the type can't be found", async () => {
    const cluster = clusterOn(new Stores())
    await cluster.form("a")
    await cluster.get("a", (rooms) => rooms.register("room", Sleeper, {}))
    await cluster.until("it sleeps", () => !cluster.isRegistered("a", "room"))
    const find = (name: string, tag: string) =>
      cluster.get(
        "a",
        () =>
          Effect.flatMap(Membership.Membership, (membership) =>
            Effect.match(nodeInternalsOf(membership)!.message("Rooms", name, tag), {
              onFailure: (why) =>
                why,
              onSuccess: (message) => message.type
            }))
      )
    assert.strictEqual(await find("room", "Say"), "Sleeper")
    assert.match(await find("room", "Sing"), /has none for a "Sleeper"/)
    assert.match(await find("nobody", "Say"), /no process of "Rooms" has this name/)
  })
})
