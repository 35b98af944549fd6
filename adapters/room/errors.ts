/** The errors of rooms. */
import { Schema } from "effect"
import { type ErrorClass, TaggedError } from "../remote/errors.ts"

const NotConnectedBase: ErrorClass<NotConnected, "NotConnected", { readonly name: Schema.String }> = TaggedError<
  NotConnected
>()("NotConnected", { name: Schema.String })

/** The message did not come from an open connection of the room, or that connection belongs to another user. */
export class NotConnected extends NotConnectedBase {
  override get message(): string {
    return `The caller has no open connection to the room "${this.name}". Join the room, and use the "call" of the result`
  }
}

const RoomFullBase: ErrorClass<
  RoomFull,
  "RoomFull",
  { readonly name: Schema.String; readonly maxConnections: Schema.Int }
> = TaggedError<RoomFull>()("RoomFull", { name: Schema.String, maxConnections: Schema.Int })

/** The room has `maxConnections` connections already. Its `connect` hook has not run. */
export class RoomFull extends RoomFullBase {
  override get message(): string {
    return `The room "${this.name}" is full, with ${this.maxConnections} connections. Try again later, or raise maxConnections`
  }
}

const KickedBase: ErrorClass<Kicked, "Kicked", { readonly name: Schema.String }> = TaggedError<Kicked>()("Kicked", {
  name: Schema.String
})

/** The room has closed this connection with `kick`. The client can join again, unless `connect` rejects it. */
export class Kicked extends KickedBase {
  override get message(): string {
    return `The room "${this.name}" has closed this connection`
  }
}
