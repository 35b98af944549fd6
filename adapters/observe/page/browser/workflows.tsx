/** The dashboard page for workflows, with the number of executions by status and a list of the newest executions. */
import type { ExecutionsResponse, NewestResponse } from "../../responses.ts"
import { Loaded, Time } from "./components.tsx"
import { formatNumber } from "./format.ts"
import { useLive } from "./liveData.ts"
import type { Level } from "./nodes.ts"
import { hrefOf, navigate, useRoute } from "./routing.ts"
import { type Column, Table } from "./table.tsx"
import { Pages } from "./values.tsx"

const REFRESH_MS = 5000

type ExecutionRow = ExecutionsResponse["executions"][number]
type ExecutionStatus = ExecutionRow["status"]

const LEVELS: Readonly<Record<ExecutionStatus, Level | "active">> = {
  Running: "active",
  Suspended: "active",
  Stuck: "critical",
  Succeeded: "ok",
  Failed: "warning",
  Interrupted: "warning",
  NotStarted: "warning"
}

export const StatusOf = ({ status }: { readonly status: ExecutionStatus }) => (
  <span class={`status ${LEVELS[status]}`}>{status}</span>
)

const timeColumn = <Row extends object>(
  id: string,
  label: string,
  timeOf: (row: Row) => number | undefined
): Column<Row> => ({
  id,
  label,
  value: (row) => timeOf(row) ?? null,
  render: (row) => timeOf(row) === undefined ? null : <Time ms={timeOf(row)!} />
})

const executionColumns = (workflow: string): ReadonlyArray<Column<ExecutionRow>> => [
  {
    id: "id",
    label: "Execution",
    isText: true,
    value: ({ id }) => id,
    render: ({ id, key, reason }) => (
      <>
        <a href={hrefOf(["execution", workflow, id])}>{key || id}</a>
        {reason === undefined ? null : <div class="error sentence">{reason}</div>}
      </>
    )
  },
  { id: "status", label: "Status", isText: true, value: (row) => row.status, render: (row) => <StatusOf {...row} /> },
  { ...timeColumn<ExecutionRow>("started", "Started", (row) => row.startedMs), isMinor: true },
  { ...timeColumn<ExecutionRow>("since", "Since", (row) => row.sinceMs), isMinor: true }
]

interface WorkflowProps {
  readonly workflow: string
}

const ExecutionTable = ({ executions, next, workflow }: WorkflowProps & ExecutionsResponse) => (
  <Table
    caption={`Executions of ${workflow}`}
    columns={executionColumns(workflow)}
    rows={executions}
    keyOf={({ id }) => id}
    empty={next === undefined ? "No such execution" : "None among these"}
  />
)

/**
 * Lists all executions of a workflow in the order of their ids. The node reads this list from the store, because it
 * keeps only the newest executions in memory.
 */
const ExecutionsById = ({ workflow }: WorkflowProps) => {
  const { path, query: { after, status } } = useRoute()
  return (
    <Loaded live={useLive<ExecutionsResponse>("executions", { workflow, status, after }, REFRESH_MS)}>
      {(page) => (
        <>
          <ExecutionTable workflow={workflow} {...page} />
          <p class="pages">
            <a href={hrefOf(path, { status })}>Newest first</a>
            {page.next === undefined ? null : <a href={hrefOf(path, { status, after: page.next })}>Next page</a>}
          </p>
        </>
      )}
    </Loaded>
  )
}

const countWithStatus = (counts: NewestResponse["counts"], status: string | undefined): number =>
  status === undefined ? Object.values(counts).reduce((a, b) => a + b) : counts[status as ExecutionStatus]

const Counts = ({ counts }: Pick<NewestResponse, "counts">) => {
  const { path, query } = useRoute()
  return (
    <nav class="counts" aria-label="Status">
      {[[undefined, "ok"], ...Object.entries(LEVELS)].map(([status, level]) => {
        const count = countWithStatus(counts, status)
        return (
          <a
            key={status}
            href={hrefOf(path, { status })}
            aria-current={status === query["status"] ? "true" : undefined}
          >
            <b class={count === 0 ? "none" : level}>{formatNumber(count)}</b> {status ?? "All"}
          </a>
        )
      })}
    </nav>
  )
}

const Executions = ({ workflow }: WorkflowProps) => {
  const { path, query: { after, from, order, status } } = useRoute()
  return (
    <Loaded live={useLive<NewestResponse>("newest", { workflow, status, from }, REFRESH_MS)}>
      {({ counts, error, executions, isComplete, listed, pageSize }) => (
        <>
          <Counts counts={counts} />
          {error === undefined ? null : <p class="error" role="alert">These may be outdated. {error}</p>}
          {isComplete ? null : <p class="empty">Still counting: some executions are missing</p>}
          {order === "id" || after !== undefined ? <ExecutionsById workflow={workflow} /> : (
            <>
              <ExecutionTable workflow={workflow} executions={executions} />
              <Pages count={listed} size={pageSize} />
              {listed >= countWithStatus(counts, status) ? null : (
                <p class="empty">
                  These are the newest. <a href={hrefOf(path, { status, order: "id" })}>List all by id</a>
                </p>
              )}
            </>
          )}
        </>
      )}
    </Loaded>
  )
}

const OpenByKey = ({ workflow }: WorkflowProps) => (
  <form
    class="find"
    onSubmit={(event) => {
      event.preventDefault()
      navigate(hrefOf(["execution", workflow, String(new FormData(event.currentTarget).get("key"))]))
    }}
  >
    <input name="key" aria-label="Key or id of an execution" placeholder="Key or id" autocomplete="off" required />
    <button type="submit">Open</button>
  </form>
)

export const Workflows = ({ chosen }: { readonly chosen: string }) => {
  const live = useLive<ReadonlyArray<string>>("workflows", {}, REFRESH_MS)
  const shownWorkflow = chosen || live.data?.[0]
  return (
    <section>
      <header>
        <h2>Workflows</h2>
        <nav class="choices" aria-label="Workflows">
          {live.data?.map((workflow) => (
            <a
              key={workflow}
              href={hrefOf(["workflows", workflow])}
              aria-current={workflow === shownWorkflow ? "true" : undefined}
            >
              {workflow}
            </a>
          ))}
        </nav>
        {shownWorkflow === undefined ? null : <OpenByKey workflow={shownWorkflow} />}
      </header>
      <Loaded live={live}>
        {() =>
          shownWorkflow === undefined
            ? <p class="empty">No node runs a workflow</p>
            : <Executions key={shownWorkflow} workflow={shownWorkflow} />}
      </Loaded>
    </section>
  )
}
