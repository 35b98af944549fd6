/**
 * The numbers of a node's calls and requests. A response carries only the node's id and the number, so a response for
 * an earlier boot of a node can reach the node's next boot. Each boot therefore uses higher numbers than all earlier
 * boots.
 */

/**
 * Each millisecond of the wall clock reserves this many call numbers. That is more than a node can use in a
 * millisecond, but few enough that twice a call number stays a safe integer until the year 2248.
 */
const NUMBERS_PER_MS = 512

/** Returns the number that precedes the first call number of a node that boots at `wallMs`, in ms since 1970. */
export const callNumberBaseAtBoot = (wallMs: number): number => Math.max(0, Math.floor(wallMs)) * NUMBERS_PER_MS
