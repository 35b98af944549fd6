/**
 * Works around a bug in Effect's router, which matches a path in lower case, but uses the offsets of the original path.
 * `İ` is the only character whose lower case is longer, so no route would match after a name such as "İzmir". The
 * router therefore gets a placeholder for that character.
 */

/**
 * The character that replaces `İ` in a path. It is a lone surrogate, which neither a name nor a decoded URL can
 * contain.
 */
const PLACEHOLDER = "\udc30"

const ESCAPED_DOTTED_I = /%c4%b0/gi

/** Replaces each `İ` in the path of a URL with the placeholder. The query is left unchanged. */
export const hideDottedI = (url: string): string =>
  url.replace(/^[^?]*/, (path) => path.replace(ESCAPED_DOTTED_I, PLACEHOLDER))

/** Reverses `hideDottedI` in a route parameter. */
export const restoreDottedI = (name: string): string => name.replace(/\p{Surrogate}/gu, "İ")
