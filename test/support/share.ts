/** The share of the long tests that a run has. CI takes another with each commit; without `SWORM_SHARE` a run has all. */
import process from "node:process"

export interface Share {
  /** Invariant: 0 <= index < of. */
  readonly index: number
  readonly of: number
}

export const ALL: Share = { index: 0, of: 1 }

/** Reads a share like `3/8`, the third of eight. */
export const parseShare = (text: string): Share => {
  const [, nth = 0, of = 0] = (/^(\d+)\/(\d+)$/.exec(text) ?? []).map(Number)
  if (nth < 1 || nth > of) throw new Error(`A share is written like 3/8, for the third of eight, and not "${text}"`)
  return { index: nth - 1, of }
}

export const formatShare = ({ index, of }: Share): string => `${index + 1}/${of}`

export const currentShare = (): Share => parseShare(process.env["SWORM_SHARE"] ?? "1/1")

/** Whether a share has the item at this place of a list. Each item is in exactly one share. */
export const isInShare = ({ index, of }: Share, at: number): boolean => at % of === index
