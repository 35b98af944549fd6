// The work for a document that many sessions have edited. Yjs copies a clock for each of them in every transaction.
import { Effect, Ref } from "effect"
import { assert, it, onTestFinished, vi } from "vitest"
import * as Y from "yjs"
import { LoadedDocument } from "../../../adapters/yjs/loadedDocument.ts"
import { documentOf } from "../../../adapters/yjs/updates.ts"
import { NO_LIMITS } from "./programs.ts"
import { updatesOf } from "./site.ts"

/** Returns the stored updates of a document: a compacted one with an edit of each session, and as many later keystrokes. */
const historyOf = (sessions: number): Array<Uint8Array> => {
  const doc = new Y.Doc()
  doc.transact(() => {
    for (let session = 1; session <= sessions; session++) {
      doc.clientID = session
      doc.getText().insert(0, "word ")
    }
  })
  const typist = new Y.Doc()
  const keystrokes = updatesOf(typist, (text) => {
    for (let key = 0; key < sessions; key++) text.insert(key, "a")
  })
  return [Y.encodeStateAsUpdate(doc), ...keystrokes]
}

/** Counts the writes to all maps, in which Yjs keeps its clocks, clients and deletions. */
const workOf = (run: () => unknown): number => {
  const { set } = Map.prototype
  let writes = 0
  Map.prototype.set = function (key, value) {
    writes++
    return set.call(this, key, value)
  }
  try {
    run()
  } finally {
    Map.prototype.set = set
  }
  return writes
}

it("Opening, editing and compacting take ten times the work with 5,000 sessions as with 500", () => {
  const [few, many] = [500, 5000].map((sessions) => {
    const [history, self] = [historyOf(sessions), { name: "notes", state: Ref.makeUnsafe(0), stop: Effect.void }]
    const [keystroke] = updatesOf(new Y.Doc(), (text) => text.insert(0, "b"))
    const collections = { discardDraft: () => Effect.void, replaceBefore: () => Effect.void }
    let loaded!: LoadedDocument
    const work = {
      opening: workOf(() => loaded = new LoadedDocument(collections as never, 0, history)),
      editing: workOf(() => Effect.runSync(loaded.apply(self, keystroke!, NO_LIMITS))),
      compacting: workOf(() => Effect.runSync(loaded.compactor.step(self, loaded.doc, 1)))
    }
    assert.strictEqual(loaded.doc.getText().length, 6 * sessions + 1)
    return work
  })
  for (const step of ["opening", "editing", "compacting"] as const) assert.isBelow(many![step] / few![step], 11, step)
})

it("Opening discards deleted content before it applies much more", () => {
  const updates = updatesOf(new Y.Doc(), (text) => {
    for (let round = 0; round < 10; round++) {
      text.delete(0, text.length)
      text.insert(0, "x".repeat(300_000))
    }
  })
  onTestFinished(() => void vi.restoreAllMocks())
  const [integrate, discard] = [
    vi.spyOn(Y.ContentString.prototype, "integrate"),
    vi.spyOn(Y.ContentString.prototype, "gc")
  ]
  documentOf(updates)
  assert.isBelow(discard.mock.invocationCallOrder[0]!, integrate.mock.invocationCallOrder[2]!)
})
