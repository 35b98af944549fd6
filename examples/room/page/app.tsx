/** The page of a room, in React. The room is in its address: `/kitchen`. */
import { StrictMode, type SubmitEvent, useEffect, useRef, useState } from "react"
import { createRoot } from "react-dom/client"
import { useView } from "@sworm/sworm/react"
import * as Remote from "@sworm/sworm/remote"
import { Latest, type Line, RoomApi } from "../api.ts"

// a line that is written while the server is away waits for it
const rooms = Remote.client(RoomApi, { url: "/api", connectTimeout: "5 minutes" })

const timeOf = (at: number): string => new Date(at).toLocaleTimeString([], { timeStyle: "short" })

const Chat = ({ lines, name }: { readonly lines: ReadonlyArray<Line>; readonly name: string }) => {
  const [waiting, setWaiting] = useState<ReadonlyArray<Omit<Line, "at">>>([])
  const [failure, setFailure] = useState("")
  const list = useRef<HTMLOListElement>(null)
  const isAtEnd = useRef(true)
  // who reads further up stays there
  useEffect(() => void (isAtEnd.current && list.current!.scrollTo(0, list.current!.scrollHeight)))

  const say = async (event: SubmitEvent<HTMLFormElement>) => {
    event.preventDefault()
    const { text, who } = event.currentTarget.elements as unknown as Record<"text" | "who", HTMLInputElement>
    const line = { id: `${Date.now()}-${Math.random()}`, who: who.value, text: text.value }
    text.value = ""
    setWaiting((all) => [...all, line])
    const { error } = await rooms(name).Say(line).result()
    setFailure(error === undefined ? "" : `"${line.text}": ${error.message}`)
    setWaiting((all) => all.filter((one) => one !== line))
  }

  return (
    <>
      <ol
        ref={list}
        aria-live="polite"
        onScroll={({ currentTarget: { clientHeight, scrollHeight, scrollTop } }) =>
          isAtEnd.current = scrollTop + clientHeight > scrollHeight - 50}
      >
        {lines.map(({ at, id, text, who }) => (
          <li key={id}>
            <b>{who}</b>
            {text} <time>{timeOf(at)}</time>
          </li>
        ))}
        {waiting.filter(({ id }) => lines.every((line) => line.id !== id)).map(({ id, text, who }) => (
          <li key={id} className="waits">
            <b>{who}</b>
            {text}
          </li>
        ))}
      </ol>
      {failure && <p role="alert">{failure}</p>}
      <form onSubmit={say}>
        <input name="who" aria-label="Your name" placeholder="Your name" maxLength={30} required />
        <input
          name="text"
          aria-label="What you say"
          placeholder="Say something"
          maxLength={1000}
          autoComplete="off"
          required
        />
        <button type="submit">Say</button>
      </form>
    </>
  )
}

const Others = () => {
  const [names, setNames] = useState<ReadonlyArray<string>>([])
  useEffect(() => void rooms.list({ limit: 20 }).then(({ entries }) => setNames(entries.map(({ name }) => name))), [])
  return <nav>{names.map((name) => <a key={name} href={`/${encodeURIComponent(name)}`}>{name}</a>)}</nav>
}

const Page = ({ name }: { readonly name: string }) => {
  const { connection, error, value: lines } = useView(rooms.view(Latest, name))
  const isMissing = error?._tag === "CallError" && error.code === "NotRegistered"
  return (
    <>
      <header>
        <h1>{name}</h1>
        <output>{connection === "live" ? `connected to ${location.host}` : connection}</output>
      </header>
      <Others key={String(isMissing)} />
      {isMissing && (
        <p>
          There is no such room. <button type="button" onClick={() => rooms.create(name)}>Create it</button>
        </p>
      )}
      {connection === "ended" && !isMissing && <p role="alert">{error?.message}</p>}
      {lines && <Chat name={name} lines={lines} />}
    </>
  )
}

document.title = decodeURIComponent(location.pathname.slice(1)) || "lobby"
createRoot(document.getElementById("app")!).render(
  <StrictMode>
    <Page name={document.title} />
  </StrictMode>
)
