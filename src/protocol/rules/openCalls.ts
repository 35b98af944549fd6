/**
 * The lowest call numbers for which a caller still awaits a response from one process, in ascending order. The caller
 * is done with every other call to that process below the last number. Like TCP's selective acknowledgement, the list
 * lets the receiver drop all responses except those to slow calls.
 */
export type OpenCalls = ReadonlyArray<number>

export const MAX_OPEN_CALLS = 16

export const isCallNoLongerOpen = (openCalls: OpenCalls, seq: number): boolean =>
  seq < (openCalls.at(-1) ?? 0) && !openCalls.includes(seq)

/**
 * Combines two lists of open calls, which may arrive in any order. The caller is done with a call if either list says
 * so.
 */
export const mergedOpenCalls = (first: OpenCalls, second: OpenCalls): OpenCalls =>
  (first.at(-1) ?? 0) < (second.at(-1) ?? 0)
    ? mergedOpenCalls(second, first)
    : first.filter((seq) => !isCallNoLongerOpen(second, seq))
