/** Secrets and tokens that are long enough for a node to accept. */

/** Returns a secret that differs for each name. */
export const secretNamed = (name: string): string => `the test secret of ${name}`

export const SECRET: string = secretNamed("all nodes")

/** The token of a dashboard. */
export const TOKEN = "the-token-of-these-tests"
