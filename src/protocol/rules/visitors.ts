/**
 * Visitors: nodes that are not members. They may look up names and call processes, as far as their rights go, and
 * nothing that they report is accepted.
 */
import { CALL, CAST } from "../wire/callFrames.ts"
import { parseKey, parseUndecodableKey } from "../wire/entries.ts"
import type { Delta } from "./deltas.ts"

/** The permission of a visitor: `"find"` allows lookups, and `"call"` also allows calls. */
export type Right = "find" | "call"

/** A visitor and its rights. */
export interface Visitor {
  /**
   * The name under which the members store the visitor's secret. It is empty if the visitor uses the members' own
   * secret.
   */
  readonly name: string
  /** A right for all sworms, or one for each sworm that is listed. */
  readonly may: Right | Readonly<Record<string, Right>>
}

const visitorRightInSworm = ({ may }: Visitor, sworm: unknown): Right | undefined =>
  typeof may === "string" ? may : typeof sworm === "string" && Object.hasOwn(may, sworm) ? may[sworm] : undefined

export const mayFind = (visitor: Visitor, sworm: unknown): boolean => visitorRightInSworm(visitor, sworm) !== undefined

/** Removes the entries of sworms that a visitor has no right to look up. */
export const deltasVisibleTo = (visitor: Visitor | undefined, deltas: Array<Delta>): Array<Delta> => {
  if (visitor === undefined || typeof visitor.may === "string") return deltas
  const isShown = ([key]: Delta["entries"][number]): boolean =>
    mayFind(visitor, (parseKey(key) ?? parseUndecodableKey(key))?.sworm)
  return deltas.map((delta) => ({ ...delta, entries: delta.entries.filter(isShown) }))
}

/**
 * Returns why a visitor may not send this frame; `undefined` if it may. Only calls and casts are checked, since all
 * other frames belong to a call or cast that was accepted. A cast that names another sender was forwarded, which only
 * members do.
 */
export const whyCallForbidden = (visitor: Visitor, frame: ReadonlyArray<unknown>): string | undefined => {
  const sworm = frame[0] === CALL ? frame[3] : frame[0] === CAST ? frame[2] : undefined
  if (sworm === undefined) return undefined
  if (visitorRightInSworm(visitor, sworm) !== "call") {
    return `it is a visitor, which may not call processes of "${String(sworm)}"`
  }
  const isForwarded = frame[0] === CAST && (frame[7] ?? null) !== null
  return isForwarded ? "it is a visitor, which sends only casts of its own" : undefined
}
