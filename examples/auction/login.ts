/** Signed tokens: any node can check one without a request. All nodes need the same `LOGIN_SECRET`. */
import { Effect, Layer } from "effect"
import { Buffer } from "node:buffer"
import { createHmac, timingSafeEqual } from "node:crypto"
import process from "node:process"
import { Auth, Denied, User } from "./api.ts"

// a product has no default, and lets its tokens expire
const secret = process.env["LOGIN_SECRET"] ?? "only for this example"

/** Returns the value of the header `authorization` for a user. */
export const tokenOf = (user: string): string =>
  `Bearer ${user}.${createHmac("sha256", secret).update(user).digest("hex")}`

/** Returns the user who is logged in, if any. */
export const userOf = ({ authorization = "" }: Readonly<Record<string, string | undefined>>): string | undefined => {
  const [, user = ""] = /^Bearer (\w+)\./.exec(authorization) ?? []
  const [given, expected] = [Buffer.from(authorization), Buffer.from(tokenOf(user))]
  return given.length === expected.length && timingSafeEqual(given, expected) ? user : undefined
}

export const AuthLayer: Layer.Layer<Auth> = Layer.succeed(Auth)((handler, { headers }) => {
  const user = userOf(headers)
  return user === undefined ? Effect.fail(new Denied()) : Effect.provideService(handler, User, user)
})
