/**
 * Gives access to the `pick` function of a placement without its quorum check. A quorum counts all members that host
 * the sworm, so it can't be applied to a subset of them, wherever it stands in a composition of placements.
 */

/** A `pick` function that requires a quorum. `ungated` is the same function without that check. */
interface GatedPick<Pick> {
  readonly ungated: Pick
}

export const pickWithQuorum = <Pick extends object>(gated: Pick, ungated: Pick): Pick & GatedPick<Pick> =>
  Object.assign(gated, { ungated })

/** Returns the `pick` function of a placement, without its quorum check. */
export const pickWithoutQuorum = <Pick extends object>(
  { pick }: { readonly pick: Pick & Partial<GatedPick<Pick>> }
): Pick => pick.ungated ?? pick
