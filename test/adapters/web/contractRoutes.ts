/** Routes that use all parts of effect's requests, responses and sockets. */
import { ByteSize, Effect, type Layer, Option, Stream } from "effect"
import { HttpEffect, HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { Socket } from "effect/socket"
import { Readable } from "node:stream"

type RouteRequest = HttpServerRequest.HttpServerRequest

const { empty, jsonUnsafe, raw, stream, text } = HttpServerResponse
const letters = Stream.encodeText(Stream.concat(Stream.make("a"), Stream.make("b", "c")))
const number = Effect.map(HttpRouter.params, ({ number }) => Number(number))

const about = ({ cookies, headers, method, originalUrl, remoteAddress, url }: RouteRequest) =>
  Effect.succeed(text(
    `${method} ${url} ${originalUrl} ${headers["host"]} ${Option.getOrNull(remoteAddress)} ${
      JSON.stringify(cookies)
    } ` +
      headers["x-twice"]
  ))

const parts = ({ multipartStream }: RouteRequest) =>
  multipartStream.pipe(
    Stream.mapEffect((part) =>
      part._tag === "Field"
        ? Effect.succeed(`${part.key}=${part.value}`)
        : Effect.map(part.contentEffect, (bytes) => `${part.key}=${new TextDecoder().decode(bytes)}`)
    ),
    Stream.runCollect,
    Effect.map((all) => text(all.join()))
  )

/** Waits for the client's first message, and acts then. */
const onMessage = (
  upgrade: Effect.Effect<Socket.Socket, unknown>,
  act: (writer: Socket.Writer, message: string | Uint8Array) => Effect.Effect<void, unknown>
) =>
  Effect.gen(function* () {
    const socket = yield* upgrade
    const [message] = yield* (yield* socket.reader).pull
    yield* act(yield* socket.writer, message)
    return empty()
  })

const echo: Parameters<typeof onMessage>[1] = (writer, message) => writer.write(message)

/** `noted` gets the begin of each endless request, and the close of its scope. */
export const contractRoutes = (noted: Array<string>): Layer.Layer<never, never, HttpRouter.HttpRouter> =>
  HttpRouter.use(Effect.fnUntraced(function* (router) {
    const note = ({ url }: RouteRequest) =>
      Effect.acquireRelease(
        Effect.sync(() => noted.push(`begun ${url}`)),
        () => Effect.sync(() => noted.push(`closed ${url}`))
      )
    const cookies = text("made", { status: 201, statusText: "Made", headers: { "set-cookie": "c=3" } }).pipe(
      HttpServerResponse.setCookieUnsafe("a", "1"),
      HttpServerResponse.setCookieUnsafe("b", "2", { httpOnly: true })
    )
    const routes: Record<`/${string}`, (request: RouteRequest) => Effect.Effect<unknown, unknown, unknown>> = {
      "/text": () => Effect.succeed(text("héllo")),
      "/status/:number": () => Effect.map(number, (status) => text("ignored", { status })),
      "/cookies": () => Effect.succeed(cookies),
      "/stream": () => Effect.succeed(stream(letters)),
      "/sized/:number": () => Effect.map(number, (contentLength) => stream(letters, { contentLength })),
      "/broken": () => Effect.succeed(stream(Stream.concat(letters, Stream.fail("broken")))),
      "/raw/text": () => Effect.succeed(raw("abc")),
      "/raw/node": () => Effect.succeed(raw(Readable.from(["a", "bc"]))),
      "/raw/web": () => Effect.succeed(raw(new Blob(["abc"]).stream())),
      "/fail": () => Effect.fail("failed"),
      "/die": () => Effect.die("died"),
      "/split": () => Effect.succeed(empty({ status: 302, headers: { location: "/a\r\nset-cookie: b" } })),
      "/about": about,
      "/echo": (request) => Effect.map(request.text, text),
      "/twice": (request) => Effect.map(Effect.all([request.text, request.text]), (both) => text(both.join(" "))),
      "/pipe": (request) => Effect.succeed(stream(request.stream)),
      "/json": (request) => Effect.map(request.json, jsonUnsafe),
      "/form": (request) => Effect.map(request.urlParamsBody, (params) => jsonUnsafe([...params])),
      "/parts": parts,
      "/web": () =>
        HttpEffect.fromWebHandler(async (request) =>
          new Response(`${request.method} ${request.url} ${await request.text()}`, { status: 202 })
        ),
      "/limited": (request) =>
        Effect.provideService(Effect.map(request.text, text), HttpServerRequest.MaxBodySize, ByteSize.bytes(1000)),
      "/endless": (request) => Effect.andThen(note(request), Effect.never),
      "/endless/stream": (request) => Effect.as(note(request), stream(Stream.concat(letters, Stream.never))),
      "/socket/echo": (request) => onMessage(request.upgrade, echo),
      "/socket/with": (request) => onMessage(request.upgradeWith({}), echo),
      "/socket/headers": (request) => onMessage(request.upgradeWith({ headers: { "x-own": "1" } }), echo),
      "/socket/die": (request) => onMessage(request.upgrade, () => Effect.die("died")),
      "/socket/refused": (request) => Effect.as(request.upgrade, text("no", { status: 403 })),
      "/socket/all": (request) =>
        onMessage(
          request.upgrade,
          ({ write, writeAll }) =>
            Effect.andThen(writeAll(["a", new TextEncoder().encode("b")]), write(new Socket.CloseEvent(4000)))
        ),
      "/socket/channel": () =>
        Stream.concat(Stream.make("a", "b"), Stream.make(new Socket.CloseEvent(4001))).pipe(
          Stream.pipeThroughChannel(HttpServerRequest.upgradeChannel()),
          Stream.runDrain,
          Effect.as(empty())
        ),
      "/socket/writer": (request) =>
        request.upgrade.pipe(
          Effect.flatMap(({ writer }) => writer),
          Effect.flatMap(({ write }) => write("a")),
          Effect.as(empty())
        )
    }
    for (const [path, route] of Object.entries(routes)) {
      for (const below of [router, router.prefixed("/api")]) {
        yield* below.add("*", path as `/${string}`, route as () => Effect.Effect<HttpServerResponse.HttpServerResponse>)
      }
    }
  }))
