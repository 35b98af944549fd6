/** Charts of values over time. Hovering over one chart shows the values of that moment in all charts. */
import { useEffect, useId, useMemo, useRef, useState } from "preact/hooks"
import uPlot from "uplot"
import { colorOf, drawMarks, type Marks } from "./chartMarks.tsx"
import { type Format, formatBytes, formatMinute, formatTime } from "./format.ts"
import { startOf, type Values } from "./series.ts"

export interface Line {
  readonly label: string
  readonly values: Values
  /** The name of a CSS variable in `page.css`. */
  readonly color: "--line-1" | "--line-2"
}

interface ChartProps {
  readonly title: string
  readonly lines: ReadonlyArray<Line>
  readonly format: Format
  readonly fromMs: number
  readonly everyMs: number
  readonly marks: Marks
  /** Whether the measurements have stopped, so that the legend has no current value to show. */
  readonly isOutdated: boolean
}

const HEIGHT = 130
const AXIS_WIDTH = 62
/** The y-axis reaches at least this value, so that noise near zero looks small. */
const MIN_AXIS_MAXIMUM = 1
const FONT = "12px system-ui, sans-serif"

/** The allowed distances between the ticks of a y-axis that shows bytes. Powers of two give round labels in MiB. */
const BYTE_TICK_INTERVALS = Array.from({ length: 50 }, (_, power) => 2 ** power)

const makeAxis = (label: (value: number, tickInterval: number) => string): uPlot.Axis => ({
  font: FONT,
  stroke: () => colorOf("--faint"),
  grid: { stroke: () => colorOf("--grid"), width: 1 },
  ticks: { show: false },
  values: (_, splits) => splits.map((value) => label(value, splits[1]! - splits[0]!))
})

const plotOptionsOf = (
  lines: ReadonlyArray<Line>,
  format: Format,
  width: number,
  onHover: (index: number | null) => void,
  marks: { readonly current: Marks }
): uPlot.Options => ({
  width,
  height: HEIGHT,
  // The right padding leaves space for the last label of the time axis.
  padding: [null, 30, null, null],
  legend: { show: false },
  cursor: { sync: { key: "time" }, drag: { x: false, y: false }, y: false },
  scales: { y: { range: (_, __, max) => [0, Math.max(max ?? 0, MIN_AXIS_MAXIMUM) * 1.1] } },
  axes: [
    {
      ...makeAxis((seconds, tickInterval) => (tickInterval < 60 ? formatTime : formatMinute)(seconds * 1000)),
      space: 62,
      size: 26
    },
    {
      ...makeAxis(format),
      space: 35,
      size: AXIS_WIDTH,
      ...format === formatBytes ? { incrs: BYTE_TICK_INTERVALS } : {}
    }
  ],
  series: [
    {},
    ...lines.map(({ color, label }) => ({
      label,
      stroke: () => colorOf(color),
      width: 1.5,
      points: { show: false }
    }))
  ],
  hooks: { draw: [(plot) => drawMarks(plot, marks.current)], setCursor: [({ cursor }) => onHover(cursor.idx ?? null)] }
})

/**
 * Resizes a plot with its element, and redraws it when the colour scheme changes. Returns a function that destroys the
 * plot.
 */
const syncWithElement = (plot: uPlot, element: HTMLElement): () => void => {
  const resizeObserver = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height: HEIGHT }))
  resizeObserver.observe(element)
  const scheme = matchMedia("(prefers-color-scheme: dark)")
  const redraw = (): void => plot.redraw()
  scheme.addEventListener("change", redraw)
  return () => {
    resizeObserver.disconnect()
    scheme.removeEventListener("change", redraw)
    plot.destroy()
  }
}

const latestValueOf = (values: Values): number | null => values.findLast((value) => value !== null) ?? null

export const Chart = ({ everyMs, format, fromMs, isOutdated, lines, marks, title }: ChartProps) => {
  const latestMarks = useRef(marks)
  latestMarks.current = marks
  const element = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(null)
  const [hoveredIndex, setHoveredIndex] = useState<number | null>(null)
  const id = useId()
  const data = useMemo((): uPlot.AlignedData => {
    const times = lines[0]!.values.map((_, index) => (fromMs + index * everyMs) / 1000)
    return [times, ...lines.map(({ values }) => [...values])]
  }, [fromMs, everyMs, ...lines.map(({ values }) => values)])
  useEffect(() => {
    const options = plotOptionsOf(lines, format, element.current!.clientWidth, setHoveredIndex, latestMarks)
    plot.current = new uPlot(options, data, element.current!)
    return syncWithElement(plot.current, element.current!)
  }, [])
  useEffect(() => plot.current?.setData(data), [data, marks])
  const shownValueOf = (values: Values): number | null | undefined =>
    hoveredIndex !== null ? values[hoveredIndex] : isOutdated ? null : latestValueOf(values)
  return (
    <figure class="chart" aria-labelledby={id}>
      <figcaption id={id}>
        <strong>{title}</strong>
        {lines.map(({ color, label, values }) => (
          <span key={label} class={`legend ${color.slice(2)}`}>
            {label} <b>{format(shownValueOf(values))}</b>
          </span>
        ))}
        {hoveredIndex === null ? null : <time>{formatTime(fromMs + hoveredIndex * everyMs)}</time>}
      </figcaption>
      <div ref={element} aria-hidden="true" />
    </figure>
  )
}

const SPARKLINE_SIZE = { width: 100, height: 20 }

/** A small line chart without axes, which fits into a row of a table. */
export const Sparkline = ({ values: allValues }: { readonly values: Values }) => {
  const values = allValues.slice(startOf([allValues]))
  const maximum = Math.max(1e-3, ...values.map((value) => value ?? 0))
  const points = values.flatMap((value, index) =>
    value === null ? [] : [
      `${(index / Math.max(1, values.length - 1) * SPARKLINE_SIZE.width).toFixed(1)},${
        (SPARKLINE_SIZE.height - 1 - value / maximum * (SPARKLINE_SIZE.height - 2)).toFixed(1)
      }`
    ]
  )
  return (
    <svg
      class="spark"
      viewBox={`0 0 ${SPARKLINE_SIZE.width} ${SPARKLINE_SIZE.height}`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      <polyline points={points.join(" ")} />
    </svg>
  )
}
