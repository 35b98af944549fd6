/** Charts of values over time. Pointing at one shows the values of that moment in all of them. */
import { useEffect, useId, useMemo, useRef, useState } from "preact/hooks"
import uPlot from "uplot"
import { type Format, formatBytes, formatMinute, formatTime } from "./format.ts"
import { colorOf, drawMarks, type Marks } from "./marks.tsx"
import { startOf, type Values } from "./series.ts"

export interface Line {
  readonly label: string
  readonly values: Values
  /** A variable of `page.css`. */
  readonly color: "--line-1" | "--line-2"
}

interface ChartProps {
  readonly title: string
  readonly lines: ReadonlyArray<Line>
  readonly format: Format
  readonly fromMs: number
  readonly everyMs: number
  readonly marks: Marks
}

const HEIGHT = 130
const AXIS_WIDTH = 62
/** The least value at the top of a chart, so that noise around zero stays small. */
const MIN_TOP = 1
const FONT = "12px system-ui, sans-serif"

/** Distances between two labels of memory sizes, so that they are round in MiB. */
const BYTES = Array.from({ length: 50 }, (_, power) => 2 ** power)

const axis = (label: (value: number, distance: number) => string): uPlot.Axis => ({
  font: FONT,
  stroke: () => colorOf("--faint"),
  grid: { stroke: () => colorOf("--grid"), width: 1 },
  ticks: { show: false },
  values: (_, splits) => splits.map((value) => label(value, splits[1]! - splits[0]!))
})

const optionsOf = (
  lines: ReadonlyArray<Line>,
  format: Format,
  width: number,
  onPoint: (at: number | null) => void,
  marks: { readonly current: Marks }
): uPlot.Options => ({
  width,
  height: HEIGHT,
  // room for the last label of the time axis
  padding: [null, 30, null, null],
  legend: { show: false },
  cursor: { sync: { key: "time" }, drag: { x: false, y: false }, y: false },
  scales: { y: { range: (_, __, max) => [0, Math.max(max ?? 0, MIN_TOP) * 1.1] } },
  axes: [
    { ...axis((at, distance) => (distance < 60 ? formatTime : formatMinute)(at * 1000)), space: 62, size: 26 },
    { ...axis(format), space: 35, size: AXIS_WIDTH, ...format === formatBytes ? { incrs: BYTES } : {} }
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
  hooks: { draw: [(plot) => drawMarks(plot, marks.current)], setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] }
})

/** Keeps a plot as wide as its element, and in the colours of the light or dark mode. */
const follow = (plot: uPlot, element: HTMLElement): () => void => {
  const resized = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height: HEIGHT }))
  resized.observe(element)
  const scheme = matchMedia("(prefers-color-scheme: dark)")
  const redraw = (): void => plot.redraw()
  scheme.addEventListener("change", redraw)
  return () => {
    resized.disconnect()
    scheme.removeEventListener("change", redraw)
    plot.destroy()
  }
}

const latestOf = (values: Values): number | null => values.findLast((value) => value !== null) ?? null

export const Chart = ({ everyMs, format, fromMs, lines, marks, title }: ChartProps) => {
  const latestMarks = useRef(marks)
  latestMarks.current = marks
  const element = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>()
  const [at, setAt] = useState<number | null>(null)
  const id = useId()
  const data = useMemo((): uPlot.AlignedData => {
    const times = lines[0]!.values.map((_, index) => (fromMs + index * everyMs) / 1000)
    return [times, ...lines.map(({ values }) => [...values])]
  }, [fromMs, everyMs, ...lines.map(({ values }) => values)])
  useEffect(() => {
    const options = optionsOf(lines, format, element.current!.clientWidth, setAt, latestMarks)
    plot.current = new uPlot(options, data, element.current!)
    return follow(plot.current, element.current!)
  }, [])
  useEffect(() => plot.current?.setData(data), [data, marks])
  return (
    <figure class="chart" aria-labelledby={id}>
      <figcaption id={id}>
        <strong>{title}</strong>
        {lines.map(({ color, label, values }) => (
          <span key={label} class={`legend ${color.slice(2)}`}>
            {label} <b>{format(at === null ? latestOf(values) : values[at])}</b>
          </span>
        ))}
        {at === null ? null : <time>{formatTime(fromMs + at * everyMs)}</time>}
      </figcaption>
      <div ref={element} aria-hidden="true" />
    </figure>
  )
}

const SPARK = { width: 100, height: 20 }

/** A small line without axes, for a row of a table. */
export const Sparkline = ({ values: all }: { readonly values: Values }) => {
  const values = all.slice(startOf([all]))
  const most = Math.max(1e-3, ...values.map((value) => value ?? 0))
  const points = values.flatMap((value, index) =>
    value === null ? [] : [
      `${(index / Math.max(1, values.length - 1) * SPARK.width).toFixed(1)},${
        (SPARK.height - 1 - value / most * (SPARK.height - 2)).toFixed(1)
      }`
    ]
  )
  return (
    <svg class="spark" viewBox={`0 0 ${SPARK.width} ${SPARK.height}`} preserveAspectRatio="none" aria-hidden="true">
      <polyline points={points.join(" ")} />
    </svg>
  )
}
