/** The secret seed of this program's maps of names. */
export const HASH_SEED: number = crypto.getRandomValues(new Int32Array(1))[0]!
