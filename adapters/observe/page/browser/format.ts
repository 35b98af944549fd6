/** Formats numbers and times for display. */

const integerFormat = new Intl.NumberFormat("en", { maximumFractionDigits: 0 })
const twoDigitFormat = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 })
const timeFormat = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" })
const minuteFormat = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" })
const dayFormat = new Intl.DateTimeFormat("en-GB", { weekday: "short", day: "numeric", month: "short" })
const dateTimeFormat = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "long" })

const PLACEHOLDER = "–"

export type Format = (value: number | null | undefined) => string

const withPlaceholder = (format: (value: number) => string): Format => (value) =>
  value === null || value === undefined ? PLACEHOLDER : format(value)

export const formatNumber: Format = withPlaceholder((value) =>
  Math.abs(value) < 10 ? twoDigitFormat.format(value) : integerFormat.format(value)
)

export const formatMs: Format = withPlaceholder((ms) =>
  ms < 1000
    ? `${formatNumber(ms)} ms`
    : ms < 60_000
    ? `${twoDigitFormat.format(ms / 1000)} s`
    : `${integerFormat.format(ms / 60_000)} min`
)

/** Formats a duration that may last for days, using its two largest units. */
export const formatDuration = (ms: number): string => {
  if (ms < 60_000) return formatMs(Math.max(0, ms))
  const count = (unitMs: number): number => Math.floor(ms / unitMs)
  const [seconds, minutes, hours] = [count(1000), count(60_000), count(3_600_000)]
  if (hours === 0) return `${minutes} min ${seconds % 60} s`
  return hours < 24 ? `${hours} h ${minutes % 60} min` : `${count(86_400_000)} d ${hours % 24} h`
}

export const formatBytes: Format = withPlaceholder((bytes) =>
  bytes < 2 ** 30 ? `${formatNumber(bytes / 2 ** 20)} MiB` : `${twoDigitFormat.format(bytes / 2 ** 30)} GiB`
)

export const formatTime = (ms: number): string => timeFormat.format(ms)
export const formatMinute = (ms: number): string => minuteFormat.format(ms)
export const formatDay = (ms: number): string => dayFormat.format(ms)
export const formatPrecise = (ms: number): string => dateTimeFormat.format(ms)

/** Formats a number with its noun, as in "1 node" or "2 nodes". */
export const countOf = (count: number, noun: string, plural = `${noun}s`): string =>
  `${integerFormat.format(count)} ${count === 1 ? noun : plural}`
