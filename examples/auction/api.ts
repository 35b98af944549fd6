/** Lots and wallets, as servers and pages know them. */
import { Context, Schema } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Process, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"

export class Denied extends Schema.TaggedError<Denied>()("Denied", {}) {}
export class Closed extends Schema.TaggedError<Closed>()("Closed", {}) {}
export class OwnLot extends Schema.TaggedError<OwnLot>()("OwnLot", {}) {}
export class TooLow extends Schema.TaggedError<TooLow>()("TooLow", { highest: Schema.Int }) {}
export class NoFunds extends Schema.TaggedError<NoFunds>()("NoFunds", {}) {}

export const UserName = Schema.String.check(Schema.isPattern(/^[a-z0-9]{1,20}$/))
export class User extends Context.Service<User, string>()("User") {}
export class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth", { error: Denied }) {}

const Cents = Schema.Int.check(Schema.isGreaterThan(0))

/** The fields that a seller chooses. The lot is sold when nobody has raised its bid for `seconds`. */
const offer = {
  title: Schema.String.check(Schema.isNonEmpty(), Schema.isMaxLength(60)),
  seconds: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 86_400 }))
}

export const LotState = Schema.Struct({
  ...offer,
  seller: UserName,
  /** One bid of each of the best bidders, the highest first. */
  bids: Schema.Array(Schema.Struct({ user: UserName, cents: Cents })),
  closesAt: Schema.optional(Schema.Finite),
  phase: Schema.Literals(["open", "charging", "paying", "sold", "unsold", "unclear"])
})
export type LotState = typeof LotState.Type

export const Lot = Process.make("Lot", {
  args: { ...offer, seller: UserName },
  state: LotState,
  protocol: [
    // a user bids each amount once, so the page may repeat a bid whose answer was lost
    Rpc.make("Bid", {
      payload: { cents: Cents },
      error: Schema.Union([Closed, OwnLot, TooLow]),
      primaryKey: ({ cents }) => String(cents)
    }).middleware(Auth).annotate(Process.KeyPerCaller, User),
    Rpc.make("Close"),
    Rpc.make("Charged", { payload: { cents: Cents } }),
    Rpc.make("PayOut", { payload: { cents: Cents, failures: Schema.Int } })
  ]
})
export const Bidding = View.of(Lot, "Bidding", LotState, (lot) => lot)

const purchase = { lot: Schema.String, title: offer.title, cents: Cents }
const WalletState = Schema.Struct({ cents: Schema.Int, purchases: Schema.Array(Schema.Struct(purchase)) })

export const Wallet = Process.make("Wallet", {
  args: { cents: Schema.Int },
  state: WalletState,
  protocol: [Rpc.make("Charge", { payload: purchase, error: NoFunds })]
})
export const Statement = View.of(Wallet, "Statement", WalletState, (wallet) => wallet)

// pages can send no message but `Bid`
export const LotApi = Remote.expose(Lot, ["Bid"], { views: [Bidding], create: offer })
/** The names of the latest lots. The name of a list is "open" or "closed". */
export const LatestLots = Remote.query("LatestLots", Schema.Array(Schema.String))
export const WalletApi = Remote.expose(Wallet, [], { views: [Statement] })
