// A name or a value beyond its limit fails with a short, typed error.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { steer } from "../support.ts"

const content = { value: Schema.Unknown }
const Box = Process.make("Box", { args: content, state: Schema.Int, protocol: [Rpc.make("Put", { payload: content })] })
class Boxes extends Sworm.Service<Boxes>()("Boxes", { processes: [Box], durable: true, placement: steer }) {}
const Live = Layer.provide(
  Boxes.layer,
  Boxes.toLayer(Box, { init: () => Effect.succeed(0), handlers: { Put: () => Effect.void } })
)

const nested = (depth: number) => ({ value: Array.from({ length: depth }).reduce((inner) => [inner], 1) })

it("rejects a huge name with a short error, and says why", () =>
  TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
    const [boxes, name] = [cluster.client(Boxes), "x".repeat(1_000_000)]
    // The longest valid name is a prefix of the huge one.
    yield* boxes.register(name.slice(0, 512), Box, nested(0))
    const errors = [
      yield* Effect.flip(boxes.client(Box, name).Put(nested(0))),
      yield* Effect.flip(boxes.register(name, Box, nested(0))),
      yield* Effect.flip(boxes.unregister(name))
    ]
    for (const { message } of errors) expect(message.length).toBeLessThan(1000)
    for (const { message } of errors.slice(0, 2)) expect(message).toContain("too long: 1 to 512 bytes")
    expect(yield* boxes.exists(name)).toBe(false)
  }))

it("rejects args and payloads that are nested too deeply, on the same node and on another", () =>
  TestCluster.run(Live, { nodes: ["a", "b"] }, function* (cluster) {
    const [boxes, deep] = [cluster.client(Boxes, "a"), nested(200_000)]
    expect(yield* Effect.flip(boxes.register("deep", Box, deep))).toMatchObject({ _tag: "InvalidInput" })
    for (const name of ["box@a", "box@b"]) {
      const box = boxes.ensure(Box, name, nested(400))
      yield* box.Put(nested(400))
      expect((yield* Effect.flip(box.Put(deep))).message).toMatch(/Encoding.* nested more than 500 deep/)
    }
  }))
