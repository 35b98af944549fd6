/** The web server of a node: the page, the login, and who may do what. */
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import * as Web from "@sworm/sworm/web"
import { pageRoutes } from "../room/bundle.ts"
import { LatestLots, LotApi, UserName, Wallet, WalletApi } from "./api.ts"
import { Lots, Wallets } from "./auction.ts"
import { latestLots } from "./lists.ts"
import { tokenOf, userOf } from "./login.ts"

const WELCOME_CENTS = 10_000

const Login = HttpRouter.add(
  "POST",
  "/login",
  Effect.gen(function* () {
    // anybody may be anybody: a product checks a password here, or asks its identity provider
    const { user } = yield* HttpServerRequest.schemaBodyJson(Schema.Struct({ user: UserName }))
    yield* (yield* Wallets).whereisOrRegister(user, Wallet, { cents: WELCOME_CENTS })
    return HttpServerResponse.text(tokenOf(user))
  })
)

const isLoggedIn: Web.Allow = ({ headers }) => Effect.succeed(userOf(headers) !== undefined)

const Calls = Web.layerAll([
  Web.servedQuery(LatestLots, latestLots, {
    // each name costs a query per second, so a page can't invent names
    allow: (call) => ["open", "closed"].includes(call.name) ? isLoggedIn(call) : Effect.succeed(false)
  }),
  Web.served(Lots, LotApi, {
    allow: isLoggedIn,
    // the page chooses the offer, but not the seller
    create: ({ headers, input }) => Effect.succeed({ args: { ...input, seller: userOf(headers)! } })
  }),
  Web.served(Wallets, WalletApi, { allow: ({ headers, name }) => Effect.succeed(userOf(headers) === name) })
], { path: "/api" })

const Pages = pageRoutes(new URL("page", import.meta.url))

export const serve = (port: number): Layer.Layer<never, unknown, Lots | Wallets> =>
  HttpRouter.serve(Layer.mergeAll(Pages, Login, Calls), { disableLogger: true }).pipe(
    Layer.provide(Web.layerServer({ listen: `127.0.0.1:${port}` }))
  )
