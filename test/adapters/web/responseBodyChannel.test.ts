import { expect, it, vi } from "@effect/vitest"
import { Cause, Context, Effect, Stream } from "effect"
import { BodyChannel } from "../../../adapters/web/responseBodyChannel.ts"

it.effect("A chunk counts as buffered until the next pull, and a disconnect ends the body", () =>
  Effect.gen(function* () {
    const discard = vi.fn()
    const channel = new BodyChannel({ waitingEvents: () => [], discard }, Context.empty())
    const pull = yield* Stream.toPull(channel.stream(Effect.succeed([new Uint8Array(10)])))
    yield* Effect.all([pull, pull, pull])
    expect([channel.writtenBytes, channel.bufferedBytes]).toEqual([20, 10])
    channel.disconnect()
    expect(Cause.isDone(yield* Effect.flip(pull))).toBe(true)
    expect([channel.bufferedBytes, discard.mock.calls.length]).toEqual([0, 1])
  }))
