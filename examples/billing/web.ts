/** The web tier, which hosts no process. A real service would also authenticate its callers. */
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { SqlClient } from "effect/sql"
import { Account, AccountInbox, Billing } from "./model.ts"

const customer = Schema.NonEmptyString
const id = Schema.NonEmptyString

/** Every route is idempotent, so a caller repeats its request after a 503. */
const post = <Body, R>(
  path: HttpRouter.PathInput,
  schema: Schema.Codec<Body, unknown>,
  handle: (body: Body) => Effect.Effect<unknown, { readonly _tag: string; readonly message: string }, R>
) =>
  HttpRouter.add(
    "POST",
    path,
    Effect.matchEffect(HttpServerRequest.schemaBodyJson(schema), {
      onFailure: ({ message }) => Effect.succeed(HttpServerResponse.text(message, { status: 400 })),
      onSuccess: (body) =>
        Effect.match(handle(body), {
          onFailure: ({ _tag, message }) =>
            HttpServerResponse.text(message, { status: _tag === "InvalidInput" ? 400 : 503 }),
          onSuccess: () => HttpServerResponse.empty()
        })
    })
  )

const erase = Effect.fnUntraced(function* (name: string) {
  const billing = yield* Billing
  yield* AccountInbox.clear(name)
  yield* Effect.catchTag(billing.unregister(name), "NotRegistered", () => Effect.void)
})

const report = SqlClient.SqlClient.use((sql) => sql`SELECT name, email, units, cents FROM report ORDER BY name`)

const Routes = Layer.mergeAll(
  post(
    "/customers",
    Schema.Struct({ customer, email: Schema.String }),
    ({ customer, email }) => Billing.use((billing) => billing.whereisOrRegister(customer, Account, { email }))
  ),
  // Without the option `start`, late usage can't bring an erased customer back. It becomes a dead letter.
  post(
    "/usage",
    Schema.Struct({ customer, id, units: Schema.Int }),
    ({ customer, id, units }) => AccountInbox.send(customer, "Meter", { units }, { id: `usage ${id}` })
  ),
  post(
    "/charges",
    Schema.Struct({ customer, id, at: Schema.DateFromString }),
    ({ at, customer, id }) => AccountInbox.send(customer, "Charge", undefined, { id: `charge ${id}`, at })
  ),
  post("/erasures", Schema.Struct({ customer }), ({ customer }) => erase(customer)),
  HttpRouter.add("GET", "/report", Effect.flatMap(report, (rows) => HttpServerResponse.json(rows)))
)

export const WebTier = HttpRouter.serve(Routes, { disableLogger: true }).pipe(
  Layer.provideMerge([Billing.layerClient, AccountInbox.layerClient])
)
