/**
 * A watermark for one name, with exceptions. The list has the lowest numbers for which a caller still awaits a response
 * from that name, in ascending order. Every other call to the name below the last number is settled. Like TCP's
 * selective acknowledgement, the list lets a slow call hold back only its own response.
 */
export type OpenCalls = ReadonlyArray<number>

export const MAX_OPEN_CALLS = 16

export const isSettledBy = (open: OpenCalls, seq: number): boolean => seq < (open.at(-1) ?? 0) && !open.includes(seq)

/** Combines two lists, which may arrive in any order: a call is settled if either list settles it. */
export const mergedOpenCalls = (first: OpenCalls, second: OpenCalls): OpenCalls =>
  (first.at(-1) ?? 0) < (second.at(-1) ?? 0)
    ? mergedOpenCalls(second, first)
    : first.filter((seq) => !isSettledBy(second, seq))
