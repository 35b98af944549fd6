/**
 * Versions of the protocol, which cover all messages between nodes. A node supports all versions from `oldest` to
 * `newest`, and two nodes use the highest that both support, so that a cluster can be upgraded node by node.
 */
export interface Versions {
  readonly oldest: number
  readonly newest: number
}

export const SPOKEN: Versions = { oldest: 1, newest: 1 }

/** Returns the highest version that both support; `undefined` if there is none. */
export const commonVersion = (a: Versions, b: Versions): number | undefined => {
  const highest = Math.min(a.newest, b.newest)
  return highest >= Math.max(a.oldest, b.oldest) ? highest : undefined
}

export const versionsText = ({ newest, oldest }: Versions): string =>
  newest === oldest ? `${oldest}` : `${oldest} to ${newest}`
