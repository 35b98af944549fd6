/** The reasons for which a document rejects an edit. */
import { Schema } from "effect"
import { type ErrorClass, TaggedError } from "../remote/errors.ts"

const ReadOnlyBase: ErrorClass<ReadOnly, "ReadOnly", { readonly name: Schema.String }> = TaggedError<ReadOnly>()(
  "ReadOnly",
  { name: Schema.String }
)

/** The connection may only read the document, because `access` has returned `"read"`. */
export class ReadOnly extends ReadOnlyBase {
  override get message(): string {
    return `The document "${this.name}" is read-only for this connection. Get write access, and bind the document again`
  }
}

const DocumentTooLargeBase: ErrorClass<
  DocumentTooLarge,
  "DocumentTooLarge",
  {
    readonly name: Schema.String
    readonly maxDocumentBytes: Schema.Int
    readonly isOutOfMemory: Schema.optionalKey<Schema.Boolean>
  }
> = TaggedError<DocumentTooLarge>()("DocumentTooLarge", {
  name: Schema.String,
  maxDocumentBytes: Schema.Int,
  isOutOfMemory: Schema.optionalKey(Schema.Boolean)
})

/**
 * An edit would make the document larger than `maxDocumentBytes`, or too large for the memory of its node (`isOutOfMemory`).
 * A binding retries after a deletion.
 *
 * In memory, a long text takes about its encoded size, but a table of `Y.Map`s takes thirty times as much. The server
 * therefore estimates the memory of each update, and compares it with the size at which the node is full.
 * `isOutOfMemory` is `true` in these cases:
 *
 * - The edit enlarges the document to more than 60% of that size. With `onChange`, which needs a copy, the limit is
 *   30%.
 * - The edit takes more than 1 MiB of memory, and the node doesn't have that much left.
 * - `Yjs.edit` would have to copy a document that takes more than 30%. `onChange` fails for such a document, too.
 *
 * A stored document opens whatever its estimate is. A binding uploads such a rejected edit again after a pause that
 * grows from 5 seconds to 5 minutes, or immediately after `binding.retry()`.
 */
export class DocumentTooLarge extends DocumentTooLargeBase {
  override get message(): string {
    return this.isOutOfMemory === true
      ? `The document "${this.name}" would not fit into the server's memory. Delete some content, or give the server more memory`
      : `The document "${this.name}" would exceed ${this.maxDocumentBytes} bytes. Delete some content, or raise maxDocumentBytes`
  }
}

const InvalidUpdateBase: ErrorClass<
  InvalidUpdate,
  "InvalidUpdate",
  { readonly name: Schema.String; readonly detail: Schema.String }
> = TaggedError<InvalidUpdate>()("InvalidUpdate", { name: Schema.String, detail: Schema.String })

/** A client has sent an update whose structure is invalid, or that Yjs can't apply. The document is unchanged. */
export class InvalidUpdate extends InvalidUpdateBase {
  override get message(): string {
    return `The document "${this.name}" has rejected an invalid update (${this.detail}). Check that the client uses Yjs 13`
  }
}

const UserChangedBase: ErrorClass<UserChanged, "UserChanged", { readonly name: Schema.String }> = TaggedError<
  UserChanged
>()("UserChanged", { name: Schema.String })

/**
 * The binding has ended, because its client has reconnected for a new login, or its login now belongs to another user.
 *
 * A binding also ends with this error if the server sees another `owner` than the `user` of the binding or its client,
 * even without a reconnection.
 */
export class UserChanged extends UserChangedBase {
  override get message(): string {
    return `The login has changed, so edits of "${this.name}" are no longer saved. Bind a new Y.Doc for the new user`
  }
}

const DocumentReplacedBase: ErrorClass<DocumentReplaced, "DocumentReplaced", { readonly name: Schema.String }> =
  TaggedError<DocumentReplaced>()("DocumentReplaced", { name: Schema.String })

/**
 * The binding has ended, because its document was deleted or lost, and the name now belongs to a new document.
 *
 * That happens if a document is created again after a deletion, a reset or the restore of a backup that lacks it. A new
 * binding can't tell which document its `Y.Doc` comes from, so if pages keep copies in IndexedDB, give a new document a
 * new name.
 */
export class DocumentReplaced extends DocumentReplacedBase {
  override get message(): string {
    return `The document "${this.name}" has been created again. Bind a new Y.Doc, or the same one to restore its content`
  }
}
