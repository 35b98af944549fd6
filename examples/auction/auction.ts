/**
 * The sale of a lot. Each step is stored together with the timer or the send that causes the next one, so the sale goes on
 * whichever nodes are lost.
 *
 *     lot                                            wallet            payment service
 *     Bid       sets the timer Close
 *     Close     sends Charge  ---------------------> takes the money
 *     Charged   sets the timer PayOut  <------------ sends Charged
 *     PayOut    calls, until it has an answer  ----------------------> pays the seller
 *
 * If the wallet lacks the money, `Charge` comes back, and the lot charges the next bidder.
 */
import { Clock, Effect, Layer, Ref } from "effect"
import { type Process, Sends, Sworm } from "@sworm/sworm"
import { Closed, Lot, type LotState, NoFunds, OwnLot, TooLow, User, Wallet } from "./api.ts"
import { AuthLayer } from "./login.ts"
import { Payments } from "./payments.ts"

export class Lots extends Sworm.Service<Lots>()("Lots", { processes: [Lot], durable: true }) {}
export class Wallets extends Sworm.Service<Wallets>()("Wallets", { processes: [Wallet], durable: true }) {}

/** Limit of the bids and purchases in a state, which is stored whole at each change. */
const MAX_LISTED = 10

type LotSelf = Process.Self<LotState> & Sends.Sender<Sends.Receiver<typeof Wallet, string>>

const enter = (phase: LotState["phase"], { state }: Pick<LotSelf, "state">) =>
  Ref.update(state, (lot) => ({ ...lot, phase }))

const chargeHighest = Effect.fnUntraced(function* (self: Pick<LotSelf, "name" | "send" | "state">) {
  const { bids: [highest], title } = yield* Ref.get(self.state)
  if (highest === undefined) return yield* enter("unsold", self)
  yield* enter("charging", self)
  yield* self.send(Wallet, highest.user, "Charge", { lot: self.name, title, cents: highest.cents })
})

const LotLayer = Lots.toLayer(Sends.from(Lot, [Wallets.receiver(Wallet)]), {
  init: ({ args }) => Effect.succeed({ ...args, bids: [], phase: "open" as const }),
  handlers: {
    Bid: Effect.fnUntraced(function* ({ cents }, { state, timers }) {
      const user = yield* User
      const lot = yield* Ref.get(state)
      const highest = lot.bids[0]?.cents ?? 0
      if (lot.phase !== "open") return yield* new Closed()
      if (user === lot.seller) return yield* new OwnLot()
      if (cents <= highest) return yield* new TooLow({ highest })
      const bids = [{ user, cents }, ...lot.bids.filter((bid) => bid.user !== user)].slice(0, MAX_LISTED)
      const closesAt = (yield* Clock.currentTimeMillis) + lot.seconds * 1000
      yield* Ref.set(state, { ...lot, bids, closesAt })
      // this replaces the timer of the bid before
      yield* timers.at("Close", closesAt)
    }),
    Close: (_, self) => chargeHighest(self),
    Charged: Effect.fnUntraced(function* ({ cents }, self) {
      yield* enter("paying", self)
      yield* self.timers.after("PayOut", 0, { cents, failures: 0 })
    }),
    // The request is no part of the turn: it may be repeated after it has succeeded. So the service gets the lot's name as an
    // idempotency key.
    PayOut: Effect.fnUntraced(function* ({ cents, failures }, self) {
      const payments = yield* Payments
      yield* payments.payOut(self.name, { to: self.args.seller, cents }).pipe(
        Effect.timeout("3 seconds"),
        Effect.andThen(enter("sold", self)),
        Effect.catch(Effect.fnUntraced(function* (error) {
          const pauseMs = Math.min(1000 * 2 ** failures, 60_000)
          yield* Effect.logWarning(`The payout of "${self.name}" is repeated in ${pauseMs / 1000} s: ${error}`)
          yield* self.timers.after("PayOut", pauseMs, { cents, failures: failures + 1 })
        }))
      )
    })
  },
  returned: Effect.fnUntraced(function* ({ name, reason }, self) {
    if (reason === "OutcomeUnknown") {
      yield* Effect.logError(`Check whether "${name}" has paid for "${self.name}"`)
      return yield* enter("unclear", self)
    }
    yield* Ref.update(self.state, (lot) => ({ ...lot, bids: lot.bids.slice(1) }))
    yield* chargeHighest(self)
  })
})

const WalletLayer = Wallets.toLayer(Sends.from(Wallet, [Lots.receiver(Lot)]), {
  init: ({ args }) => Effect.succeed({ cents: args.cents, purchases: [] }),
  handlers: {
    // a send changes its receiver once, so the wallet needs neither a key nor a list of all that it has paid
    Charge: Effect.fnUntraced(function* (purchase, self) {
      const { cents, purchases } = yield* Ref.get(self.state)
      if (cents < purchase.cents) return yield* new NoFunds()
      yield* Ref.set(self.state, {
        cents: cents - purchase.cents,
        purchases: [purchase, ...purchases].slice(0, MAX_LISTED)
      })
      yield* self.send(Lot, purchase.lot, "Charged", { cents: purchase.cents })
    })
  },
  // the lot has not taken the money, so the buyer gets it back
  returned: (send, { name, state }) =>
    send.tag === "Charged" && send.reason !== "OutcomeUnknown"
      ? Ref.update(state, ({ cents, purchases }) => ({
        cents: cents + send.payload.cents,
        purchases: purchases.filter(({ lot }) => lot !== send.name)
      }))
      : Effect.logError(`Check whether "${send.name}" has the money of "${name}"`)
})

/** Hosts lots and wallets on a node. */
export const AuctionHouse = Layer.merge(Lots.layer, Wallets.layer).pipe(
  Layer.provide([LotLayer, WalletLayer]),
  Layer.provide(AuthLayer)
)
