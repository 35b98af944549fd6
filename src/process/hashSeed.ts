/** The secret seed for the hashes in this program's name maps. */
export const HASH_SEED: number = crypto.getRandomValues(new Int32Array(1))[0]!
