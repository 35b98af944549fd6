/**
 * Effect's router matches a path in lower case, at the offsets of the original. `İ` is the only character whose lower case is
 * longer, so no route is found behind a name like "İzmir". The router therefore gets a placeholder for it.
 */

/** A lone surrogate, which neither a name nor a decoded URL can contain. */
const PLACEHOLDER = "\udc30"

const ESCAPED = /%c4%b0/gi

/** Replaces each `İ` in the path of a URL, and none in its query. */
export const hideDottedI = (url: string): string => url.replace(/^[^?]*/, (path) => path.replace(ESCAPED, PLACEHOLDER))

/** Undoes `hideDottedI` in a parameter of a route. */
export const restoreDottedI = (name: string): string => name.replace(/\p{Surrogate}/gu, "İ")
