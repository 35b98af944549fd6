/** `CallError` and the web client's `Unreachable` promise with `mayHaveRun: false` that no handler has begun a call. */

/** Whether an error makes that promise. The error may be encoded. */
export const hasNotRun = (error: unknown): boolean => {
  const { _tag, mayHaveRun } = Object(error) as { readonly _tag?: unknown; readonly mayHaveRun?: unknown }
  return mayHaveRun === false && (_tag === "CallError" || _tag === "Unreachable")
}

/** Returns the error without that promise. The result is a copy, since the promise still holds for the original's own attempt. */
export const asMayHaveRun = <E>(error: E): E => {
  if (!hasNotRun(error)) return error
  const copy = Object.create((error as object).constructor.prototype, Object.getOwnPropertyDescriptors(error))
  return Object.assign(copy, { mayHaveRun: true })
}
