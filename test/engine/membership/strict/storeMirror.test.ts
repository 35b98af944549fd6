import { assert, it } from "@effect/vitest"
import { encodeEntry, encodeVersion, KeyLayout } from "../../../../src/membership/strict/keyLayout.ts"
import { StoreMirror } from "../../../../src/membership/strict/storeMirror.ts"
import { Replica } from "../../../../src/protocol/rules/replica.ts"
import { closingKey } from "../../../../src/protocol/wire/wire.ts"
import type { WatchBatch } from "../../../../src/membership/strict/sharedStore.ts"

const OTHER = "1/b"

it("a node's cache of the store reports the second deletion of a key that was first deleted in a batch", () => {
  const layout = new KeyLayout("p/")
  const known = new Set<string>()
  const replica = new Replica(
    "1/a",
    (_, key, _before, after) => void (after === undefined ? known.delete(key) : known.add(key))
  )
  const mirror = new StoreMirror(layout, replica, { onMember: () => {}, onName: () => {}, onRevisionApplied: () => {} })
  let [revision, version] = [0, 0]
  const put = (key: string, value: Uint8Array): WatchBatch["events"][number] => ({
    type: "put",
    kv: { key, value, modRevision: revision, createRevision: revision } as never
  })
  const commit = (keys: ReadonlyArray<string>, value: true | undefined): void => {
    revision++
    const events = keys.map((key): WatchBatch["events"][number] => {
      version++
      const at = layout.entry(OTHER, key)
      return value === undefined ? { type: "delete", key: at, revision } : put(at, encodeEntry(key, version, value))
    })
    mirror.apply({
      revision,
      events: [...events, put(layout.version(OTHER), new TextEncoder().encode(encodeVersion(version)))]
    })
  }
  const keys = ["one", "two", "three"].map((name) => closingKey("Rooms", name))
  for (let round = 0; round < 3; round++) {
    commit(keys, true)
    assert.strictEqual(known.size, 3)
    commit(keys, undefined)
    assert.strictEqual(known.size, 0)
  }
})
