/**
 * The depth of nested handlers and replies. A reply resumes its caller synchronously, and that may call again. Beyond a
 * limit, calls and replies continue in a microtask: a long chain would overflow the stack.
 */
const MAX_DEPTH = 32

export const callStack: { depth: number } = { depth: 0 }

export const isStackDeep = (): boolean => callStack.depth >= MAX_DEPTH

/** Runs code during which no handler begins or replies. Those calls and replies continue in a microtask. */
export const deferringReplies = (run: () => void): void => {
  callStack.depth += MAX_DEPTH
  try {
    run()
  } finally {
    callStack.depth -= MAX_DEPTH
  }
}
