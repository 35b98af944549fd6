// Checks the chat of docs/rooms.md.
import { Schema } from "effect"
import { expect, it } from "vitest"
import { importListing } from "./listings.ts"

it("The manual's chat rejects a text or a name of which 50 would not fit into a snapshot", async () => {
  const isLine = Schema.is((await importListing("rooms", "const Chat =")).Line)
  const paste = "x".repeat(2 ** 20 / 50)
  expect([{}, { text: paste }, { user: paste }].map((fields) => isLine({ user: "ada", text: "hi", ...fields })))
    .toEqual([true, false, false])
})
