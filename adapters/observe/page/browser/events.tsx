/** The list of the cluster's events, in which similar events share one line. */
import type { EventHistoryResponse, HistoryEventGroup } from "../../responses.ts"
import { Loaded, NodeLink, PartialHint, ProcessLink, Status, Time } from "./components.tsx"
import { countOf, formatTime } from "./format.ts"
import { useLive } from "./liveData.ts"
import { hrefOf, nodeHref, processHref, useRoute } from "./routing.ts"

const REFRESH_MS = 2000
const PAGE_SIZE = 100

/** The filters that the user can choose, each with the kinds of event that it shows. */
const EVENT_FILTERS: Readonly<Record<string, { readonly label: string; readonly kinds: ReadonlyArray<string> }>> = {
  "": { label: "All", kinds: [] },
  problems: {
    label: "Problems",
    kinds: [
      "Crashed",
      "GivenUp",
      "StateLost",
      "StateGone",
      "StateUnreachable",
      "StateDropped",
      "CastDropped",
      "TimerFailed",
      "TimerDropped",
      "StartFailed",
      "AliasLost",
      "LeaseLost",
      "NodeDied",
      "Conflict"
    ]
  },
  nodes: {
    label: "Nodes",
    kinds: [
      "NodeJoined",
      "NodeLeft",
      "NodeSuspected",
      "NodeDied",
      "NodeCordoned",
      "NodeUncordoned",
      "Returned",
      "Forgotten",
      "LeaseLost",
      "LeaseRegained"
    ]
  },
  moves: { label: "Moves", kinds: ["Moved"] },
  processes: {
    label: "Starts and stops",
    kinds: ["Started", "Stopped", "Passivated", "Restored", "StateGone", "Followed"]
  }
}

const LEVELS = { warning: "warning", error: "critical" } as const

/** Renders one event. Its text links to the process or the node that the event concerns. */
const Event = ({ atMs, count, level, names, node, sworm, text, untilMs }: HistoryEventGroup) => {
  const isNodeEvent = sworm === undefined
  const [name] = names
  const href = isNodeEvent ? nodeHref(node) : names.length === 1 ? processHref(sworm, name!) : undefined
  return (
    <li>
      <Time ms={untilMs} />
      <div>
        {level === "info" ? null : <Status level={LEVELS[level]}>{level}</Status>}{" "}
        {href === undefined ? text : <a href={href}>{text}</a>} {isNodeEvent ? null : (
          <small>
            on <NodeLink node={node} />
          </small>
        )}
        {count > 1 && formatTime(atMs) !== formatTime(untilMs) ? <small>, since {formatTime(atMs)}</small> : null}
        {isNodeEvent || names.length < 2 ? null : (
          <div class="names">
            {names.map((name) => <ProcessLink key={name} name={name} sworm={sworm} />)}
            {count > names.length ? <small>and {countOf(count - names.length, "other")}</small> : null}
          </div>
        )}
      </div>
    </li>
  )
}

const keyOf = ({ atMs, kind, node, sworm = "", text }: HistoryEventGroup): string =>
  [atMs, node, kind, sworm, text].join(" ")

export const Events = () => {
  const { query: { before, group = "" } } = useRoute()
  const kinds = EVENT_FILTERS[group]?.kinds.join() ?? ""
  const live = useLive<EventHistoryResponse>("happened", { kinds, before, limit: PAGE_SIZE }, REFRESH_MS)
  return (
    <section aria-labelledby="events">
      <header>
        <h2 id="events">Events</h2>
        <nav class="choices" aria-label="Kinds of events">
          {Object.entries(EVENT_FILTERS).map(([id, { label }]) => (
            <a key={id} href={hrefOf(["events"], { group: id })} aria-current={id === group ? "true" : undefined}>
              {label}
            </a>
          ))}
        </nav>
      </header>
      <Loaded live={live}>
        {({ events, next, partial }) => (
          <>
            {group === "nodes" ? null : <PartialHint nodes={partial} what="events" />}
            {events.length === 0 ? <p class="empty">Nothing happened</p> : null}
            <ol class="list timeline">{events.map((event) => <Event key={keyOf(event)} {...event} />)}</ol>
            <p class="pages">
              {before === undefined ? null : <a href={hrefOf(["events"], { group })}>Latest events</a>}
              {next === undefined ? null : <a href={hrefOf(["events"], { group, before: next })}>Earlier events</a>}
            </p>
          </>
        )}
      </Loaded>
    </section>
  )
}
