/** Keys of process data in stores. */

const loneSurrogate = /\p{Surrogate}/u

/** Joins arbitrary strings with `/`. Different parts give different keys, and no part contains `/`, `\` or spaces. */
export const storageKey = (...parts: ReadonlyArray<string>): string => parts.map(encode).join("/")

/** Percent-encodes one part. A lone surrogate has no percent-encoding, so it is written like `%ud800`. */
const encode = (part: string): string =>
  loneSurrogate.test(part)
    ? Array.from(
      part,
      (char) => loneSurrogate.test(char) ? `%u${char.charCodeAt(0).toString(16)}` : encodeURIComponent(char)
    ).join("")
    : encodeURIComponent(part)
