import { expect, it } from "@effect/vitest"
import * as Y from "yjs"
import { UnsavedEdits } from "../../../adapters/yjs/unsavedEdits.ts"
import { joinParts, PART_BYTES } from "../../../adapters/yjs/protocol.ts"
import { MAX_MERGED_UPDATES } from "../../../adapters/yjs/updates.ts"

const setUp = () => {
  const [doc, stored] = [new Y.Doc(), new Y.Doc()]
  const edits = new UnsavedEdits(doc)
  doc.on("update", (update, _origin, _doc, transaction) => edits.add(update, transaction))
  /** Saves one update, and returns the labels of its parts. */
  const save = () => {
    const requests = [edits.nextRequest()]
    while (!edits.confirm()) requests.push(edits.nextRequest())
    Y.applyUpdate(stored, joinParts(requests.map(({ bytes }) => bytes)))
    return requests.map(({ part }) => part)
  }
  return { edits, save, stored, text: doc.getText() }
}

it.each([1, MAX_MERGED_UPDATES + 2])("%i edits during an upload wait for the next upload", (count) => {
  const { edits, save, stored, text } = setUp()
  text.insert(0, "a")
  edits.nextRequest()
  expect(edits.isEmpty).toBe(false)
  for (let index = 1; index <= count; index++) text.insert(index, "b")
  const copy = new Y.Doc()
  Y.applyUpdate(copy, edits.encode()!)
  expect(copy.getText().length).toBe(1 + count)
  save()
  expect([stored.getText().length, edits.isEmpty]).toEqual([1, false])
  save()
  expect([stored.getText().length, edits.isEmpty]).toEqual([1 + count, true])
})

it("Each large update is a new upload with numbered parts", () => {
  const { save, text } = setUp()
  for (const upload of [1, 2]) {
    text.insert(0, "x".repeat(PART_BYTES))
    expect(save()).toEqual([0, 1].map((index) => ({ upload, index, count: 2 })))
  }
})

it("A comparison finds an unsaved deletion, and drops an upload that is stored already", () => {
  const { edits, save, stored, text } = setUp()
  text.insert(0, "ab")
  save()
  text.delete(0, 1)
  edits.compareWith(Y.snapshot(stored))
  expect([edits.isEmpty, edits.mayHaveShrunk]).toEqual([false, true])
  Y.applyUpdate(stored, edits.nextRequest().bytes)
  edits.compareWith(Y.snapshot(stored))
  expect([edits.isEmpty, edits.mayHaveShrunk]).toEqual([true, false])
})
