/** The client of the payment service, which pays sellers. */
import { Context, Data, Effect, Layer } from "effect"

export interface Payout {
  readonly to: string
  readonly cents: number
}

/** The service has not confirmed a payout. It may have made it all the same. */
export class Unconfirmed extends Data.TaggedError("Unconfirmed")<{ readonly message: string }> {}

export class Payments extends Context.Service<Payments, {
  /** Of all payouts with one key, the service makes one. */
  readonly payOut: (key: string, payout: Payout) => Effect.Effect<void, Unconfirmed>
}>()("Payments") {}

export const paymentsAt = (url: string): Layer.Layer<Payments> =>
  Layer.succeed(Payments)({
    payOut: (key, payout) =>
      Effect.tryPromise({
        try: async (signal) => {
          const headers = { "content-type": "application/json", "idempotency-key": encodeURIComponent(key) }
          const response = await fetch(`${url}/payouts`, {
            method: "POST",
            headers,
            body: JSON.stringify(payout),
            signal
          })
          await response.body?.cancel()
          if (!response.ok) throw new Error(`status ${response.status}`)
        },
        catch: (error) => new Unconfirmed({ message: String(error) })
      })
  })
