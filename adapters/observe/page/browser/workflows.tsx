/** The executions of workflows, and the steps of one. */
import type { ExecutionResponse, ExecutionsResponse } from "../../responses.ts"
import { countOf } from "./format.ts"
import { useLive } from "./live.ts"
import type { Level } from "./nodes.ts"
import { Loaded, Status, Time } from "./parts.tsx"
import { go, hrefOf, useRoute } from "./routing.ts"
import { type Column, Table } from "./table.tsx"

const REFRESH_MS = 5000

type ExecutionRow = ExecutionsResponse["executions"][number]
type ExecutionStatus = ExecutionRow["status"]

const LEVELS: Readonly<Record<ExecutionStatus, Level>> = {
  Running: "ok",
  Suspended: "ok",
  Stuck: "critical",
  Succeeded: "ok",
  Failed: "warning",
  Interrupted: "warning",
  NotStarted: "warning"
}

const StatusOf = ({ status }: { readonly status: ExecutionStatus }) => <Status level={LEVELS[status]}>{status}</Status>

const timeColumn = <Row extends object>(
  id: string,
  label: string,
  of: (row: Row) => number | undefined
): Column<Row> => ({
  id,
  label,
  value: (row) => of(row) ?? null,
  show: (row) => of(row) === undefined ? null : <Time ms={of(row)!} />
})

const executionColumns = (workflow: string): ReadonlyArray<Column<ExecutionRow>> => [
  {
    id: "id",
    label: "Execution",
    isText: true,
    value: ({ id }) => id,
    show: ({ id, key, reason }) => (
      <>
        <a href={hrefOf(["execution", workflow, id])}>{key || id}</a>
        {reason === undefined ? null : <div class="hint">{reason}</div>}
      </>
    )
  },
  { id: "status", label: "Status", isText: true, value: (row) => row.status, show: (row) => <StatusOf {...row} /> },
  { ...timeColumn<ExecutionRow>("started", "Started", (row) => row.startedMs), isMinor: true },
  timeColumn("since", "Since", (row) => row.sinceMs)
]

const Executions = ({ workflow }: { readonly workflow: string }) => {
  const { path, query: { after, status } } = useRoute()
  const live = useLive<ExecutionsResponse>("executions", { workflow, status, after }, REFRESH_MS)
  return (
    <>
      <form
        class="choices"
        onSubmit={(event) => {
          event.preventDefault()
          go(hrefOf(["execution", workflow, String(new FormData(event.currentTarget).get("key"))]))
        }}
      >
        <input name="key" aria-label="Key or id of an execution" placeholder="Key or id" autocomplete="off" required />
        <button type="submit">Open</button>
      </form>
      <nav class="choices" aria-label="Status">
        {[undefined, ...Object.keys(LEVELS)].map((one) => (
          <a key={one} href={hrefOf(path, { status: one })} aria-current={one === status ? "true" : undefined}>
            {one ?? "All"}
          </a>
        ))}
      </nav>
      <Loaded live={live}>
        {({ executions, next }) => (
          <>
            <Table
              caption={`Executions of ${workflow}`}
              columns={executionColumns(workflow)}
              rows={executions}
              keyOf={({ id }) => id}
              empty={next === undefined ? "No such execution" : "None among these"}
            />
            {next === undefined ? null : (
              <p>
                <a href={hrefOf(path, { status, after: next })}>Next page</a>
              </p>
            )}
          </>
        )}
      </Loaded>
    </>
  )
}

export const Workflows = ({ chosen }: { readonly chosen: string }) => (
  <section>
    <h2>Workflows</h2>
    <Loaded live={useLive<ReadonlyArray<string>>("workflows", {}, REFRESH_MS)}>
      {(all) => {
        const shown = chosen || all[0]
        if (shown === undefined) return <p class="empty">No node runs a workflow</p>
        return (
          <>
            <nav class="choices" aria-label="Workflows">
              {all.map((one) => (
                <a key={one} href={hrefOf(["workflows", one])} aria-current={one === shown ? "true" : undefined}>
                  {one}
                </a>
              ))}
            </nav>
            <Executions key={shown} workflow={shown} />
          </>
        )
      }}
    </Loaded>
  </section>
)

interface StepRow {
  readonly number: number
  readonly kind: string
  readonly name: string
  readonly attempt?: number
  readonly outcome: string
  readonly atMs: number | undefined
}

const StepName = ({ attempt = 1, kind, name }: StepRow) => {
  if (kind !== "child") return <>{name} {attempt === 1 ? null : <span class="hint">attempt {attempt}</span>}</>
  const end = name.lastIndexOf("/")
  return <a href={hrefOf(["execution", name.slice(0, end), name.slice(end + 1)])}>{name}</a>
}

const stepColumns: ReadonlyArray<Column<StepRow>> = [
  { id: "number", label: "No.", isMinor: true, value: (row) => row.number, show: (row) => row.number },
  { id: "name", label: "Step", isText: true, value: (row) => row.name, show: (row) => <StepName {...row} /> },
  { id: "kind", label: "Kind", isText: true, isMinor: true, value: (row) => row.kind, show: (row) => row.kind },
  {
    id: "outcome",
    label: "Outcome",
    isText: true,
    value: (row) => row.outcome,
    show: (row) => <span class="word">{row.outcome}</span>
  },
  timeColumn("at", "At", (row) => row.atMs)
]

export const Execution = ({ id, workflow }: { readonly workflow: string; readonly id: string }) => {
  const { path, query } = useRoute()
  const from = Number(query["from"] ?? 0)
  return (
    <section>
      <h2>
        <a href={hrefOf(["workflows", workflow])}>{workflow}</a> <span class="hint">{id}</span>
      </h2>
      <Loaded live={useLive<ExecutionResponse>("execution", { workflow, id, from }, REFRESH_MS)}>
        {({ count, pending, reason, status, steps }) => {
          const isLast = from + steps.length >= count
          const waiting = isLast ? pending.map((step) => ({ ...step, outcome: "pending", atMs: step.untilMs })) : []
          const rows = [...steps, ...waiting].map((step, at) => ({ ...step, number: from + at + 1 }))
          return (
            <>
              <p>
                <StatusOf status={status} /> <span class="hint">after {countOf(count, "step")}</span>
              </p>
              {reason === "" ? null : <p class="error">{reason}</p>}
              <Table
                caption="Steps"
                columns={stepColumns}
                rows={rows}
                keyOf={(row) => `${row.number}`}
                empty="No step yet"
              />
              {isLast ? null : (
                <p>
                  <a href={hrefOf(path, { from: from + steps.length })}>Next page</a>
                </p>
              )}
            </>
          )
        }}
      </Loaded>
    </section>
  )
}
