/** Draws vertical marks on the charts at the times when nodes joined, left or died. */
import type uPlot from "uplot"
import type { EventHistoryResponse, HistoryEventGroup } from "../../responses.ts"
import { formatTime } from "./format.ts"
import { useLive } from "./liveData.ts"

export type Marks = ReadonlyArray<HistoryEventGroup>

/** The symbol and the colour for each kind of event. A colour is the name of a CSS variable in `page.css`. */
const MARK_STYLES: Readonly<Record<string, { readonly symbol: string; readonly color: string }>> = {
  NodeJoined: { symbol: "+", color: "--ok" },
  NodeLeft: { symbol: "−", color: "--warning" },
  NodeDied: { symbol: "×", color: "--critical" }
}

const REFRESH_MS = 5000
/** The maximum number of node events (joins, departures and deaths) that the legend below the charts lists. */
const MAX_LEGEND_ENTRIES = 6
const NO_MARKS: Marks = []

/** Returns the latest joins, departures and deaths of nodes, newest first. */
export const useMarks = (): Marks =>
  useLive<EventHistoryResponse>("happened", { kinds: Object.keys(MARK_STYLES).join() }, REFRESH_MS).data?.events ??
    NO_MARKS

export const colorOf = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(name)

/**
 * Draws a dashed vertical line on a chart for each node event. An event that is newer than the chart's last value is
 * drawn at the right edge.
 */
export const drawMarks = (plot: uPlot, marks: Marks): void => {
  const { bbox: { height, left, top, width }, ctx } = plot
  ctx.save()
  ctx.setLineDash([3 * devicePixelRatio])
  Object.assign(ctx, { lineWidth: devicePixelRatio, textAlign: "center", textBaseline: "bottom" })
  for (const { atMs, kind } of marks) {
    const x = Math.min(plot.valToPos(atMs / 1000, "x", true), left + width)
    if (x < left) continue
    ctx.strokeStyle = ctx.fillStyle = colorOf(MARK_STYLES[kind]!.color)
    ctx.stroke(new Path2D(`M${x} ${top}v${height}`))
    ctx.fillText(MARK_STYLES[kind]!.symbol, x, top)
  }
  ctx.restore()
}

export const MarksLegend = ({ fromMs, marks }: { readonly fromMs: number; readonly marks: Marks }) => (
  <p class="hint marks">
    {marks.filter(({ atMs }) => atMs >= fromMs).slice(0, MAX_LEGEND_ENTRIES).toReversed().map((
      { atMs, kind, text }
    ) => (
      <span key={`${atMs} ${text}`}>
        <b style={{ color: `var(${MARK_STYLES[kind]!.color})` }}>{MARK_STYLES[kind]!.symbol}</b> {formatTime(atMs)}{" "}
        {text}
      </span>
    ))}
  </p>
)
