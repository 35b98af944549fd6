/**
 * The depth of nested handlers and replies. A reply resumes its caller synchronously, and the caller may call again.
 * Beyond this limit, calls and replies continue in a microtask, since a long chain would overflow the stack.
 */
const MAX_DEPTH = 32

/** The number of handlers and replies that are nested on the JavaScript stack now. */
export const callStack: { depth: number } = { depth: 0 }

/** Whether the next handler or reply has to continue in a microtask. */
export const isStackDeep = (): boolean => callStack.depth >= MAX_DEPTH

/** Runs a function, and defers all handlers and replies that the function triggers to a microtask. */
export const deferringReplies = (run: () => void): void => {
  callStack.depth += MAX_DEPTH
  try {
    run()
  } finally {
    callStack.depth -= MAX_DEPTH
  }
}
