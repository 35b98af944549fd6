/** Connects a `Y.Doc` to a server of `servers.ts`, with that server's own client. */
import type { Awareness } from "y-protocols/awareness"
import * as Remote from "@sworm/sworm/remote"
import * as Yjs from "@sworm/sworm/yjs"

export const Doc = Yjs.room("Doc")
export const DocApi = Yjs.expose(Doc, { create: true })

const LIMIT_MS = 120_000

/** Imports the ES module of a package, because its CommonJS build would load a second copy of Yjs. */
export const importHocuspocus = <A>(name: string): Promise<A> =>
  import(`../peers/node_modules/@hocuspocus/${name}/dist/hocuspocus-${name.replace("extension-", "")}.esm.js`)

export const until = async (what: string, holds: () => boolean): Promise<void> => {
  for (const endMs = performance.now() + LIMIT_MS; !holds(); await new Promise((resolve) => setTimeout(resolve, 5))) {
    if (performance.now() > endMs) throw new Error(`Not within ${LIMIT_MS} ms: ${what}`)
  }
}

export const clientAt = (port: number) => Remote.client(DocApi, { url: `http://127.0.0.1:${port}/docs` })

const untilSaved = (binding: Yjs.Binding<unknown>): Promise<void> =>
  until(
    "the edits are saved",
    () => binding.getSnapshot().connection === "live" && !binding.getSnapshot().value.hasUnsavedEdits
  )

/** Connects the document of an awareness through a socket of its own, and waits until the document has loaded. */
export type Connect = (port: number, awareness: Awareness) => Promise<void>

export const connectToSworm: Connect = async (port, awareness) => {
  const docs = clientAt(port)
  await docs.create("session")
  await untilSaved(Yjs.bind(docs, "session", awareness.doc, { awareness }))
}

export const connectToHocuspocus: Connect = async (port, awareness) => {
  type Provider = new (options: object) => { readonly isSynced: boolean }
  const { HocuspocusProvider } = await importHocuspocus<{ HocuspocusProvider: Provider }>("provider")
  const provider = new HocuspocusProvider({
    url: `ws://127.0.0.1:${port}`,
    name: "session",
    document: awareness.doc,
    awareness
  })
  await until("the document has loaded", () => provider.isSynced)
}
