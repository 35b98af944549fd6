/** Small components that several dashboard pages use. */
import type { ComponentChildren } from "preact"
import { countOf, formatDay, formatPrecise, formatTime } from "./format.ts"
import type { Live } from "./liveData.ts"
import type { Level } from "./nodes.ts"
import { nodeHref, processHref } from "./routing.ts"

export const NodeLink = ({ node }: { readonly node: string }) => <a href={nodeHref(node)}>{node}</a>

interface ProcessLinkProps {
  readonly sworm: string
  readonly name: string
  readonly class?: string
}

export const ProcessLink = ({ class: className, name, sworm }: ProcessLinkProps) => (
  <a class={className} href={processHref(sworm, name)}>{name}</a>
)

/** Renders a status label in the colour of its severity level. */
export const Status = ({ children, level }: { readonly level: Level; readonly children: ComponentChildren }) => (
  <span class={`status ${level}`}>{children}</span>
)

/** Renders a time of day, with the date unless it is today. */
export const Time = ({ ms }: { readonly ms: number }) => {
  const isToday = formatDay(ms) === formatDay(Date.now())
  return (
    <time dateTime={new Date(ms).toISOString()} title={formatPrecise(ms)}>
      {isToday ? formatTime(ms) : `${formatDay(ms)}, ${formatTime(ms)}`}
    </time>
  )
}

/** Renders the error of the last request, and the age of the data that are still shown. */
export const Failure = ({ error, receivedMs }: Live<unknown>) => (
  <>
    {error}
    {receivedMs === undefined ? null : (
      <>
        . The data shown are old: they are from <Time ms={receivedMs} />
      </>
    )}
  </>
)

const MAX_NAMED_NODES = 5

/** Marks `what` as partial if the records of some nodes may be missing. */
export const PartialHint = ({ nodes, what }: { readonly nodes: ReadonlyArray<string>; readonly what: string }) =>
  nodes.length === 0 ? null : (
    <p class="partial">
      <Status level="warning">partial</Status> These {what} may lack those of{" "}
      {nodes.slice(0, MAX_NAMED_NODES).join(", ")}
      {nodes.length > MAX_NAMED_NODES ? ` and ${countOf(nodes.length - MAX_NAMED_NODES, "more node")}` : ""}, which
      stopped or sent no data.
    </p>
  )

/** Renders `children` once the data have loaded, and shows the error if the last request has failed. */
export const Loaded = <A extends unknown>({ children, live, live: { data, error } }: {
  readonly live: Live<A>
  readonly children: (data: A) => ComponentChildren
}) => (
  <>
    {error === undefined ? null : (
      <p class="error" role="alert">
        <Failure {...live} />
      </p>
    )}
    {data === undefined ? error === undefined ? <p class="empty">Loading…</p> : null : children(data)}
  </>
)
