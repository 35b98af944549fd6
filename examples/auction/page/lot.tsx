/** The card of a lot: its bids as they come, and how far its sale is. */
import { type ReactNode, useActionState, useEffect, useState } from "react"
import { useView } from "@sworm/sworm/react"
import { Bidding, type LotState } from "../api.ts"
import { lots } from "./server.ts"

export const euros = (cents: number): string =>
  (cents / 100).toLocaleString("en", { style: "currency", currency: "EUR" })

const Countdown = ({ to }: { readonly to: number }) => {
  const [now, setNow] = useState(Date.now)
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 250)
    return () => clearInterval(timer)
  }, [])
  return now < to ? `Closes in ${Math.ceil((to - now) / 1000)} s` : "Closing"
}

const statusOf = ({ bids: [highest], closesAt, phase, seconds, seller }: LotState): ReactNode =>
  ({
    open: closesAt === undefined ? `Closes ${seconds} s after the last bid` : <Countdown to={closesAt} />,
    charging: `Charging ${highest?.user}`,
    paying: `Sold to ${highest?.user}; paying ${seller}'s bank`,
    sold: `Sold to ${highest?.user}; paid to ${seller}'s bank`,
    unsold: "Not sold: no bidder could pay",
    unclear: "We are checking the payment"
  })[phase]

const BidForm = ({ highest, name }: { readonly highest: number; readonly name: string }) => {
  const [failure, bid, isWaiting] = useActionState(async (_: string, form: FormData) => {
    const { error } = await lots(name).Bid({ cents: Math.round(Number(form.get("euros")) * 100) }).result()
    if (error === undefined) return ""
    if (error._tag === "TooLow") return `Bid more than ${euros(error.highest)}.`
    if (error._tag === "OwnLot") return "This lot is your own."
    return error._tag === "Closed" ? "The bidding is over." : "Your bid is not confirmed. Please repeat it."
  }, "")
  return (
    <form action={bid}>
      <input
        name="euros"
        type="number"
        aria-label="Your bid in euros"
        placeholder={`More than ${euros(highest)}`}
        min={0.01}
        max={1_000_000}
        step={0.01}
        required
      />
      <button type="submit" disabled={isWaiting}>Bid</button>
      {failure && <p role="alert">{failure}</p>}
    </form>
  )
}

export const LotCard = ({ name }: { readonly name: string }): ReactNode => {
  const { value: lot } = useView(lots.view(Bidding, name))
  return lot && (
    <article>
      <h3>
        {lot.title} <small>from {lot.seller}</small>
      </h3>
      <output className={lot.phase}>{statusOf(lot)}</output>
      <ol>
        {lot.bids.map(({ cents, user }) => (
          <li key={user}>
            <span>{user}</span> {euros(cents)}
          </li>
        ))}
      </ol>
      {lot.phase === "open" && <BidForm name={name} highest={lot.bids[0]?.cents ?? 0} />}
    </article>
  )
}
