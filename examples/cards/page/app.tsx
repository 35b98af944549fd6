/** The page of a table, in React. Its address names the table and the player: `/kitchen?who=Ada`. */
import { StrictMode, useState } from "react"
import { createRoot } from "react-dom/client"
import { useView } from "@sworm/sworm/react"
import * as Remote from "@sworm/sworm/remote"
import { TableApi } from "../api.ts"
import { fits, type Sight } from "../rules.ts"

const who = new URLSearchParams(location.search).get("who")
// The secret survives a reload, so the player returns to the same seat.
const secret = sessionStorage["secret"] ??= crypto.randomUUID()
const tables = Remote.client(TableApi, { url: "/api", headers: { authorization: `Bearer ${who}.${secret}` } })

const nameOf = (player: string): string => player.split("#")[0]!
const colorOf = (card: string): string => /[♥♦]/.test(card) ? "card red" : "card"

const headlineOf = ({ turn, winner, you }: Sight): string => {
  if (turn !== null) return turn === you ? "Your turn" : `${nameOf(turn)}'s turn`
  return winner === null ? "Deal when everybody is here" : `${nameOf(winner)} has won`
}

const Table = ({ name }: { readonly name: string }) => {
  const room = tables.join(name)
  const { connection, error, value } = useView(room)
  const [failure, setFailure] = useState("")
  const send = (call: Promise<void>) => call.then(() => setFailure(""), ({ message }) => setFailure(message))

  if (error?._tag === "CallError" && error.code === "NotRegistered") {
    return <button type="button" onClick={() => tables.create(name)}>Open the table "{name}"</button>
  }
  if (value === undefined || connection === "ended") return <p role="alert">{error?.message ?? "Joining…"}</p>
  const { hand, moves, seats, top, turn, you } = value.state
  const present = new Set(Object.values(value.peers).map(({ player }) => player))
  const counts = new Map(seats.map(({ count, player }) => [player, count]))
  return (
    <>
      <output>{name}, move {moves}, {connection}</output>
      <ul>
        {[...new Set([...counts.keys(), ...present])].map((player) => (
          <li key={player} aria-current={player === turn}>
            <b>{nameOf(player)}</b> {counts.has(player) ? `holds ${counts.get(player)}` : "watches"}
            {present.has(player) || " (away)"}
          </li>
        ))}
      </ul>
      {top && <div className={colorOf(top)}>{top}</div>}
      <h1 aria-live="polite">{headlineOf(value.state)}</h1>
      <fieldset disabled={turn !== you}>
        {hand.map((card) => (
          <button
            key={card}
            type="button"
            className={colorOf(card)}
            disabled={!fits(card, top!)}
            onClick={() => send(room.call.Play({ card }))}
          >
            {card}
          </button>
        ))}
      </fieldset>
      {turn === null
        ? <button type="button" disabled={present.size < 2} onClick={() => send(room.call.Deal())}>Deal</button>
        : <button type="button" disabled={turn !== you} onClick={() => send(room.call.Draw())}>Draw</button>}
      <p>Play an eight, or match the rank or the suit. The first empty hand wins.</p>
      <p role="alert">{failure}</p>
    </>
  )
}

const askName = (
  <form>
    <input name="who" aria-label="Your name" placeholder="Your name" pattern="\w{1,20}" autoFocus required />
    <button type="submit">Sit down</button>
  </form>
)

const name = decodeURIComponent(location.pathname.slice(1)) || "lobby"
createRoot(document.getElementById("app")!).render(<StrictMode>{who ? <Table name={name} /> : askName}</StrictMode>)
