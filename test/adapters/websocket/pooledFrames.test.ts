import { expect, it } from "@effect/vitest"
import { PooledFrames } from "../../../adapters/websocket/pooledFrames.ts"

it.each([[8191, false], [8192, true], [81_916, true], [81_917, false]])(
  "A frame of %i bytes is pooled: %s",
  (bytes, isPooled) => {
    expect(new PooledFrames(4).lend(bytes)?.length).toBe(isPooled ? bytes : undefined)
  }
)

it("A lent frame follows the space for its header, and is pooled until its buffer is taken", () => {
  const pool = new PooledFrames(4)
  const frame = pool.lend(8192)!
  expect([pool.isPooledFrame(frame), pool.isPooledFrame(new Uint8Array(8192))]).toEqual([true, false])
  expect(frame.byteOffset - pool.take(frame).byteOffset).toBe(4)
  expect(pool.isPooledFrame(frame)).toBe(false)
})

it("The pool reuses 16 released buffers, and never lends one twice", () => {
  const pool = new PooledFrames(4)
  const takeMany = () => Array.from({ length: 20 }, () => pool.take(pool.lend(8192)!))
  const released = takeMany()
  for (const buffer of released) pool.release(buffer)
  const taken = takeMany()
  expect([new Set(taken).size, taken.filter((buffer) => released.includes(buffer)).length]).toEqual([20, 16])
})
