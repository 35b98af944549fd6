import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { EventEmitter } from "node:events"
import { OpenSockets } from "../../../adapters/websocket/openSockets.ts"

class FakeSocket extends EventEmitter {
  readonly CONNECTING = 0
  readonly OPEN = 1
  readyState = 1
  terminate(): void {
    this.readyState = 2
  }
}
const isTerminated = ({ readyState }: FakeSocket): boolean => readyState === 2
const setUp = () => {
  const sockets = new OpenSockets({ maxConnections: 2, handshakeTimeoutMs: 1000 }, { record: () => {} } as never)
  const add = (method: "accept" | "watch", isAuthenticated = false): FakeSocket => {
    const socket = new FakeSocket()
    sockets[method](socket as never)
    if (isAuthenticated) sockets.markAuthenticated(socket as never)
    return socket
  }
  return { sockets, add }
}

it("Only open sockets that are dialled or authenticated count towards maxConnections", () => {
  const { add, sockets } = setUp()
  const [dialled, unauthenticated] = [add("watch"), add("accept")]
  expect(sockets.isFull).toBe(false)
  unauthenticated.emit("close")
  add("accept", true)
  expect(sockets.isFull).toBe(true)
  dialled.emit("close")
  expect(sockets.isFull).toBe(false)
})

it("Each unauthenticated socket beyond the limit displaces the oldest one that is still open", () => {
  const { add } = setUp()
  expect([true, false, false, false, false].map((isAuthenticated) => add("accept", isAuthenticated)).map(isTerminated))
    .toEqual([false, true, true, false, false])
})

it("An error or a throwing handler terminates only its own socket", () => {
  const { add, sockets } = setUp()
  const all = [add("accept", true), add("accept"), add("accept")] as const
  all[0].emit("error", new Error("reset"))
  sockets.guardHandler(all[1] as never, (text) => JSON.parse(String(text)))("{")
  expect(all.map(isTerminated)).toEqual([true, true, false])
})

it.effect("Closing terminates connecting sockets immediately, and open sockets after 300 ms", () =>
  Effect.gen(function* () {
    const { add, sockets } = setUp()
    const all = [Object.assign(add("watch"), { readyState: 0 }), add("watch")]
    yield* Effect.forkChild(sockets.close())
    yield* TestClock.adjust(299)
    expect(all.map(isTerminated)).toEqual([true, false])
    yield* TestClock.adjust(1)
    expect(all.map(isTerminated)).toEqual([true, true])
  }))
