/** The search for processes: a field at the top of every view, and the list of names that match. */
import type { TargetedKeyboardEvent } from "preact"
import { useEffect, useRef } from "preact/hooks"
import type { FindResponse, StoredResponse, SwormsResponse } from "../../responses.ts"
import { Loaded, NodeLink, ProcessLink, Status } from "./components.tsx"
import { countOf } from "./format.ts"
import { useLive } from "./liveData.ts"
import { hrefOf, navigate, processHref, type Route, useRoute } from "./routing.ts"

const REFRESH_MS = 5000
const PAGE_SIZE = 100
/** The node that runs a search stops counting the matching names at this number, so the real total may be higher. */
const MAX_COUNTED_MATCHES = 1000
const RESULTS_ID = "results"

const resultLinks = (): ReadonlyArray<HTMLAnchorElement> => [
  ...document.querySelectorAll<HTMLAnchorElement>(`#${RESULTS_ID} a.name`)
]

/** The parameters of a search, without the position of its page. */
const filtersOf = ({ node = "", sworm = "", text = "" }: Route["query"]) => ({ text, sworm, node })

/**
 * Renders the search field. Each keystroke updates the results, Enter opens the first result, and the arrow keys move
 * through the results.
 */
export const SearchField = () => {
  const { path: [view], query } = useRoute()
  const field = useRef<HTMLInputElement>(null)
  const areResultsShown = view === "processes"
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const isTyping = /INPUT|SELECT|TEXTAREA/.test(document.activeElement?.tagName ?? "")
      if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey) return
      event.preventDefault()
      field.current!.select()
    }
    document.addEventListener("keydown", onKey)
    return () => document.removeEventListener("keydown", onKey)
  }, [])
  const search = (text: string): void =>
    navigate(hrefOf(["processes"], { ...areResultsShown && filtersOf(query), text }), areResultsShown)
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLInputElement>): void => {
    if (event.key !== "ArrowDown") return
    event.preventDefault()
    resultLinks()[0]?.focus()
  }
  return (
    <form
      role="search"
      onSubmit={(event) => {
        event.preventDefault()
        if (areResultsShown) navigate(hrefOf(["processes"], { ...query, open: 1 }), true)
      }}
    >
      <input
        ref={field}
        type="search"
        aria-label="Find a process"
        placeholder="Find a process  ( / )"
        autocomplete="off"
        spellcheck={false}
        value={areResultsShown ? query["text"] ?? "" : ""}
        onInput={({ currentTarget: { value } }) => search(value)}
        onKeyDown={onKeyDown}
      />
    </form>
  )
}

/**
 * Handles the arrow keys in the list of search results. ArrowUp on the first result moves the focus back to the search
 * field.
 */
const onArrowKey = (event: TargetedKeyboardEvent<HTMLElement>): void => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
  if (step === undefined) return
  event.preventDefault()
  const links = resultLinks()
  const nextIndex = links.indexOf(document.activeElement as HTMLAnchorElement) + step
  if (nextIndex < 0) document.querySelector<HTMLInputElement>("[role=search] input")!.focus()
  else links[nextIndex]?.focus()
}

interface PagesProps {
  /** The parameter of the URL that holds the position of the page. */
  readonly cursor: "after" | "asleepAfter"
  readonly next: string | undefined
  readonly sworm?: string
}

const Pages = ({ cursor, next, sworm }: PagesProps) => {
  const { query } = useRoute()
  const filters = filtersOf(query)
  const nextHref = hrefOf(["processes"], { ...filters, sworm: sworm ?? filters.sworm, [cursor]: next })
  return (
    <p class="pages">
      {query[cursor] === undefined ? null : <a href={hrefOf(["processes"], filters)}>First page</a>}
      {next === undefined ? null : <a href={nextHref}>Next page</a>}
    </p>
  )
}

interface Query {
  readonly text: string
  readonly sworm: string
  readonly after: string | undefined
}

/**
 * Lists the sleeping processes whose names begin with `text`. Their names exist only in the store, which can search
 * only by prefix.
 */
