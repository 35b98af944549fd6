/** Components that display stored values, and the links between the pages of a list. */
import { useMemo, useState } from "preact/hooks"
import { formatNumber } from "./format.ts"
import { hrefOf, useRoute } from "./routing.ts"

const LINES_PER_PAGE = 200
/** JSON of up to this length stays on one line. */
const MAX_ONE_LINE_LENGTH = 80

const redactSecrets = (_: string, value: unknown): unknown =>
  typeof value === "object" && value !== null && "~redacted" in value ? "<redacted>" : value

export const formatJson = (value: unknown): string => {
  const text = JSON.stringify(value, redactSecrets, 2) ?? ""
  const line = text.replace(/\n */g, " ")
  return line.length <= MAX_ONE_LINE_LENGTH ? line : text
}

const formatRange = (from: number, size: number, count: number): string =>
  `${formatNumber(Math.min(from + 1, count))}–${formatNumber(Math.min(from + size, count))} of ${formatNumber(count)}`

/** Renders preformatted text, and paginates it if it is long. */
export const Code = ({ text }: { readonly text: string }) => {
  const lines = useMemo(() => text.split("\n"), [text])
  const [chosenOffset, setChosenOffset] = useState(0)
  const from = chosenOffset < lines.length ? chosenOffset : 0
  const next = from + LINES_PER_PAGE
  return (
    <>
      <pre key={from} class="code">{lines.slice(from, next).join("\n")}</pre>
      {lines.length <= LINES_PER_PAGE ? null : (
        <p class="pages">
          <button type="button" disabled={from === 0} onClick={() => setChosenOffset(from - LINES_PER_PAGE)}>
            Previous
          </button>
          <span class="hint">Lines {formatRange(from, LINES_PER_PAGE, lines.length)}</span>
          <button type="button" disabled={next >= lines.length} onClick={() => setChosenOffset(next)}>Next</button>
        </p>
      )}
    </>
  )
}

/**
 * Renders the links to the previous and the next page of a list. The URL's query parameter `from` holds the offset of
 * the current page.
 */
export const Pages = ({ count, size }: { readonly count: number; readonly size: number }) => {
  const { path, query } = useRoute()
  const from = Number(query["from"] ?? 0)
  const hrefAt = (offset: number): string => hrefOf(path, { ...query, from: offset > 0 ? offset : undefined })
  return from === 0 && count <= size ? null : (
    <p class="pages">
      <span>{from === 0 ? null : <a href={hrefAt(from - size)}>Previous page</a>}</span>
      <span class="hint">{formatRange(from, size, count)}</span>
      <span>{from + size >= count ? null : <a href={hrefAt(from + size)}>Next page</a>}</span>
    </p>
  )
}
