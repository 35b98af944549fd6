/** The error of a message for which an inbox has no room. */
import { Schema } from "effect"
import { type ErrorClass, TaggedError } from "../../src/services/extensionPoints.ts"

const InboxFullBase: ErrorClass<
  InboxFull,
  "InboxFull",
  { readonly receiver: Schema.String; readonly capacity: Schema.Number; readonly deadLetters: Schema.Number }
> = /* @__PURE__ */ TaggedError<InboxFull>()("InboxFull", {
  receiver: Schema.String,
  capacity: Schema.Number,
  deadLetters: Schema.Number
})

/** A message was not stored, because its receiver already has `capacity` undelivered messages, including dead letters. */
export class InboxFull extends InboxFullBase {
  override get message(): string {
    return `The inbox of "${this.receiver}" is full (capacity: ${this.capacity}, dead letters: ${this.deadLetters}), so ` +
      "the message was not stored. Send it again later, retry or discard the dead letters, or raise the option capacity"
  }
}
