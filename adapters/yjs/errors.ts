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

/** A client has sent bytes that Yjs can't apply. The document is unchanged. */
export class InvalidUpdate extends InvalidUpdateBase {
  override get message(): string {
    return `The document "${this.name}" has rejected an invalid update (${this.detail}). Check that the client uses Yjs 13`
  }
}

const UserChangedBase: ErrorClass<UserChanged, "UserChanged", { readonly name: Schema.String }> = TaggedError<
  UserChanged
>()("UserChanged", { name: Schema.String })

/** The binding has ended, because its client has reconnected for a new login, or its login now belongs to another user. */
export class UserChanged extends UserChangedBase {
  override get message(): string {
    return `The login has changed, so edits of "${this.name}" are no longer saved. Bind a new Y.Doc for the new user`
  }
}

const DocumentReplacedBase: ErrorClass<DocumentReplaced, "DocumentReplaced", { readonly name: Schema.String }> =
  TaggedError<DocumentReplaced>()("DocumentReplaced", { name: Schema.String })

/** The binding has ended, because its document was deleted or lost, and the name now belongs to a new document. */
export class DocumentReplaced extends DocumentReplacedBase {
  override get message(): string {
    return `The document "${this.name}" has been created again. Bind a new Y.Doc, or the same one to restore its content`
  }
}
