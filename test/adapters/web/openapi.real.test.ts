// A client that is generated from the OpenAPI document gets from the server what the document says.
import { afterAll, assert, beforeAll, it } from "@effect/vitest"
import { createClient } from "@hey-api/openapi-ts"
import { Context, Effect, Exit, Layer, References, Scope } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import * as Web from "@sworm/sworm/web"
import { Feed, startFeeds } from "./routes.ts"

interface BodySchema {
  readonly $ref?: string
  readonly anyOf?: ReadonlyArray<BodySchema>
  readonly required?: ReadonlyArray<string>
}

interface Operation {
  readonly operationId: string
  readonly responses: Record<number, { readonly content?: Record<string, { readonly schema: BodySchema }> }>
}

interface ApiDocument {
  readonly paths: Record<string, Record<string, Operation>>
  readonly components: { readonly schemas: Record<string, BodySchema> }
}

interface Outcome {
  readonly data?: unknown
  readonly stream?: AsyncIterable<unknown>
}

const LONG = `tenant/${"x".repeat(400)}`
const scope = Scope.makeUnsafe()
// below the project, where all runtimes find the generated files
const cache = fileURLToPath(new URL("../../../.snippets", import.meta.url))
mkdirSync(cache, { recursive: true })
const folder = mkdtempSync(join(cache, "openapi-"))
let baseUrl: string
let described: ApiDocument
let generated: Record<string, (options: object) => Promise<Outcome>>

beforeAll(async () => {
  const port = await Effect.runPromise(
    Effect.gen(function* () {
      const { feeds, layer } = yield* startFeeds
      yield* feeds.register(LONG, Feed, {})
      const served = Layer.provideMerge(HttpRouter.serve(layer()), Web.layerServer({ listen: "127.0.0.1:0" }))
      const { address } = Context.get(yield* Layer.build(served), HttpServer.HttpServer)
      return (address as { readonly port: number }).port
    }).pipe(Scope.provide(scope), Effect.provideService(References.MinimumLogLevel, "None"))
  )
  baseUrl = `http://127.0.0.1:${port}`
  described = await (await fetch(`${baseUrl}/feeds/openapi.json`)).json() as ApiDocument
  await createClient({
    input: structuredClone(described) as never,
    output: { path: folder, module: { extension: ".ts" } },
    logs: { level: "silent", file: false }
  })
  generated = await import(pathToFileURL(join(folder, "sdk.gen.ts")).href)
}, 120_000)

afterAll(async () => {
  rmSync(folder, { recursive: true })
  await Effect.runPromise(Scope.close(scope, Exit.void))
})

const hasFields = (body: unknown, { $ref, anyOf, required = [] }: BodySchema): boolean =>
  $ref !== undefined
    ? hasFields(body, described.components.schemas[$ref.split("/").at(-1)!]!)
    : anyOf?.some((member) => hasFields(body, member)) ?? required.every((field) => field in (body as object))

/** Asserts that the document lists the status of a response, its content type and the fields of its body. */
const assertDescribed = async ({ method, url }: Request, response: Response): Promise<void> => {
  const { responses } = described
    .paths[`/feeds/{name}/${new URL(url).pathname.split("/").at(-1)}`]![method.toLowerCase()]!
  assert.property(responses, String(response.status))
  const { content = {} } = responses[response.status]!
  const type = response.headers.get("content-type")
  assert.deepStrictEqual(Object.keys(content), type === null ? [] : [type])
  if (type === "application/json") assert.isTrue(hasFields(await response.json(), content[type]!.schema))
}

/** Calls a generated function, and returns the status with the reply or the elements. */
const call = async (operation: string, name: string, options: object): Promise<ReadonlyArray<unknown>> => {
  let exchanged!: readonly [Request, Response]
  const recording = async (request: Request): Promise<Response> => {
    const response = await fetch(request)
    exchanged = [request, response.clone()]
    return response
  }
  const all = { baseUrl, path: { name }, fetch: recording, sseMaxRetryAttempts: 1, ...options }
  const { data, stream } = await generated[operation]!(all)
  const elements: Array<unknown> = []
  for await (const element of stream ?? []) elements.push(element)
  await assertDescribed(...exchanged)
  const { status } = exchanged[1]
  // the client yields `undefined` for a comment
  return status === 200 ? [status, data ?? elements.filter((element) => element !== undefined)] : [status]
}

const text = { body: { text: "hello" } }

it.for<readonly [string, string, string, object, ReadonlyArray<unknown>]>([
  ["a reply", "feedPost", "a", text, [200, 5]],
  ["no payload and no reply", "feedClear", "a", { body: {} }, [204]],
  ["a long name", "feedPost", LONG, text, [200, 5]],
  ["a read by POST", "feedFind", "a", { body: { topics: ["x"] } }, [200, ["x"]]],
  ["a list of none", "feedFindGet", "a", { query: { topics: [] } }, [200, []]],
  ["a list of one", "feedFindGet", "a", { query: { topics: ["x y&z"] } }, [200, ["x y&z"]]],
  ["a list of two, and a number", "feedFindGet", "a", { query: { topics: ["x", "y"], max: "1" } }, [200, ["x"]]],
  ["a stream", "feedEvents", "a", { query: { topics: ["x"] } }, [200, ["x", null]]],
  ["a stream by POST", "feedEventsPost", "a", { body: { topics: ["x"] } }, [200, ["x", null]]],
  ["a stream with a nested payload", "feedFiltered", "a", { body: { filter: { topics: ["x"] } } }, [200, ["x", null]]],
  ["a finished stream", "feedQuiet", "a", { headers: { "last-event-id": "end" } }, [204]],
  ["a stream of nobody", "feedQuiet", "nobody", {}, [404]],
  ["a stream that a middleware refuses", "feedGuarded", "a", {}, [422]],
  ["a view that is not allowed", "feedCount", "private", {}, [403]],
  ["a declared error", "feedPost", "a", { body: { text: "" } }, [422]],
  ["a wrong payload", "feedPost", "a", { body: { text: 7 } }, [400]],
  ["a wrong query", "feedFindGet", "a", { query: { max: "many" } }, [400]],
  ["a large payload", "feedPost", "a", { body: { text: "x".repeat(70_000) } }, [413]],
  ["another content type", "feedPost", "a", { ...text, headers: { "Content-Type": "text/plain" } }, [415]],
  ["another origin", "feedPost", "a", { ...text, headers: { origin: "https://evil.example" } }, [403]],
  ["a key", "feedPay", "a", { body: { id: "1", cents: 1 } }, [204]],
  ["that key with another payload", "feedPay", "a", { body: { id: "1", cents: 2 } }, [409]],
  ["a crash", "feedBreak", "a", { body: {} }, [500]]
])("A generated client matches the OpenAPI spec: %s", async ([, operation, name, options, expected]) => {
  assert.deepStrictEqual(await call(operation, name, options), expected)
})
