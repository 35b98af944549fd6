import { expect, it, vi } from "@effect/vitest"
import { HandshakeWatch } from "../../../adapters/web/handshakeWatch.ts"
import process from "node:process"
import { stub } from "../../support/stubs.ts"

it.each([["an earlier listener", 1], ["a later listener", 1], ["Sworm", 0], ["nobody", 0]])(
  "If %s ends a handshake, the number of warnings is %i",
  async (actor, count) => {
    const [warn, stream] = [vi.fn(), { writableEnded: actor === "an earlier listener" }]
    new HandshakeWatch(warn).onUpgrade(
      stub({ incoming: { headers: {} }, stream }),
      () => stream.writableEnded ||= actor === "Sworm"
    )
    stream.writableEnded ||= actor === "a later listener"
    await new Promise((resolve) => process.nextTick(resolve))
    expect(warn).toHaveBeenCalledTimes(count)
  }
)
