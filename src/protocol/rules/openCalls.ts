/**
 * A watermark for one name, with exceptions: the first numbers that a caller still waits for from that name, in rising order.
 * Every other call to the name below the last of them is settled. It is to the caller's low watermark what TCP's selective
 * acknowledgement is to the cumulative one: a slow call holds back only its own response.
 */
export type OpenCalls = ReadonlyArray<number>

export const MAX_OPEN_CALLS = 16

export const isSettledBy = (open: OpenCalls, seq: number): boolean => seq < (open.at(-1) ?? 0) && !open.includes(seq)

/** Combines two lists, which may arrive in any order: a call is settled if either says so. */
export const mergedOpenCalls = (one: OpenCalls, other: OpenCalls): OpenCalls =>
  (one.at(-1) ?? 0) < (other.at(-1) ?? 0) ? mergedOpenCalls(other, one) : one.filter((seq) => !isSettledBy(other, seq))
