/**
 * Draws `scale.json` and `load.json` of `bench/results` as `docs/scale/*.svg`, readable on light and on dark pages. A test
 * compares the two.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import process from "node:process"
import { fileURLToPath } from "node:url"
import type { Point, Scale } from "./scale.ts"
import { type Axis, draw, type Series } from "./svg.ts"

const curvesOf = (name: string): Scale["curves"] =>
  (JSON.parse(readFileSync(new URL(`./results/${name}.json`, import.meta.url), "utf8")) as Scale).curves
const curves = { ...curvesOf("scale"), ...curvesOf("load") }
const folder = new URL("../docs/scale/", import.meta.url)

interface Line {
  readonly curve: string
  readonly x: string
  readonly y: string
  readonly name: string
  /** Factor that points are multiplied by. */
  readonly times?: number
}

interface Picture {
  readonly title: string
  readonly x: Axis
  readonly y: Axis
  readonly lines: ReadonlyArray<Line>
}

const MB = 1e-6
const names: Axis = { label: "names", scale: "log" }

const pictures: Readonly<Record<string, Picture>> = {
  time: {
    title: "Time that a node needs for its names",
    x: names,
    y: { label: "ms", scale: "log" },
    lines: [
      { curve: "processes", x: "names", y: "startMs", name: "starts their processes" },
      { curve: "names", x: "names", y: "ms", name: "learns them as it joins" }
    ]
  },
  memory: {
    title: "Resident memory of a node",
    x: names,
    y: { label: "MB", scale: "log" },
    lines: [
      { curve: "processes", x: "names", y: "rssBytes", name: "runs their processes", times: MB },
      { curve: "names", x: "names", y: "rssBytes", name: "only knows them", times: MB }
    ]
  },
  load: {
    title: "Answers of three nodes with a capacity of 30 calls a second",
    x: { label: "new calls a second, without retries", scale: "linear" },
    y: { label: "answers in time, a second", scale: "linear" },
    lines: [
      { curve: "gossip", x: "offered", y: "answered", name: "gossip" },
      { curve: "postgres", x: "offered", y: "answered", name: "PostgreSQL" }
    ]
  }
}

const pointsOf = ({ curve, times = 1, x, y }: Line): Series["points"] =>
  (curves[curve] ?? []).flatMap((point: Point) => {
    const [at, value] = [point[x], point[y]]
    return at === undefined || value === undefined ? [] : [[at, value * times] as const]
  })

/** The SVG of each picture, by the name of its file. */
export const drawPictures = (): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(pictures).map(([name, { lines, ...rest }]) => {
      const series = lines.map((line) => ({ name: line.name, points: pointsOf(line) }))
      return [`${name}.svg`, draw({ ...rest, series })]
    })
  )

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  mkdirSync(folder, { recursive: true })
  for (const [file, svg] of Object.entries(drawPictures())) writeFileSync(new URL(file, folder), svg)
}
