/** The editor's page. `?who=Ada` chooses the user. */
import { defaultKeymap } from "@codemirror/commands"
import { Compartment, EditorState } from "@codemirror/state"
import { EditorView, keymap, placeholder } from "@codemirror/view"
import { yCollab, yUndoManagerKeymap } from "y-codemirror.next"
import { IndexeddbPersistence } from "y-indexeddb"
import { Awareness } from "y-protocols/awareness"
import * as Y from "yjs"
import * as Remote from "@sworm/sworm/remote"
import * as Yjs from "@sworm/sworm/yjs"
import { Denied, DocApi } from "../api.ts"

const user = new URLSearchParams(location.search).get("who") || "Anonymous"

let token: string | undefined
const logIn = async (): Promise<string> => {
  const response = await fetch(`/login/${encodeURIComponent(user)}`, { method: "POST" })
  if (!response.ok) throw new Error(`The login has failed with the status ${response.status}`)
  return response.text()
}
const docs = Remote.client(DocApi, {
  url: "/api",
  headers: async () => ({ authorization: `Bearer ${token ??= await logIn()}` })
})

const doc = new Y.Doc()
const awareness = new Awareness(doc)
const hue = doc.clientID % 360
awareness.setLocalStateField("user", {
  name: user,
  color: `hsl(${hue} 70% 35%)`,
  colorLight: `hsl(${hue} 70% 35% / 20%)`
})
// Each user has a separate local copy, because the binding uploads the copy's edits as the current user.
const localCopy = new IndexeddbPersistence(`${user}/notes`, doc)
const binding = Yjs.bind(docs, "notes", doc, { awareness, user })

const readOnly = new Compartment()
const view = new EditorView({
  parent: document.querySelector("main")!,
  extensions: [
    keymap.of([...yUndoManagerKeymap, ...defaultKeymap]),
    placeholder("Write something"),
    EditorView.lineWrapping,
    readOnly.of([]),
    yCollab(doc.getText(), awareness)
  ]
})
view.focus()

const showStatus = (): void => {
  const { connection, error, value: { hasUnsavedEdits, isReadOnly } } = binding.getSnapshot()
  // The binding retries by itself, and its next attempt gets a new token.
  if (error instanceof Denied) token = undefined
  if (isReadOnly !== view.state.readOnly) {
    view.dispatch({ effects: readOnly.reconfigure(EditorState.readOnly.of(isReadOnly)) })
  }
  // Until the local copy has loaded, it may have edits that the binding doesn't know of.
  const isLoading = connection === "connecting" || !localCopy.synced
  const saving = hasUnsavedEdits ? "Unsaved edits" : isLoading ? "Loading" : isReadOnly ? "Read-only" : "Saved"
  document.querySelector("output")!.textContent = [saving, connection, error?.message].filter(Boolean).join(" · ")
}
binding.subscribe(showStatus)
void localCopy.whenSynced.then(showStatus)
