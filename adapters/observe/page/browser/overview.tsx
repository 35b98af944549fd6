/** The overview: the problems of the cluster, its nodes, and charts of the last minutes. */
import type { OverviewResponse } from "../../responses.ts"
import { Sparkline } from "./chart.tsx"
import { Charts } from "./charts.tsx"
import { formatBytes, formatMs, formatNumber } from "./format.ts"
import { type NodeSummary, summarise } from "./nodes.ts"
import { NodeLink, Status } from "./parts.tsx"
import { Period } from "./period.tsx"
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
    render: ({ node, recent }) => (
      <>
        <Sparkline values={node.series.calls} /> {formatNumber(recent.calls)}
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
  { id: "p99", label: "p99", value: ({ recent }) => recent.p99, render: ({ recent }) => formatMs(recent.p99) },
  {
    id: "processes",
    label: "Processes",
    isMinor: true,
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
