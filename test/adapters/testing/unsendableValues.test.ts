/** Tests that the placement of a process doesn't decide whether `TestCluster` catches a value that can't be sent. */
import { Effect, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { afterEach, describe, expect, it, vi } from "vitest"
import { isDeepStrictEqual } from "node:util"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"

const Box = Process.make("Box", {
  protocol: [
    Rpc.make("Put", { payload: { value: Schema.Unknown } }),
    Rpc.make("Get", { success: Schema.Unknown }),
    Rpc.make("Fail", { error: Schema.Unknown }),
    Rpc.make("Read", { success: Schema.Unknown, stream: true })
  ]
})
class Boxes extends Sworm.Service<Boxes>()("Boxes", { processes: [Box] }) {}

const programWith = (value: unknown) =>
  Layer.provide(
    Boxes.layer,
    Boxes.toLayer(Box, {
      init: () => Effect.void,
      handlers: {
        Put: () => Effect.void,
        Get: () => Effect.succeed(value),
        Fail: () => Effect.fail(value),
        Read: () => Stream.make(value)
      }
    })
  )

/** Sends a value in each way that a call has, from each node. Returns the errors by "local" and "remote". */
const errorsOf = (value: unknown, nodes: ReadonlyArray<string>) =>
  TestCluster.run(programWith(value), { nodes }, function* (cluster) {
    yield* cluster.client(Boxes).register("x", Box, {})
    const host = yield* cluster.nodeOf(Boxes, "x")
    const errors: Record<string, ReadonlyArray<string>> = {}
    let warnings: ReadonlyArray<string> = []
    for (const node of [host, ...nodes.filter((node) => node !== host)]) {
      const box = cluster.client(Boxes, node).ensure(Box, "x", {})
      const ways: ReadonlyArray<Effect.Effect<unknown, unknown>> = [
        box.Put({ value }),
        box.Get(),
        Effect.catchIf(box.Fail(), (error) => isDeepStrictEqual(error, value), () => Effect.void),
        Stream.runDrain(box.Read())
      ]
      const outcomeOf = Effect.match({ onSuccess: () => "", onFailure: String })
      errors[node === host ? "local" : "remote"] = yield* Effect.forEach(ways, outcomeOf)
      if (node === host) warnings = [...cluster.warnings]
    }
    return { local: errors["local"], remote: errors["remote"], warnings }
  })

const NO_ERRORS = ["", "", "", ""]
const ENCODING_ERRORS = NO_ERRORS.map(() => expect.stringContaining("(Encoding)"))

afterEach(() => void vi.restoreAllMocks())

describe("a local message in TestCluster", () => {
  it("fails like a remote message if its value can't be encoded", async () => {
    const { local, remote, warnings } = await errorsOf(new Map([["pen", 2]]), ["a", "b"])
    expect(local).toEqual(ENCODING_ERRORS)
    expect(local).toEqual(remote)
    expect(warnings.join()).not.toContain("delivered unchanged")
  })

  it("only causes warnings if the test has begun with one node", async () => {
    const { local, warnings } = await errorsOf(new Map(), ["a"])
    expect(local).toEqual(NO_ERRORS)
    expect(warnings.join()).toContain("would be refused")
  })

  it("prints one warning for each message if its value is too large", async () => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
    const { local, remote, warnings } = await errorsOf("x".repeat(2_000_000), ["a", "b"])
    expect([local, remote, warnings]).toEqual([NO_ERRORS, ENCODING_ERRORS, []])
    const warningFor = (tag: string) =>
      expect.stringMatching(`"${tag}" of "Box" works only within a node.*maxFrameBytes`)
    expect(warn.mock.calls.flat()).toEqual(["Put", "Get", "Fail", "Read"].map(warningFor))
  })

  it("is copied even if its schema accepts anything", () => {
    const value = { pen: 2 }
    return TestCluster.run(programWith(value), {}, function* (cluster) {
      yield* cluster.client(Boxes).register("x", Box, {})
      const boxes = cluster.client(Boxes, yield* cluster.nodeOf(Boxes, "x"))
      const response = yield* boxes.client(Box, "x").Get()
      expect(response).toEqual(value)
      expect(response).not.toBe(value)
    })
  })
})
