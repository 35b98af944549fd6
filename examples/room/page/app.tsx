/** The page of a room, in React. Its address names the room and the visitor: `/kitchen?who=Ada`. */
import { StrictMode, type SubmitEvent, useEffect, useState } from "react"
import { createRoot } from "react-dom/client"
import { useView } from "@sworm/sworm/react"
import * as Remote from "@sworm/sworm/remote"
import { ChatApi } from "../api.ts"

// A line that is written while the server is down waits for the server.
const chats = Remote.client(ChatApi, { url: "/api", connectTimeout: "5 minutes" })

const timeOf = (at: number): string => new Date(at).toLocaleTimeString([], { timeStyle: "short" })

const Others = () => {
  const [names, setNames] = useState<ReadonlyArray<string>>([])
  useEffect(() => void chats.list({ limit: 20 }).then(({ entries }) => setNames(entries.map(({ name }) => name))), [])
  return <nav>{names.map((name) => <a key={name} href={encodeURIComponent(name) + location.search}>{name}</a>)}</nav>
}

const Chat = ({ name, who }: { readonly name: string; readonly who: string }) => {
  const room = chats.join(name, { who })
  const { connection, error, value } = useView(room)
  const [waiting, setWaiting] = useState<ReadonlyArray<{ readonly id: string; readonly text: string }>>([])
  const [failure, setFailure] = useState("")
  const isMissing = error?._tag === "CallError" && error.code === "NotRegistered"
  const peers = Object.entries(value?.peers ?? {})
  const typists = peers.filter(([id, { isTyping }]) => isTyping && Number(id) !== value?.id).map(([, { who }]) => who)

  const say = async (event: SubmitEvent<HTMLFormElement>) => {
    event.preventDefault()
    const line = { id: `${Date.now()}-${Math.random()}`, text: String(new FormData(event.currentTarget).get("text")) }
    event.currentTarget.reset()
    room.setPresence({ isTyping: false })
    setWaiting((all) => [...all, line])
    const { error } = await room.call.Say(line).result()
    setFailure(error === undefined ? "" : `"${line.text}": ${error.message}`)
    setWaiting((all) => all.filter((one) => one !== line))
  }

  return (
    <>
      <header>
        <h1>{name}</h1>
        <output>{connection === "live" ? `connected to ${location.host}` : connection}</output>
      </header>
      <Others key={String(isMissing)} />
      {isMissing && <button type="button" onClick={() => chats.create(name)}>There is no such room. Create it</button>}
      <ul aria-label="Who is here">{peers.map(([id, { who }]) => <li key={id}>{who}</li>)}</ul>
      <main>
        <ol aria-live="polite">
          {value?.state.map(({ at, id, text, who }) => (
            <li key={id}>
              <b>{who}</b> {text} <time>{timeOf(at)}</time>
            </li>
          ))}
          {waiting.filter(({ id }) => !value?.state.some((line) => line.id === id)).map(({ id, text }) => (
            <li key={id} className="waits">{text}</li>
          ))}
        </ol>
      </main>
      <p role="status">{typists.length > 0 && `${typists.join(", ")} ${typists.length > 1 ? "are" : "is"} typing…`}</p>
      <p role="alert">{connection === "ended" && !isMissing ? error?.message : failure}</p>
      {value && (
        <form
          onSubmit={say}
          onInput={({ currentTarget: form }) => room.setPresence({ isTyping: !!form.text.value })}
        >
          <input name="text" aria-label="What you say" maxLength={1000} autoComplete="off" autoFocus required />
          <button type="submit">Say</button>
        </form>
      )}
    </>
  )
}

const askName = (
  <form>
    <input name="who" aria-label="Your name" placeholder="Your name" maxLength={30} autoFocus required />
    <button type="submit">Enter</button>
  </form>
)

const who = new URLSearchParams(location.search).get("who")
document.title = decodeURIComponent(location.pathname.slice(1)) || "lobby"
createRoot(document.getElementById("app")!).render(
  <StrictMode>{who ? <Chat name={document.title} who={who} /> : askName}</StrictMode>
)
