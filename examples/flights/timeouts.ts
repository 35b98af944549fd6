/**
 * Timeouts of the demo, whose five programs share one machine and keep it busy. With the defaults, nodes that stall for
 * three seconds are declared dead. Two at once are a network partition, and the totals have no `resolveConflict`. A killed
 * node is detected at once all the same, since its port refuses connections.
 */
export const gossipTimeouts = { preset: "wan", shutdownTimeout: "25 seconds" } as const

export const transportTimeouts = { handshakeTimeout: "10 seconds", silenceTimeout: "20 seconds" } as const
