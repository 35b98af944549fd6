/**
 * The dashboard page for one node, with its charts, its slowest messages and processes, and buttons to cordon and drain
 * it.
 */
import type { DrainProgress } from "../../../../src/Handoff.ts"
import type { Condition, Conditions } from "../../../../src/services/inspection/conditions.ts"
import type { OverviewResponse } from "../../responses.ts"
import { Charts } from "./charts.tsx"
import { Loaded, PartialHint, ProcessLink, Status } from "./components.tsx"
import { Action } from "./confirm.tsx"
import { countOf, formatMs } from "./format.ts"
import { useLive } from "./liveData.ts"
import { MessageTable, PHASE_LABELS } from "./messages.tsx"
import { summarise } from "./nodes.ts"
import { Period } from "./period.tsx"
import { request } from "./requests.ts"
import { hrefOf } from "./routing.ts"

const REFRESH_MS = 3000

const drain = async (node: string): Promise<void> => {
  const lines = (await (await request("drain", { body: { node } })).text()).trim().split("\n")
  const { duties, error, left, stays } = JSON.parse(lines.at(-1)!) as DrainProgress & { readonly error?: string }
  if (error !== undefined) throw new Error(error)
  const overdue = duties.filter(({ isPassing }) => isPassing).map(({ detail, sworm }) => `${sworm}: ${detail}`)
  if (left === 0 && overdue.length > 0) throw new Error(`Other nodes still rely on this one. ${overdue.join("; ")}`)
  if (left === 0) return
  const reasons = stays.map(({ detail, name }) => `${name}: ${detail}`).join("; ")
  throw new Error(`${countOf(left, "process", "processes")} could not be moved. ${reasons}`)
}

/** The processes of a node that are slow, or have messages waiting. */
const BusyProcesses = ({ busiest, times }: Condition) => {
  const slowest = times?.processes ?? []
  if (slowest.length + busiest.length === 0) return <p class="empty">No process of this node has had calls lately</p>
  return (
    <ul class="list">
      {busiest.map(({ name, sworm, waiting }) => (
        <li key={`${sworm}/${name}`}>
          <ProcessLink name={name} sworm={sworm} /> <span>{countOf(waiting, "message")} waiting</span>
        </li>
      ))}
      {slowest.map(({ calls, mostly, ms, name = "", sworm }) => (
        <li key={`${sworm}/${name}/slow`}>
          <ProcessLink name={name} sworm={sworm} />{" "}
          <span>{formatMs(ms)} per call, mostly {PHASE_LABELS[mostly]}; {countOf(calls, "call")}</span>
        </li>
      ))}
    </ul>
  )
}

interface NodeProps {
  readonly id: string
  readonly overview: OverviewResponse
  readonly minutes: number
}

export const Node = ({ id, minutes, overview }: NodeProps) => {
  const conditions = useLive<Conditions>("nodes", {}, REFRESH_MS)
  const summary = summarise(overview).find(({ node }) => node.node === id)
  if (summary === undefined) return <p class="empty">The cluster has no node “{id}”</p>
  const { isReporting, level, node, status } = summary
  const isUnavailable = node.status !== "alive"
  const report = conditions.data?.find(({ node }) => node === id)
  const webConnections = report === undefined || "error" in report ? undefined : report.webConnections
  return (
    <>
      <section aria-labelledby="node">
        <header>
          <h2 id="node">{id}</h2>
          <Status level={level}>{status}</Status>
          <a href={hrefOf(["processes"], { node: id })}>{countOf(node.names, "process", "processes")}</a>
          {webConnections === undefined ? null : <span>{countOf(webConnections, "web connection")}</span>}
          <Period minutes={minutes} />
        </header>
        {node.isSilent && !isUnavailable ? <p class="hint">It does not respond</p> : null}
        <PartialHint nodes={overview.partial.filter((node) => node === id)} what="measurements" />
        <Charts overview={overview} series={node.series} isOutdated={!isReporting} />
      </section>
      <section aria-labelledby="slow-messages">
        <h2 id="slow-messages">Messages on this node</h2>
        <MessageTable minutes={minutes} node={id} />
      </section>
      <section aria-labelledby="slow-processes">
        <h2 id="slow-processes">Busiest processes</h2>
        <Loaded live={conditions}>
          {(reports) => {
            const condition = reports.find(({ node }) => node === id)
            if (condition === undefined || "error" in condition) {
              return <p class="empty">{condition?.error ?? "The node sends no data"}</p>
            }
            return <BusyProcesses {...condition} />
          }}
        </Loaded>
      </section>
      <section aria-labelledby="maintenance">
        <h2 id="maintenance">Maintenance</h2>
        <div class="actions">
          <Action
            label={node.cordoned ? "Uncordon" : "Cordon"}
            question={node.cordoned
              ? `Give ${id} processes again?`
              : `Give ${id} no new processes? Those that it has stay.`}
            act={async () => void await request(node.cordoned ? "uncordon" : "cordon", { body: { node: id } })}
            disabled={isUnavailable}
          />
          <Action
            label="Drain"
            question={`Move all processes away from ${id}? It gets no new ones, and can be stopped afterwards.`}
            act={() => drain(id)}
            disabled={isUnavailable}
          />
        </div>
      </section>
    </>
  )
}
