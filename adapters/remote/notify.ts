/**
 * Calls a user's listener. If the listener throws, the error is reported as uncaught, as for an event listener, so that
 * the store and its other listeners continue.
 */
export const notify = <A>(listener: (value: A) => void, value: A): void => {
  try {
    listener(value)
  } catch (error) {
    queueMicrotask(() => {
      throw error
    })
  }
}
