import { expect, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { makeDeathProofs } from "../../../adapters/websocket/deathProofs.ts"
import * as WebSocketTransport from "../../../adapters/websocket/mod.ts"
import { Transport } from "../../../src/Transport.ts"
import { readFileSync, readlinkSync } from "node:fs"
import { type AddressInfo, createServer } from "node:net"
import process from "node:process"
import { describe } from "vitest"

const start = Effect.gen(function* () {
  const server = yield* Effect.acquireRelease(
    Effect.sync(() => createServer()),
    (open) => Effect.sync(() => open.close())
  )
  yield* Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void)))
  const address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port }
  const scope = yield* Scope.fork(yield* Effect.scope)
  const node = yield* Scope.provide(makeDeathProofs(address, () => {}), scope)
  const releasePort = Effect.callback<void>((resume) => void server.close(() => resume(Effect.void)))
  return {
    address,
    scope,
    releasePort,
    port: node.describePort()!,
    observer: yield* makeDeathProofs(undefined, () => {})
  }
})

describe("A free port", () => {
  it.effect("proves a death within the same network namespace, until the node is evicted", () =>
    Effect.gen(function* () {
      const { observer, port, releasePort } = yield* start
      expect(yield* observer.isAbandoned(port)).toBe(false)
      yield* releasePort
      expect([yield* observer.isAbandoned(port), yield* observer.isAbandoned(`other${port}`)]).toEqual([true, false])
      observer.forget(port)
      expect(yield* observer.isAbandoned(port)).toBe(false)
    }))

  it.effect("proves nothing after a regular close", () =>
    Effect.gen(function* () {
      const { observer, port, releasePort, scope } = yield* start
      yield* Effect.andThen(Scope.close(scope, Exit.void), releasePort)
      expect(yield* observer.isAbandoned(port)).toBe(false)
    }))

  it.effect("proves nothing if two nodes of one program have shared the port", () =>
    Effect.gen(function* () {
      const { address, observer, port, releasePort } = yield* start
      const second = yield* makeDeathProofs(address, () => {})
      yield* releasePort
      expect([yield* observer.isAbandoned(port), second.describePort()]).toEqual([false, undefined])
    }))
})

it.live("A transport writes its queued frames if the program exits, until the transport closes", () =>
  Effect.gen(function* () {
    let flushes = 0
    // The test runner's own listeners must not run.
    const exit = (): void => process.listeners("exit").find(({ name }) => name === "runExitListeners")?.(0)
    yield* Effect.scoped(Effect.map(makeDeathProofs(undefined, () => void flushes++), exit))
    exit()
    expect(flushes).toBe(1)
  }))

it.live(
  "A node names its kernel and network namespace, which differ at the ends of a tunnel",
  () =>
    Effect.gen(function* () {
      const { network } = yield* Effect.provide(Transport, WebSocketTransport.layer({ listen: "127.0.0.1:0" }))
      expect(network).toContain(readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim())
      expect(network).toContain(readlinkSync("/proc/self/ns/net"))
    })
)
