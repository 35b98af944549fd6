/**
 * Collaborative documents with [Yjs](https://docs.yjs.dev), as rooms. `room` and `expose` declare a document type,
 * `implement` stores its documents, and `bind` synchronizes a `Y.Doc` with one of them. Server code uses `read` and `edit`.
 * Requires the packages `yjs`, version 13, and `y-protocols`.
 *
 * - A binding reports an edit as saved only after the edit is stored, and other editors see only stored edits.
 * - A binding keeps every other edit, and reports why that edit is unsaved.
 * - An update that is invalid or too large changes nothing.
 *
 * A document's process stores each update, and compacts the updates when they outweigh the document. Loading and
 * compacting block the node's thread while Yjs decodes or encodes the document. Yjs also keeps a clock for each `Y.Doc`
 * that has ever edited the document, and each edit takes time in proportion to their number.
 *
 * @module yjs
 */
export { bind, type Binding, type BindingSnapshot, type BindOptions, type DocumentStatus } from "./binding.ts"
export type { DocumentCallback } from "./callbacks.ts"
export {
  type AnyDocument,
  type DocumentDeclaration,
  type DocumentLogin,
  type DocumentRoom,
  expose,
  room
} from "./definition.ts"
export { DocumentReplaced, DocumentTooLarge, InvalidUpdate, ReadOnly, UserChanged } from "./errors.ts"
export { type DocumentAccess, type DocumentImplementation, type DocumentOptions, implement } from "./implement.ts"
export type { DocumentClient, DocumentFailure } from "./protocol.ts"
export { edit, type EditOptions, read } from "./serverCalls.ts"
export type { EditFailure } from "./serverProtocol.ts"
