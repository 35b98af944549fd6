/**
 * The numbers of a node's calls and requests. A response carries only the node's id and the number, so a response for
 * an ended run can reach the next run with that id. Each run therefore uses higher numbers than all earlier runs.
 */

/**
 * This rate is more than a node can use in a millisecond, but low enough that twice a number stays a safe integer until
 * the year 2248.
 */
const NUMBERS_PER_MS = 512

/** Returns the number that precedes the first number of a run that starts at `wallMs`, in ms since 1970. */
export const numbersFrom = (wallMs: number): number => Math.max(0, Math.floor(wallMs)) * NUMBERS_PER_MS
