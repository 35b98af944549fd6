/** Converts between the name of an inbox, such as `Billing/Account`, and the id of its hidden sworm. */

export const swormOfInbox = (inbox: string): string => `inbox/${inbox}`

/** Returns `undefined` for the id of any other sworm. */
export const inboxOfSworm = (sworm: string): string | undefined => /^inbox\/(.+\/.+)$/.exec(sworm)?.[1]
