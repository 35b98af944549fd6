/** Implements authentication for the in-memory etcd. A token becomes invalid when the users change. */
import { Schema } from "effect"
import { ErrorResponse } from "./serve.ts"

const isLogin = Schema.is(Schema.Struct({ name: Schema.String, password: Schema.String }))

/** The users of the in-memory etcd, which issues and checks their login tokens. */
export class Users {
  #passwords: Readonly<Record<string, string>> | undefined
  #authRevision = 0

  /** Sets the users. Passing `undefined` disables authentication. */
  set(passwords: Readonly<Record<string, string>> | undefined): void {
    this.#passwords = passwords
    this.#authRevision++
  }

  authenticate(body: unknown): unknown {
    if (this.#passwords === undefined) throw new ErrorResponse(9, "etcdserver: authentication is not enabled")
    if (!isLogin(body) || !Object.hasOwn(this.#passwords, body.name) || this.#passwords[body.name] !== body.password) {
      throw new ErrorResponse(3, "etcdserver: authentication failed, invalid user ID or password")
    }
    return { token: `${body.name}.${this.#authRevision}` }
  }

  check(token: string | undefined): void {
    if (this.#passwords === undefined) return
    if (token === undefined) throw new ErrorResponse(3, "etcdserver: user name is empty")
    const [name = "", tokenRevision] = token.split(/\.(?=\d+$)/)
    if (!Object.hasOwn(this.#passwords, name)) throw new ErrorResponse(16, "etcdserver: invalid auth token")
    if (tokenRevision !== String(this.#authRevision)) {
      throw new ErrorResponse(3, "etcdserver: revision of auth store is old")
    }
  }
}

/** Whether a path needs no login. */
export const needsNoLogin = (path: string): boolean =>
  path === "/v3/maintenance/status" || path === "/v3/lease/keepalive"
