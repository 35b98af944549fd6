/**
 * The numbers of a node's calls and requests. A response is addressed to a node's id and has only the number, so one for a
 * run that has ended can reach the next run with that id. Each run therefore numbers above all earlier ones.
 */

/** More than a node makes in a millisecond, and so few that twice a number stays a safe integer until the year 2248. */
const NUMBERS_PER_MS = 512

/** Returns the number below the first one of a run that starts at this time, in ms since 1970. */
export const numbersFrom = (wallMs: number): number => Math.max(0, Math.floor(wallMs)) * NUMBERS_PER_MS
