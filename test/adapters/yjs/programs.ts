/** The programs that the tests deploy: documents with a login, documents without one, and the listing of 0.4.0. */
import { Context, Effect, Layer, Schema } from "effect"
import { RpcMiddleware } from "effect/rpc"
import * as Y from "yjs"
import { Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import * as Yjs from "@sworm/sworm/yjs"
import * as ListedPage from "./listing/doc.ts"
import * as ListedServer from "./listing/server.ts"

export class Denied extends Schema.TaggedError<Denied>()("Denied", {}) {}
export class User extends Context.Service<User, string>()("User") {}
export class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth", { error: Denied }) {}

export type ProgramOptions = Omit<Yjs.DocumentOptions<never>, "access">

/** A token is the name of its user. The user "reader" may only read, and "stranger" has no access. */
export const makeProgram = (
  { hasLogin = true, ...options }: { readonly hasLogin?: boolean } & ProgramOptions = {}
) => {
  const expiredTokens = new Set<string>()
  const AuthLayer = Layer.succeed(Auth)((handler, { headers: { authorization = "" } }) =>
    expiredTokens.has(authorization) ? new Denied() : Effect.provideService(handler, User, authorization)
  )
  const Doc = Yjs.room("Doc", hasLogin ? { middleware: Auth, owner: User } : {})
  class Docs extends Sworm.Service<Docs>()("Docs", { processes: [Doc], durable: true }) {}
  const access = () => Effect.map(User, (user) => user === "reader" ? "read" : user === "stranger" ? "none" : "write")
  const DocLayer = Docs.toLayer(Doc, Yjs.implement(Doc, { access: hasLogin ? access : undefined, ...options }))
  const layer = Docs.layer.pipe(Layer.provide(DocLayer), Layer.provide([AuthLayer, Room.layer]))
  return { service: Docs, layer, Doc, DocApi: Yjs.expose(Doc, { create: true }), expiredTokens }
}

export type Program = ReturnType<typeof makeProgram>

export const listedProgram = {
  service: ListedServer.Docs,
  layer: Layer.provide(ListedServer.Docs.layer, ListedServer.DocLayer),
  Doc: ListedPage.Doc,
  DocApi: ListedPage.DocApi
} as unknown as Program

export const NO_LIMITS = { bytes: Infinity, heapBytes: Infinity, memory: { isFull: () => false } }

/** Returns the rows of a table, each of which takes about 2.7 KB in memory. */
export const rowsOf = (count: number): Array<Y.Map<unknown>> =>
  Array.from(
    { length: count },
    (_, id) => new Y.Map(Object.entries({ id, group: id % 7, label: `x${id}`, done: true, cents: 3 * id }))
  )

/** Returns a string in which each part differs from the others, so that a swap of two parts shows. */
export const textOf = (length: number): string =>
  Array.from({ length: Math.ceil(length / 1000) }, (_, line) => `${line}`.padEnd(1000, ".")).join("").slice(0, length)
