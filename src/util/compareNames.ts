/** Alphabetical order for people: numbers in names count by value, so that `room-2` comes before `room-10`. */

const isDigit = (code: number): boolean => code >= 48 && code <= 57

const endOfNumber = (text: string, from: number): number => {
  let end = from
  while (end < text.length && isDigit(text.charCodeAt(end))) end++
  return end
}

/** Compares two names; it must take well under a microsecond, since a search compares very many names. */
export const compareNames = (a: string, b: string): number => {
  let at = 0
  while (at < a.length && at < b.length && a.charCodeAt(at) === b.charCodeAt(at)) at++
  let numberStart = at
  while (numberStart > 0 && isDigit(a.charCodeAt(numberStart - 1))) numberStart--
  const [endA, endB] = [endOfNumber(a, numberStart), endOfNumber(b, numberStart)]
  // Of two numbers, the number with more digits is larger.
  if (endA > numberStart && endB > numberStart && endA !== endB) return endA - endB
  const [codeA, codeB] = [a.charCodeAt(at), b.charCodeAt(at)]
  return at === a.length || at === b.length ? a.length - b.length : codeA - codeB
}
