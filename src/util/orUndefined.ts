/** Returns `undefined` if `compute` throws. */
export const orUndefined = <A>(compute: () => A): A | undefined => {
  try {
    return compute()
  } catch {
    return undefined
  }
}
