/**
 * Histograms of durations with a fixed number of buckets. The limit of each bucket is √2 times the previous bucket's
 * limit, from 1 µs to 95 s, so a percentile is wrong by 19 % at most.
 */
const BUCKET_COUNT = 54
const FIRST_BUCKET_MS = 0.001

/** A histogram of latencies: the number of calls in each bucket. */
export type Latencies = Float64Array

/** The non-empty buckets, as a flat list of pairs: the bucket's index, and its number of calls. */
export type SparseLatencies = ReadonlyArray<number>

export const makeLatencies = (): Latencies => new Float64Array(BUCKET_COUNT)

export const addLatency = (latencies: Latencies, ms: number, calls: number): void => {
  const bucket = ms <= FIRST_BUCKET_MS ? 0 : Math.min(BUCKET_COUNT - 1, Math.ceil(2 * Math.log2(ms / FIRST_BUCKET_MS)))
  latencies[bucket]! += calls
}

export const toSparse = (latencies: Latencies): SparseLatencies => {
  const pairs: Array<number> = []
  for (let bucket = 0; bucket < BUCKET_COUNT; bucket++) {
    if (latencies[bucket]! > 0) pairs.push(bucket, latencies[bucket]!)
  }
  return pairs
}

export const addSparse = (latencies: Latencies, pairs: SparseLatencies): void => {
  for (let i = 1; i < pairs.length; i += 2) {
    const bucket = pairs[i - 1]!
    if (bucket < BUCKET_COUNT) latencies[bucket]! += pairs[i]!
  }
}

/**
 * Returns the latency in ms at a percentile, given as a fraction such as 0.99. Returns `undefined` if no calls were
 * counted.
 */
export const percentile = (latencies: Latencies, fraction: number): number | undefined => {
  const calls = latencies.reduce((sum, bucketCalls) => sum + bucketCalls, 0)
  if (calls === 0) return undefined
  let cumulativeCalls = 0
  let bucket = 0
  while (bucket < BUCKET_COUNT - 1 && (cumulativeCalls += latencies[bucket]!) < fraction * calls) bucket++
  // The result is the geometric middle of the bucket.
  return FIRST_BUCKET_MS * 2 ** (bucket / 2 - 0.25)
}
