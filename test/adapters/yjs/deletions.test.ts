// The content of a deleted document doesn't come back.
import { Effect } from "effect"
import { assert, it } from "vitest"
import type * as Y from "yjs"
import { makeProgram } from "./programs.ts"
import { NAME, Site } from "./site.ts"

it("An open page doesn't copy a deleted document into a new document of the same name", async () => {
  const site = await Site.start()
  const ada = await site.open("ada")
  ada.text.insert(0, "secret")
  await site.synchronized(ada)
  const loads = site.count("Load")
  await site.cluster.get(
    "n1",
    (docs) => Effect.andThen(docs.unregister(NAME), docs.register(NAME, site.program.Doc, {}))
  )
  await site.until("the page loads the new document", () => site.count("Load") > loads)
  await site.edit((doc) => doc.getText().insert(0, "new"))
  await site.until("the page has ended, or has synchronized with the new document", () => {
    const { connection, value } = ada.status()
    return connection === "ended" || (ada.text.toString().includes("new") && !value.hasUnsavedEdits)
  })
  assert.strictEqual((await site.read()).getText().toString(), "new")
})

it("A running `onChange` doesn't restore a row that was removed after `unregister`", async () => {
  const rows = new Map<string, string>()
  const calls = { begun: 0, ended: 0 }
  const onChange = async (doc: Y.Doc, name: string) => {
    calls.begun++
    // The write takes this long to reach the database.
    await new Promise((resolve) => setTimeout(resolve, 300))
    rows.set(name, doc.getText().toString())
    calls.ended++
  }
  const site = await Site.start({ program: makeProgram({ onChange, debounce: 1 }) })
  await site.edit((doc) => doc.getText().insert(0, "secret"))
  await site.until("onChange runs", () => calls.begun === 1)
  let isDeleted = false
  site.cluster.begin("n1", (docs) => Effect.map(docs.unregister(NAME), () => (rows.delete(NAME), isDeleted = true)))
  await site.until("the deletion and onChange have ended", () => isDeleted && calls.ended === calls.begun)
  assert.deepStrictEqual([...rows], [])
})
