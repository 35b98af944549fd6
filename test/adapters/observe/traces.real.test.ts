// Nightly only.
// Tests that a trace covers the caller, the nodes and the handler's work, when two programs send it to a collector.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, type Scope, Stream, Tracer } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { spawn } from "node:child_process"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { fileURLToPath } from "node:url"
import type { Runtime } from "../../../scripts/runtimes.ts"
import { decodeSpan, encodeSpan } from "../../../src/process/load/tracing.ts"
import { three, timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { freeAddress } from "../../cluster/proxy.ts"
import { Stage, startCluster, steer, Thing, thingsOf, TIMEOUT_MS, until } from "../../engine/support.ts"

interface Span {
  readonly traceId: string
  readonly spanId: string
  readonly parentSpanId?: string
  readonly name: string
  readonly kind: number
  readonly links?: ReadonlyArray<{ readonly traceId: string; readonly spanId: string }>
  readonly service: string
}

interface Exported {
  readonly resourceSpans: ReadonlyArray<{
    readonly resource: {
      readonly attributes: ReadonlyArray<{ readonly key: string; readonly value: { readonly stringValue?: string } }>
    }
    readonly scopeSpans: ReadonlyArray<{ readonly spans: ReadonlyArray<Omit<Span, "service">> }>
  }>
}

/** A collector that understands OTLP as JSON. */
const collect = Effect.gen(function* () {
  const spans: Array<Span> = []
  const server = createServer(async (request, response) => {
    let text = ""
    for await (const part of request) text += String(part)
    for (const { resource, scopeSpans } of (JSON.parse(text) as Exported).resourceSpans) {
      const service = resource.attributes.find(({ key }) => key === "service.name")?.value.stringValue ?? ""
      for (const scope of scopeSpans) for (const span of scope.spans) spans.push({ ...span, service })
    }
    response.writeHead(200, { "content-type": "application/json" }).end("{}")
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.sync(() => server.close().closeAllConnections())
  )
  return { spans, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
})

/** A tracer, and the spans that it has begun. */
const noting = () => {
  const spans: Array<Tracer.Span> = []
  const tracer = Tracer.make({
    span: (options) => {
      const span = new Tracer.NativeSpan(options)
      spans.push(span)
      return span
    }
  })
  return { spans, tracer }
}

const Idler = Process.make("Idler", { protocol: [] })
class Idlers extends Sworm.Service<Idlers>()("Idlers", { processes: [Idler], placement: steer }) {}

const program = fileURLToPath(new URL("./traced.ts", import.meta.url))

/** Starts a program, and waits until it reports that it is ready. */
const run = (runtime: Runtime, args: ReadonlyArray<string>): Effect.Effect<void, Error, Scope.Scope> =>
  Effect.gen(function* () {
    let said = ""
    const child = yield* Effect.acquireRelease(
      Effect.sync(() => spawn(runtime.command, runtime.argsFor(program, args), { stdio: ["ignore", "pipe", "pipe"] })),
      (child) => Effect.sync(() => void child.kill("SIGKILL"))
    )
    child.stdout.on("data", (data) => said += String(data))
    child.stderr.on("data", (data) => said += String(data))
    yield* waitUntil(`${args[0]} is ready`, () => {
      if (child.exitCode !== null) throw new Error(said)
      return said.includes("ready")
    })
  })

describe("a trace", () => {
  it.live("continues from program to program", () =>
    Effect.gen(function* () {
      const { spans, url } = yield* collect
      const [host, caller] = [yield* freeAddress, yield* freeAddress]
      yield* run(three[0], ["host", host, caller, url])
      yield* run(three[1], ["caller", caller, host, url])
      const find = (name: string, kind: number): Span | undefined =>
        spans.find((span) => span.name === name && span.kind === kind)
      yield* waitUntil("all is told", () =>
        find("counting", 1) !== undefined && find("the caller's work", 1) !== undefined)
      const root = find("the caller's work", 1)!
      const client = find("Counter/Add", 3)!
      const server = find("Counter/Add", 2)!
      const handler = find("counting", 1)!
      assert.deepStrictEqual(
        [root, client, server, handler].map(({ service }) =>
          service
        ),
        [
          "caller",
          "caller",
          "host",
          "host"
        ]
      )
      assert.deepStrictEqual(
        [client.parentSpanId, server.parentSpanId, handler.parentSpanId],
        [root.spanId, client.spanId, server.spanId]
      )
      assert.deepStrictEqual(new Set([root, client, server, handler].map(({ traceId }) => traceId)).size, 1)
      assert.strictEqual(find("sworm.register", 3)?.parentSpanId, root.spanId)

      yield* waitUntil("the cast, too", () => find("Counter/Add", 5) !== undefined)
      const [producer, consumer] = [find("Counter/Add", 4)!, find("Counter/Add", 5)!]
      assert.strictEqual(producer.parentSpanId, root.spanId)
      assert.notStrictEqual(consumer.traceId, root.traceId, "nobody waits for it: it is a trace of its own")
      assert.deepStrictEqual(consumer.links?.map(({ spanId }) => spanId), [producer.spanId])
    }), timeout_ms)

  it.live("starts on a node that moves a process, or takes it over", () => {
    const { spans, tracer } = noting()
    const names = () => spans.map(({ attributes, name }) => `${name} ${String(attributes.get("sworm.process.name"))}`)
    return Effect.gen(function* () {
      const { a, b } = yield* startCluster(thingsOf(new Stage()), ["a", "b"])
      for (const name of ["one@b", "two@b"]) yield* a.things.register(name, Thing, { start: 0 })
      assert.deepStrictEqual(names(), [], "what belongs to no trace begins none")
      yield* b.handoff.move("Things", "one@b", "a")
      assert.strictEqual(names()[0], "sworm.move one@b")
      yield* b.kill
      yield* until("it runs here", Effect.map(a.things.client(Thing, "two@b").Get(), (n) => n === 0))
      assert.include(names(), "sworm.takeOver two@b")
    }).pipe(Effect.withTracer(tracer))
  }, TIMEOUT_MS)

  it.live("is shared by all processes that move together", () => {
    const { spans, tracer } = noting()
    return Effect.gen(function* () {
      const layer = Layer.provide(Idlers.layer, Idlers.toLayer(Idler, { init: () => Effect.void, handlers: {} }))
      const { a, b } = yield* startCluster({ service: Idlers, layer }, ["a", "b"])
      for (const name of ["one@b", "two@b", "three@b"]) yield* a.things.register(name, Idler, {})
      yield* Stream.runDrain(b.handoff.drain())
      const moves = spans.filter(({ name }) => name === "sworm.move")
      assert.deepStrictEqual(moves.map(({ attributes }) => attributes.get("sworm.names")), [3])
    }).pipe(Effect.withTracer(tracer))
  }, TIMEOUT_MS)

  it("in an unknown format is ignored, and the message is handled", () => {
    const [trace, span] = ["0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"]
    const read = decodeSpan([trace, span, true])!
    assert.deepStrictEqual(encodeSpan(read), [trace, span, true])
    for (
      const odd of [null, "text", [], [trace], [trace, "x".repeat(16), true], ["0".repeat(32), span, true], [1, 2, 3]]
    ) {
      assert.isUndefined(decodeSpan(odd))
    }
  })
})
