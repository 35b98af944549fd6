/** The documents and their login, as servers and pages know them. */
import { Context, Schema } from "effect"
import { RpcMiddleware } from "effect/rpc"
import * as Yjs from "@sworm/sworm/yjs"

export class Denied extends Schema.TaggedError<Denied>()("Denied", { message: Schema.String }) {}
export class User extends Context.Service<User, string>()("User") {}
export class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth", { error: Denied }) {}

export const Doc = Yjs.room("Doc", { middleware: Auth, owner: User })
export const DocApi = Yjs.expose(Doc)
