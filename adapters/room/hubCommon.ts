/** The definitions that the parts of a hub share. */
import { Effect, type Latch, type Stream } from "effect"
import { SwormError } from "../../mod.ts"
import type * as Protocol from "./protocol.ts"

/** The client with which a web server sends the internal messages to a room's process. */
export interface RoomClient {
  "~Join"(request: Protocol.JoinRequest): Effect.Effect<Protocol.Welcome, unknown>
  "~Owner"(): Effect.Effect<string, unknown>
  "~Presence"(request: unknown): Effect.Effect<void, unknown>
  "~Leave"(request: unknown): Effect.Effect<void, unknown>
  "~Name"(): Effect.Effect<string, unknown>
  "~Feed"(request: Protocol.FeedRequest): Stream.Stream<Protocol.FeedItem, unknown>
  "~Claim"(request: Protocol.ClaimRequest): Effect.Effect<void, unknown>
}

/** Runs an effect whenever a latch has been opened, with a pause after each run. */
export const runWhenOpened = (
  latch: Latch.Latch,
  pauseMs: number,
  run: () => Effect.Effect<unknown>
): Effect.Effect<never> =>
  Effect.forever(
    latch.await.pipe(Effect.andThen(latch.close), Effect.andThen(run), Effect.andThen(Effect.sleep(pauseMs)))
  )

/** Returns a transient error that ends a client's stream, and makes the client resume its connection. */
export const resumeError = (name: string, detail: string): Effect.Effect<never, SwormError.CallError> =>
  Effect.fail(new SwormError.CallError({ name, code: "Stopped", detail }))
