/** Whether two lists have identical items, in the same order. */
export const areSameItems = <A>(a: ArrayLike<A>, b: ArrayLike<A>): boolean => {
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return true
}
