/** A mock login, which believes any name. Its tokens expire but aren't signed, so replace it with your identity provider. */
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import process from "node:process"
import { Auth, Denied, User } from "./api.ts"

const TOKEN_MS = 1000 * Number(process.env["TOKEN_SECONDS"] ?? 600)

export const LoginRoute = HttpRouter.add(
  "POST",
  "/login/:user",
  Effect.map(
    HttpRouter.params,
    ({ user = "" }) => HttpServerResponse.text(`${Date.now() + TOKEN_MS}.${encodeURIComponent(user)}`)
  )
)

export const AuthLayer = Layer.succeed(Auth)((handler, { headers: { authorization = "" } }) => {
  const [, expiresAt, user] = /^Bearer (\d+)\.(.+)$/.exec(authorization) ?? []
  if (user === undefined || Number(expiresAt) < Date.now()) return new Denied({ message: "The login has expired" })
  return Effect.provideService(handler, User, decodeURIComponent(user))
})
