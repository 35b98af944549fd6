/** The interface through which a node finds out what to do with a message whose payload has unknown fields. */
import type { Effect } from "effect"
import type { HostedType } from "./hostedSworm.ts"

/** A message with fields that this node's program doesn't declare. */
export interface UnknownFieldsOfMessage {
  readonly sworm: string
  readonly type: string
  readonly tag: string
  /** The encoded payload. */
  readonly payload: unknown
  /** The paths of the unknown fields, such as `items[].note`. */
  readonly paths: ReadonlyArray<string>
}

export interface DeclaredFields {
  /** Records that this node's program knows the messages of a process type. */
  declare(sworm: string, type: HostedType): void
  /**
   * Returns why the message must not be handled here, or `undefined` if no member declares any of its unknown fields.
   * `beforeAsking` runs if the other members have to be asked.
   */
  whyWait<E = never>(
    message: UnknownFieldsOfMessage,
    beforeAsking?: Effect.Effect<void, E>
  ): Effect.Effect<string | undefined, E>
}