const SleepingProcesses = ({ after, sworm, text }: Query) => {
  const live = useLive<StoredResponse>("stored", { sworm, prefix: text, after, limit: PAGE_SIZE }, REFRESH_MS)
  const names = live.data?.names.filter(({ isAsleep }) => isAsleep) ?? []
  if (live.error !== undefined) return <p class="error">The store of {sworm}: {live.error}</p>
  if (names.length === 0 && after === undefined && live.data?.next === undefined) return null
  return (
    <>
      <h3>Asleep in {sworm}</h3>
      {names.length === 0 ? <p class="empty">All stored processes of this page are awake</p> : null}
      <ol class="list">
        {names.map(({ name }) => (
          <li key={name}>
            <ProcessLink class="name" name={name} sworm={sworm} />
          </li>
        ))}
      </ol>
      <Pages cursor="asleepAfter" next={live.data?.next} sworm={sworm} />
    </>
  )
}

const Results = ({ isPartial, matches, names, next }: FindResponse) => (
  <>
    <p class="hint" role="status">
      {matches === 0 ? "No process in memory has such a name" : countOf(matches, "process", "processes")}
      {matches === MAX_COUNTED_MATCHES ? " or more" : ""}
      {matches > names.length ? `, of which this page shows ${names.length}` : ""}
      {isPartial ? ". There are too many names to search all of them: type the whole name" : ""}
    </p>
    <table>
      <caption class="unseen">Processes</caption>
      <thead>
        <tr>
          <th scope="col">Name</th>
          <th scope="col" class="minor">Type</th>
          <th scope="col" class="minor">Sworm</th>
          <th scope="col">Node</th>
        </tr>
      </thead>
      <tbody id={RESULTS_ID} onKeyDown={onArrowKey}>
        {names.map(({ name, node, sworm, type }) => (
          <tr key={JSON.stringify([sworm, name])}>
            <td>
              <ProcessLink class="name" name={name} sworm={sworm} />
            </td>
            <td class="minor">{type}</td>
            <td class="minor">{sworm}</td>
            <td>
              {node === undefined ? <Status level="warning">waiting</Status> : <NodeLink node={node} />}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
    <Pages cursor="after" next={next} />
  </>
)

const labelOf = ({ asleep = 0, names, sworm }: SwormsResponse[number]): string =>
  asleep === 0 ? `${sworm} (${names})` : `${sworm} (${names} in memory, ${asleep} asleep)`

export const Processes = () => {
  const { query } = useRoute()
  const filters = filtersOf(query)
  const { node, sworm } = filters
  const text = filters.text.trim()
  const parameters = { ...filters, text, after: query["after"], limit: PAGE_SIZE }
  const searchResults = useLive<FindResponse>("find", parameters, REFRESH_MS)
  const { data: sworms = [] } = useLive<SwormsResponse>("sworms", {}, REFRESH_MS)
  // A sleeping process is on no node.
  const durableSworms = sworms.filter((one) => node === "" && one.isStored && (sworm === "" || one.sworm === sworm))
  useEffect(() => {
    if (query["open"] === undefined || searchResults.isStale || searchResults.data === undefined) return
    const [first] = searchResults.data.names
    navigate(hrefOf(["processes"], filters), true)
    if (first !== undefined) navigate(processHref(first.sworm, first.name))
  }, [query["open"], searchResults.data])
  const selectSworm = (chosenSworm: string): void =>
    navigate(hrefOf(["processes"], { ...filters, sworm: chosenSworm }), true)
  return (
    <section aria-labelledby="processes">
      <header>
        <h2 id="processes">{node === "" ? "Processes" : `Processes on ${node}`}</h2>
        <label>
          in{" "}
          <select value={sworm} onChange={({ currentTarget: { value } }) => selectSworm(value)}>
            <option value="">all sworms</option>
            {sworms.map((summary) => <option key={summary.sworm} value={summary.sworm}>{labelOf(summary)}</option>)}
          </select>
        </label>
      </header>
      <Loaded live={searchResults}>{(response) => <Results {...response} />}</Loaded>
      {durableSworms.map(({ sworm }) => (
        <SleepingProcesses key={sworm} sworm={sworm} text={text} after={query["asleepAfter"]} />
      ))}
    </section>
  )
}
