/** Marks on the charts for the times at which nodes joined, left or died. */
import type uPlot from "uplot"
import type { HappenedEvent, HappenedResponse } from "../../responses.ts"
import { formatTime } from "./format.ts"
import { useLive } from "./live.ts"

export type Marks = ReadonlyArray<HappenedEvent>

/** Each kind of event has a symbol as well as a colour, which is a variable of `page.css`. */
const KINDS: Readonly<Record<string, { readonly symbol: string; readonly color: string }>> = {
  NodeJoined: { symbol: "+", color: "--ok" },
  NodeLeft: { symbol: "−", color: "--warning" },
  NodeDied: { symbol: "×", color: "--critical" }
}

const REFRESH_MS = 5000
/** The legend lists this many of the latest marks. */
const LISTED = 6
const NONE: Marks = []

/** Returns the latest events of these kinds, the newest first. */
export const useMarks = (): Marks =>
  useLive<HappenedResponse>("happened", { kinds: Object.keys(KINDS).join() }, REFRESH_MS).data?.events ?? NONE

export const colorOf = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(name)

/** Draws a dashed line for each mark. An event after the last value is drawn at the right edge. */
export const drawMarks = (plot: uPlot, marks: Marks): void => {
  const { bbox: { height, left, top, width }, ctx } = plot
  ctx.save()
  ctx.setLineDash([3 * devicePixelRatio])
  Object.assign(ctx, { lineWidth: devicePixelRatio, textAlign: "center", textBaseline: "bottom" })
  for (const { atMs, kind } of marks) {
    const x = Math.min(plot.valToPos(atMs / 1000, "x", true), left + width)
    if (x < left) continue
    ctx.strokeStyle = ctx.fillStyle = colorOf(KINDS[kind]!.color)
    ctx.stroke(new Path2D(`M${x} ${top}v${height}`))
    ctx.fillText(KINDS[kind]!.symbol, x, top)
  }
  ctx.restore()
}

export const MarksLegend = ({ fromMs, marks }: { readonly fromMs: number; readonly marks: Marks }) => (
  <p class="hint marks">
    {marks.filter(({ atMs }) => atMs >= fromMs).slice(0, LISTED).toReversed().map(({ atMs, kind, text }) => (
      <span key={`${atMs} ${text}`}>
        <b style={{ color: `var(${KINDS[kind]!.color})` }}>{KINDS[kind]!.symbol}</b> {formatTime(atMs)} {text}
      </span>
    ))}
  </p>
)
