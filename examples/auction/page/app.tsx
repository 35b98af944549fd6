/** The page of the auction house, in React: the login, the user's wallet, and the latest lots. */
import { StrictMode, useActionState, useState } from "react"
import { createRoot } from "react-dom/client"
import { useView } from "@sworm/sworm/react"
import { LatestLots, Statement } from "../api.ts"
import { euros, LotCard } from "./lot.tsx"
import { latest, loggedInUser, logIn, logOut, lots, wallets } from "./server.ts"

const Login = ({ onDone }: { readonly onDone: (user: string) => void }) => {
  const [failure, submit, isWaiting] = useActionState((_: string, form: FormData) => {
    const user = String(form.get("user")).toLowerCase()
    return logIn(user).then(() => (onDone(user), ""), () => "The login has failed. Please try again.")
  }, "")
  return (
    <section id="login">
      <h2>Log in</h2>
      <p>Choose a name of letters and digits. A new one gets a wallet with some money.</p>
      <form action={submit}>
        <input name="user" aria-label="Your name" placeholder="Your name" pattern="[a-zA-Z0-9]{1,20}" required />
        <button type="submit" disabled={isWaiting}>Log in</button>
        {failure && <p role="alert">{failure}</p>}
      </form>
    </section>
  )
}

const Wallet = ({ user }: { readonly user: string }) => {
  const { connection, value: wallet } = useView(wallets.view(Statement, user))
  return (
    <section id="wallet">
      <h2>
        Wallet of {user} <button type="button" onClick={logOut}>Log out</button>
      </h2>
      <strong>{wallet === undefined ? "…" : euros(wallet.cents)}</strong>
      {connection === "reconnecting" && <p role="alert">Reconnecting…</p>}
      {connection === "ended" && <p role="alert">Please log out, and in again.</p>}
      <ol>
        {wallet?.purchases.map(({ cents, lot, title }) => (
          <li key={lot}>
            <span>{title}</span> {euros(-cents)}
          </li>
        ))}
      </ol>
    </section>
  )
}

/** Lists are in the order of names, so a later lot gets an earlier name. */
const newLotName = (): string => `${9e12 - Date.now()}-${Math.random().toString(36).slice(2)}`

const Offer = () => {
  const [failure, submit, isWaiting] = useActionState(async (_: string, form: FormData) => {
    const offer = { title: String(form.get("title")), seconds: Number(form.get("seconds")) }
    const { error } = await lots.create(newLotName(), offer).result()
    return error === undefined ? "" : "Your offer is not confirmed. Repeat it if it doesn't appear."
  }, "")
  return (
    <section id="offer">
      <h2>Sell something</h2>
      <form action={submit}>
        <input name="title" aria-label="Title" placeholder="A blue vase" maxLength={60} autoComplete="off" required />
        <label>
          Closes <input name="seconds" type="number" defaultValue={20} min={1} max={86_400} required />{" "}
          s after the last bid
        </label>
        <button type="submit" disabled={isWaiting}>Offer</button>
        {failure && <p role="alert">{failure}</p>}
      </form>
    </section>
  )
}

const Lots = () => {
  const { value: open } = useView(latest.view(LatestLots.view, "open"))
  const { value: closed = [] } = useView(latest.view(LatestLots.view, "closed"))
  // a lot that has just closed can be in both lists
  const names = new Set([...open ?? [], ...closed])
  return (
    <main>
      {open?.length === 0 && <p>Nothing is on offer.</p>}
      {[...names].map((name) => <LotCard key={name} name={name} />)}
    </main>
  )
}

const Page = () => {
  const [user, setUser] = useState(loggedInUser)
  return user === null ? <Login onDone={setUser} /> : (
    <>
      <aside>
        <Wallet user={user} />
        <Offer />
      </aside>
      <Lots />
    </>
  )
}

createRoot(document.getElementById("app")!).render(
  <StrictMode>
    <Page />
  </StrictMode>
)
