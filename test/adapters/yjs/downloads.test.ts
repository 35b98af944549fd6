import { expect, it } from "@effect/vitest"
import { Downloads } from "../../../adapters/yjs/downloads.ts"
import * as Y from "yjs"
import { LOAD_EVENT } from "../../../adapters/yjs/protocol.ts"
import { stub } from "../../support/stubs.ts"

const edit = (() => {
  const doc = new Y.Doc()
  doc.getText().insert(0, "edit")
  return Y.encodeStateAsUpdate(doc)
})()

const open = () => {
  const doc = new Y.Doc()
  const downloads = new Downloads("doc", doc, {}, undefined)
  const text = () => doc.getText().toString()
  /** Loads an empty document while events arrive, and returns the text that `onLoaded` has seen. */
  const load = async (events: ReadonlyArray<Uint8Array> = [], user = "ada") => {
    const snapshot = Y.encodeSnapshot(Y.emptySnapshot)
    const Load = () => {
      for (const event of events) downloads.receive(event)
      return [{ user, snapshotBytes: snapshot.length }, snapshot, Y.encodeStateAsUpdate(new Y.Doc())]
    }
    let seen: string | undefined
    await downloads.load(stub({ Load }), new AbortController().signal, () => seen = text())
    return seen
  }
  return { downloads, load, text }
}

it("An event that arrives during a load is applied after the load", async () => {
  const { downloads, load, text } = open()
  expect([await load([edit]), text(), downloads.isLoadDue]).toEqual(["", "edit", false])
})

it("Events are ignored once the server has demanded another load", async () => {
  const { downloads, load, text } = open()
  await load([LOAD_EVENT, edit])
  expect([text(), downloads.isLoadDue]).toEqual(["", true])
})

it("A load for another user fails, and stays due", async () => {
  const { downloads, load } = open()
  await load()
  await expect(load([], "ben")).rejects.toMatchObject({ _tag: "UserChanged" })
  expect([downloads.header?.user, downloads.isLoadDue]).toEqual(["ada", true])
})

it.each([[10_000, false], [10_001, true]])(
  "After %i events during a load, another load is due: %s",
  async (count, isDue) => {
    const { downloads } = open()
    const Load = () => {
      for (let event = 0; event < count; event++) downloads.receive(edit)
      expect(downloads.isLoadDue).toBe(isDue)
      throw new Error("broken")
    }
    await expect(downloads.load(stub({ Load }), stub({}), () => {})).rejects.toThrow("broken")
  }
)
