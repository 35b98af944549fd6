/** The dashboard's entry point. It renders the header, the health of the cluster, and the view that the URL selects. */
import { type ComponentChild, type RefObject, render } from "preact"
import { useEffect, useRef, useState } from "preact/hooks"
import type { OverviewResponse } from "../../responses.ts"
import { Events } from "./events.tsx"
import { Execution } from "./execution.tsx"
import { Health } from "./health.tsx"
import { type Live, useLive } from "./liveData.ts"
import { Messages } from "./messages.tsx"
import { Node } from "./node.tsx"
import { Overview } from "./overview.tsx"
import { minutesOf } from "./period.tsx"
import { Process } from "./process.tsx"
import { setToken } from "./requests.ts"
import { hrefOf, type Route, useRoute } from "./routing.ts"
import { Processes, SearchField } from "./search.tsx"
import { Workflows } from "./workflows.tsx"

const REFRESH_MS = 3000

const VIEWS = { "": "Overview", messages: "Messages", processes: "Processes", workflows: "Workflows", events: "Events" }

/** Maps each dashboard page that has no navigation tab of its own to the tab that is highlighted for it. */
const PARENT_TABS: Readonly<Record<string, string>> = { node: "", process: "processes", execution: "workflows" }

const renderPage = (route: Route, { data: overview }: Live<OverviewResponse>): ComponentChild => {
  const [view = "", firstSegment = "", secondSegment = ""] = route.path
  const minutes = minutesOf(route)
  if (view === "messages") return <Messages minutes={minutes} />
  if (view === "processes") return <Processes />
  if (view === "process") {
    return <Process key={`${firstSegment}/${secondSegment}`} sworm={firstSegment} name={secondSegment} />
  }
  if (view === "workflows") return <Workflows chosen={firstSegment} />
  if (view === "execution") {
    return <Execution key={`${firstSegment}/${secondSegment}`} workflow={firstSegment} id={secondSegment} />
  }
  if (view === "events") return <Events />
  if (overview === undefined) return null
  if (view === "node") return <Node key={firstSegment} id={firstSegment} overview={overview} minutes={minutes} />
  return <Overview overview={overview} minutes={minutes} />
}

const TokenForm = ({ onToken }: { readonly onToken: () => void }) => (
  <form
    class="token"
    onSubmit={(event) => {
      event.preventDefault()
      setToken(String(new FormData(event.currentTarget).get("token")))
      onToken()
    }}
  >
    <label for="token">This node requires its token</label>
    <input id="token" name="token" type="password" autocomplete="off" required />
    <button type="submit">Continue</button>
  </form>
)

/**
 * Moves the focus to a newly opened dashboard page, so that screen readers announce the page. On the page with search
 * results, the search field keeps the focus.
 */
const useFocus = (path: string): RefObject<HTMLElement | null> => {
  const main = useRef<HTMLElement>(null)
  const shownPath = useRef(path)
  useEffect(() => {
    if (shownPath.current === path) return
    shownPath.current = path
    if (path === "processes") return
    scrollTo(0, 0)
    main.current?.focus()
  }, [path])
  return main
}

const App = ({ onToken }: { readonly onToken: () => void }) => {
  const route = useRoute()
  const [view = ""] = route.path
  const main = useFocus(route.path.join("/"))
  const needsCharts = view === "" || view === "node"
  const overview = useLive<OverviewResponse>("overview", { minutes: needsCharts ? minutesOf(route) : 1 }, REFRESH_MS)
  const title = [...route.path.slice(1), VIEWS[(PARENT_TABS[view] ?? view) as keyof typeof VIEWS], "Sworm"]
  useEffect(() => {
    document.title = title.filter(Boolean).join(" · ")
  })
  return (
    <>
      <header class="top">
        <h1>Sworm</h1>
        <nav aria-label="Views">
          {Object.entries(VIEWS).map(([id, label]) => (
            <a key={id} href={hrefOf([id])} aria-current={id === (PARENT_TABS[view] ?? view) ? "page" : undefined}>
              {label}
            </a>
          ))}
        </nav>
        <SearchField />
      </header>
      {overview.needsToken ? <TokenForm onToken={onToken} /> : (
        <>
          <Health live={overview} />
          <main ref={main} tabIndex={-1} class={overview.error === undefined ? undefined : "old"}>
            {renderPage(route, overview)}
          </main>
        </>
      )}
    </>
  )
}

/** Remounts the app after the user has entered a token. */
const Root = () => {
  const [mountKey, setMountKey] = useState(0)
  return <App key={mountKey} onToken={() => setMountKey(mountKey + 1)} />
}

render(<Root />, document.body)
