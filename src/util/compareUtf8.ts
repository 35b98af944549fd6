/**
 * Orders strings by their code points, which equals the order of their UTF-8 bytes, and thus the order of names in a
 * database.
 */
export const compareUtf8 = (a: string, b: string): number => {
  let at = 0
  while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at++
  // If the strings differ in the second half of a surrogate pair, the whole pairs are compared.
  if (at > 0 && isLowSurrogate(a.charCodeAt(at)) && isLowSurrogate(b.charCodeAt(at))) at--
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1)
}

const isLowSurrogate = (unit: number): boolean => unit >= 0xdc00 && unit < 0xe000
