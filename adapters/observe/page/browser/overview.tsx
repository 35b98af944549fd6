/** The overview: the problems of the cluster, its nodes, and charts of the last minutes. */
import type { OverviewResponse, SwormsResponse } from "../../responses.ts"
import { Sparkline } from "./chart.tsx"
import { Charts } from "./charts.tsx"
import { NodeLink, PartialHint, Status } from "./components.tsx"
import { countOf, formatBytes, formatMs, formatNumber } from "./format.ts"
import { useLive } from "./liveData.ts"
import { type NodeSummary, summarise } from "./nodes.ts"
import { Period } from "./period.tsx"
import { hrefOf } from "./routing.ts"
import { type Column, Table } from "./table.tsx"

const columns: ReadonlyArray<Column<NodeSummary>> = [
  {
    id: "node",
    label: "Node",
    isText: true,
    value: ({ node }) => node.node,
    render: ({ node }) => <NodeLink {...node} />
  },
  {
    id: "status",
    label: "Status",
    isText: true,
    value: ({ status }) => status,
    render: ({ level, status }) => <Status level={level}>{status}</Status>
  },
  {
    id: "calls",
    label: "Calls/s",
    value: ({ recent }) => recent.calls,
    render: ({ isReporting, node, recent }) => (
      <>
        {isReporting ? <Sparkline values={node.series.calls} /> : null} {formatNumber(recent.calls)}
      </>
    )
  },
  {
    id: "errors",
    label: "Failed/s",
    isMinor: true,
    value: ({ recent }) => recent.errors,
    render: ({ recent }) => formatNumber(recent.errors)
  },
  {
    id: "p50",
    label: "p50",
    isMinor: true,
    value: ({ recent }) => recent.p50,
    render: ({ recent }) => formatMs(recent.p50)
  },
  {
    id: "p99",
    label: "p99",
    isMinor: true,
    value: ({ recent }) => recent.p99,
    render: ({ recent }) => formatMs(recent.p99)
  },
  {
    id: "processes",
    label: "Processes",
    value: ({ node }) => node.names,
    render: ({ node }) => formatNumber(node.names)
  },
  {
    id: "memory",
    label: "Memory",
    isMinor: true,
    value: ({ recent }) => recent.memory,
    render: ({ recent }) => formatBytes(recent.memory)
  }
]

/** The count is refreshed less often than the charts, because each request may make the node count the stored names. */
const RECOUNT_MS = 15_000

const SleepingHint = () => {
  const { data: sworms = [] } = useLive<SwormsResponse>("sworms", {}, RECOUNT_MS)
  const count = sworms.reduce((sum, { asleep = 0 }) => sum + asleep, 0)
  return count === 0 ? null : (
    <p class="hint">
      {countOf(count, "process is", "processes are")} asleep, and not counted below.{" "}
      <a href={hrefOf(["processes"])}>List the processes</a>
    </p>
  )
}

interface OverviewProps {
  readonly overview: OverviewResponse
  readonly minutes: number
}

export const Overview = ({ minutes, overview }: OverviewProps) => (
  <>
    <section aria-labelledby="cluster">
      <header>
        <h2 id="cluster">Cluster</h2>
        <Period minutes={minutes} />
      </header>
      <SleepingHint />
      <PartialHint nodes={overview.partial} what="measurements" />
      <Charts overview={overview} series={overview.cluster} />
    </section>
    <section aria-labelledby="nodes">
      <header>
        <h2 id="nodes">Nodes</h2>
        <p class="hint">Typical values of the last minute</p>
      </header>
      <Table
        caption="Nodes, with typical values of the last minute"
        columns={columns}
        rows={summarise(overview)}
        keyOf={({ node }) => node.node}
        empty="No nodes"
      />
    </section>
  </>
)
