/** The charts of the cluster or of one node. */
import type { OverviewResponse, Series } from "../../responses.ts"
import { useMemo } from "preact/hooks"
import { Chart } from "./chart.tsx"
import { MarksLegend, useMarks } from "./chartMarks.tsx"
import { formatBytes, formatMs, formatNumber } from "./format.ts"
import { mapSeries, startOf } from "./series.ts"

interface ChartsProps {
  readonly series: Series
  readonly overview: OverviewResponse
  readonly isOutdated?: boolean
}

/** Removes the leading points for which no series has a value, and moves the start time of the charts accordingly. */
const trimLeadingGaps = ({ overview: { everyMs, fromMs }, series }: ChartsProps) => {
  const start = startOf(Object.values(series))
  return {
    times: { everyMs, fromMs: fromMs + start * everyMs },
    series: mapSeries(series, (values) => values.slice(start))
  }
}

export const Charts = (props: ChartsProps) => {
  const { series, times } = useMemo(() => trimLeadingGaps(props), [props.series])
  const commonProps = { ...times, marks: useMarks(), isOutdated: props.isOutdated === true }
  return (
    <div class="charts">
      <Chart
        {...commonProps}
        title="Calls per second"
        format={formatNumber}
        lines={[
          { label: "handled", values: series.calls, color: "--line-1" },
          { label: "failed", values: series.errors, color: "--line-2" }
        ]}
      />
      <Chart
        {...commonProps}
        title="Host latency"
        format={formatMs}
        lines={[
          { label: "p50", values: series.p50, color: "--line-1" },
          { label: "p99", values: series.p99, color: "--line-2" }
        ]}
      />
      <Chart
        {...commonProps}
        title="Event loop"
        format={formatMs}
        lines={[{ label: "blocked for", values: series.lag, color: "--line-1" }]}
      />
      <Chart
        {...commonProps}
        title="Processes"
        format={formatNumber}
        lines={[{ label: "running", values: series.processes, color: "--line-1" }]}
      />
      <Chart
        {...commonProps}
        title="Moves per second"
        format={formatNumber}
        lines={[{ label: "processes", values: series.moves, color: "--line-1" }]}
      />
      <Chart
        {...commonProps}
        title="Memory"
        format={formatBytes}
        lines={[{ label: "used", values: series.memory, color: "--line-1" }]}
      />
      {series.roomConnections.every((value) => value === null) ? null : (
        <>
          <Chart
            {...commonProps}
            title="Room connections"
            format={formatNumber}
            lines={[{ label: "open", values: series.roomConnections, color: "--line-1" }]}
          />
          <Chart
            {...commonProps}
            title="Room events per second"
            format={formatNumber}
            lines={[{ label: "stored", values: series.roomEvents, color: "--line-1" }]}
          />
        </>
      )}
      <MarksLegend {...commonProps} />
      <p class="hint">
        Latency is measured on the node that hosts the process: mailbox, handler and commit, without the network to the
        caller.
      </p>
    </div>
  )
}
