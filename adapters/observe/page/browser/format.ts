/** Numbers and times as text. */

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 })
const short = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 })
const clock = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" })
const hourAndMinute = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" })
const day = new Intl.DateTimeFormat("en-GB", { weekday: "short", day: "numeric", month: "short" })
const precise = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "long" })

const UNKNOWN = "–"

export type Format = (value: number | null | undefined) => string

const known = (format: (value: number) => string): Format => (value) =>
  value === null || value === undefined ? UNKNOWN : format(value)

export const formatNumber: Format = known((value) => Math.abs(value) < 10 ? short.format(value) : whole.format(value))

export const formatMs: Format = known((ms) =>
  ms < 1000
    ? `${formatNumber(ms)} ms`
    : ms < 60_000
    ? `${short.format(ms / 1000)} s`
    : `${whole.format(ms / 60_000)} min`
)

/** A duration that may last for days, in its two largest units. */
export const formatDuration = (ms: number): string => {
  if (ms < 60_000) return formatMs(Math.max(0, ms))
  const count = (unitMs: number): number => Math.floor(ms / unitMs)
  const [seconds, minutes, hours] = [count(1000), count(60_000), count(3_600_000)]
  if (hours === 0) return `${minutes} min ${seconds % 60} s`
  return hours < 24 ? `${hours} h ${minutes % 60} min` : `${count(86_400_000)} d ${hours % 24} h`
}

export const formatBytes: Format = known((bytes) =>
  bytes < 2 ** 30 ? `${formatNumber(bytes / 2 ** 20)} MiB` : `${short.format(bytes / 2 ** 30)} GiB`
)

export const formatTime = (ms: number): string => clock.format(ms)
export const formatMinute = (ms: number): string => hourAndMinute.format(ms)
export const formatDay = (ms: number): string => day.format(ms)
export const formatPrecise = (ms: number): string => precise.format(ms)

/** A number with its noun: "1 node", "2 nodes". */
export const countOf = (count: number, noun: string, plural = `${noun}s`): string =>
  `${whole.format(count)} ${count === 1 ? noun : plural}`
