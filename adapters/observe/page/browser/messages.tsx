/**
 * The dashboard page that shows how long calls take for each type of message, and in which phase they spend the most
 * time.
 */
import type { MessagesResponse } from "../../responses.ts"
import { Loaded, NodeLink, PartialHint } from "./components.tsx"
import { countOf, formatMs, formatNumber } from "./format.ts"
import { useLive } from "./liveData.ts"
import { Period } from "./period.tsx"
import { type Column, Table } from "./table.tsx"

type Message = MessagesResponse["messages"][number]

const REFRESH_MS = 3000

/** The labels for the phases of a call. */
export const PHASE_LABELS: Readonly<Record<Message["mostly"], string>> = {
  waiting: "waiting for the process",
  handler: "in the handler",
  replicas: "copying the state",
  store: "writing to the store",
  busy: "waiting for the busy event loop"
}

/** Renders a stacked bar of a call's phases, and the label of the longest phase. */
const PhaseBar = ({ mostly, parts }: Message) => {
  const total = Object.values(parts).reduce((sum, ms) => sum + ms, 0)
  const text = Object.entries(parts).map(([part, ms]) => `${PHASE_LABELS[part as Message["mostly"]]}: ${formatMs(ms)}`)
  return (
    <span class="parts" title={text.join("\n")}>
      <span class="bar" aria-hidden="true">
        {Object.entries(parts).map(([part, ms]) => (
          <i key={part} class={part} style={{ width: `${ms / total * 100}%` }} />
        ))}
      </span>
      {PHASE_LABELS[mostly]}
    </span>
  )
}

const columns: ReadonlyArray<Column<Message>> = [
  {
    id: "message",
    label: "Message",
    isText: true,
    value: ({ message }) => message,
    render: ({ message, sworm, type }) => (
      <>
        <strong>{message}</strong> <small>to {type} of {sworm}</small>
      </>
    )
  },
  { id: "calls", label: "Calls", value: ({ calls }) => calls, render: ({ calls }) => formatNumber(calls) },
  {
    id: "errors",
    label: "Failed",
    isMinor: true,
    value: ({ errors }) => errors,
    render: ({ errors }) => <span class={errors > 0 ? "bad" : ""}>{formatNumber(errors)}</span>
  },
  { id: "mean", label: "Mean", isMinor: true, value: ({ mean }) => mean, render: ({ mean }) => formatMs(mean) },
  { id: "p99", label: "p99", value: ({ p99 }) => p99, render: ({ p99 }) => formatMs(p99) },
  {
    id: "mostly",
    label: "Most of the time",
    isText: true,
    value: ({ mostly }) => PHASE_LABELS[mostly],
    render: (message) => <PhaseBar {...message} />
  },
  {
    id: "slowest",
    label: "Slowest on",
    isText: true,
    isMinor: true,
    value: (message) => slowestNodeOf(message)?.node ?? "",
    render: (message) => {
      const slowest = slowestNodeOf(message)
      return slowest === undefined ? null : (
        <>
          <NodeLink {...slowest} /> <small>{formatMs(slowest.p99)}</small>
        </>
      )
    }
  }
]

const slowestNodeOf = ({ nodes }: Message) => nodes.toSorted((a, b) => b.p99 - a.p99)[0]

/**
 * Replaces the cluster-wide statistics of each message type with those of the node `id`. Omits the message types that
 * the node has not handled.
 */
const restrictToNode = (messages: ReadonlyArray<Message>, id: string): ReadonlyArray<Message> =>
  messages.flatMap((message) => {
    const nodeTimes = message.nodes.find(({ node }) => node === id)
    return nodeTimes === undefined ? [] : [{ ...message, ...nodeTimes, nodes: [] }]
  })

interface MessageTableProps {
  readonly minutes: number
  /** Shows only the calls that this node has handled. */
  readonly node?: string
}

export const MessageTable = ({ minutes, node }: MessageTableProps) => {
  const live = useLive<MessagesResponse>("messages", { minutes }, REFRESH_MS)
  const shownColumns = node === undefined ? columns : columns.filter(({ id }) => id !== "slowest")
  return (
    <Loaded live={live}>
      {({ messages, partial }) => (
        <>
          <PartialHint nodes={partial.filter((id) => id === (node ?? id))} what="calls" />
          <Table
            caption="Messages with their response times"
            columns={shownColumns}
            rows={node === undefined ? messages : restrictToNode(messages, node)}
            keyOf={({ message, sworm, type }) => JSON.stringify([sworm, type, message])}
            sort="-p99"
            empty={`No calls in the last ${countOf(minutes, "minute")}`}
          />
        </>
      )}
    </Loaded>
  )
}

export const Messages = ({ minutes }: { readonly minutes: number }) => (
  <section aria-labelledby="messages">
    <header>
      <h2 id="messages">Messages</h2>
      <Period minutes={minutes} />
    </header>
    <MessageTable minutes={minutes} />
  </section>
)
