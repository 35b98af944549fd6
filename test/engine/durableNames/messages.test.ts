// The command and the page find the schemas of a message by its receiver's name.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Membership } from "@sworm/sworm"
import { lookInside } from "../../../src/inspection/inside.ts"
import { Sleeper, Stores, townOn } from "./rooms.ts"

describe("the message to a sleeping name", () => {
  it("is found by the name's record, and its absence is explained", async () => {
    const town = townOn(new Stores())
    await town.form("a")
    await town.get("a", (rooms) => rooms.register("room", Sleeper, {}))
    await town.until("it sleeps", () => !town.isRegistered("a", "room"))
    const find = (name: string, tag: string) =>
      town.get(
        "a",
        () =>
          Effect.flatMap(Membership.Membership, (membership) =>
            Effect.match(lookInside(membership)!.message("Rooms", name, tag), {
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
