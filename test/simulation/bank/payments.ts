/** The payments of a bank, in the simulation and on real processes: their message, their receivers, and how a seed draws them. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process } from "@sworm/sworm"
import type { Dice } from "../../support/faultScripts.ts"

/** What a handler does after it has changed the state: it waits, and its first run may die. */
export interface Manner {
  readonly slowMs: number
  readonly diesOnce: boolean
}

/** A transfer, as its sender is told to make it. `diesOnce` is for its receiver's handler and for `returned`. */
export interface Payment extends Manner {
  readonly id: number
  readonly to: string
  readonly cents: number
  /** How the receiver's handler ends, after it has changed the state. Only tills stop. */
  readonly ending: "succeeds" | "fails" | "dies" | "stops"
  /** The account to which an account passes the money on, in the turn that gets it. */
  readonly onward: string | null
}

/** Processes that no client registers: the transfers to them have args. */
export const TILLS: ReadonlyArray<string> = ["till1", "till2"]
/** A name that nobody ever has. */
const MISSING = "nobody"

export const manner = { id: Schema.Int, slowMs: Schema.Int, diesOnce: Schema.Boolean }

const payment = Schema.Struct({
  ...manner,
  to: Schema.String,
  cents: Schema.Int,
  ending: Schema.Literals(["succeeds", "fails", "dies", "stops"]),
  onward: Schema.NullOr(Schema.String)
})

/** The payload of an order to make several payments in one turn. */
export const transferOrder = { ...manner, payments: Schema.Array(payment) }

export const Credit = Rpc.make("Credit", {
  payload: { transfer: Schema.Int, payment },
  error: Schema.Literal("declined")
})

export const Till = Process.make("Till", {
  args: { opener: Schema.Int },
  state: Schema.Array(Schema.String),
  protocol: [Credit]
})

/** Whether payments use a feature. One that is off still rolls its dice. */
type Has = (feature: "slow" | "deaths" | "tills" | "closes") => boolean

export const mannerOf = (dice: Dice, has: Has): Manner => {
  const slowMs = dice.pick([300, 900])
  return { slowMs: dice.chance(0.15) && has("slow") ? slowMs : 0, diesOnce: dice.chance(0.1) && has("deaths") }
}

/** Draws the payments of one order: to these accounts, to tills and to a missing name. */
export const paymentsOf = (
  dice: Dice,
  accounts: ReadonlyArray<string>,
  nextId: () => number,
  has: Has
): ReadonlyArray<Payment> =>
  Array.from({ length: dice.pick([1, 1, 2, 4]) }, (): Payment => {
    const [account, till, next] = [dice.pick(accounts), dice.pick(TILLS), dice.pick(accounts)]
    const [isToTill, isToMissing, goesOn] = [dice.chance(0.2) && has("tills"), dice.chance(0.08), dice.chance(0.2)]
    const [fails, dies] = [dice.chance(0.15), dice.chance(0.04) && has("deaths")]
    const stops = dice.chance(0.4) && has("closes")
    return {
      id: nextId(),
      to: isToTill ? till : isToMissing ? MISSING : account,
      cents: 1 + dice.below(1000),
      ending: fails ? "fails" : dies ? "dies" : stops && isToTill ? "stops" : "succeeds",
      onward: goesOn ? next : null,
      ...mannerOf(dice, has)
    }
  })
