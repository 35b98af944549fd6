// A program with two transports that disconnect and close: run by ending.real.portable.test.ts.
import { Effect } from "effect"
import { open, waitUntil } from "./support.ts"

// far longer than the program may take
const options = { handshakeTimeout: "2 minutes" } as const

await Effect.runPromise(Effect.scoped(Effect.gen(function* () {
  const a = yield* open({ id: "a", ...options })
  const b = yield* open({ id: "b", ...options })
  yield* a.transport.connect(b.address)
  yield* waitUntil("b has a", () => b.reported.up.length === 1)
  a.transport.disconnect("b", "it is thought dead")
  yield* waitUntil("b is told", () => b.reported.down.length === 1)
})))
console.log("closed")
